#!/bin/sh
# Prints a tar archive of the built program and the packages that it needs, so that building an image downloads none.
set -eu
cd "$(dirname "$0")/../../.."
packages=$(npm ls --omit=dev --all --parseable)
printf '%s\n' "$packages" | awk 'NR == 1 {top = length($0) + 2; next} {print substr($0, top)}' | grep -v /node_modules/ |
  tar -c -f - --exclude '*.map' -T - LICENSE package.json oclif.manifest.json dist/src dist/commands src/agent/image
