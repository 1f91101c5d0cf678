#!/bin/sh
# Installs what the tests and the demonstration need and the machine lacks: Debian packages, and a real Consul. Run by
# `npm run setup`; needs root, by sudo where it must.
set -eu
packages='openssh-server openssh-client runit supervisor sudo iproute2 nftables debootstrap systemd-container util-linux
golang-go golang-github-hashicorp-raft-dev golang-github-hashicorp-raft-boltdb-dev golang-github-hashicorp-serf-dev
docker.io podman runc groff shellcheck serf zsh fish curl wget bind9-dnsutils dnsmasq-base jq netcat-openbsd openssl busybox procps tmux git ca-certificates
etcd-server python3-venv docker-compose chromium fonts-dejavu-core'
missing=
for package in $packages; do
  # Packages from Docker have these programs too, and apt would remove them.
  case $package in docker.io) program=dockerd ;; runc) program=runc ;; *) program= ;; esac
  if [ "$program" ] && command -v "$program" >/dev/null; then continue; fi
  dpkg-query -W -f='${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || missing="$missing $package"
done
root=
[ "$(id -u)" = 0 ] || root=sudo
log=$(mktemp)
if [ "$missing" ]; then
  export DEBIAN_FRONTEND=noninteractive
  echo "installing:$missing"
  $root apt-get update -qq >"$log" 2>&1 || { cat "$log"; exit 1; }
  # shellcheck disable=SC2086 # The list is ours.
  $root apt-get install -y -qq --no-install-recommends $missing >>"$log" 2>&1 || { tail -20 "$log"; exit 1; }
fi
build=$(cd "$(dirname "$0")" && pwd)/.build
mkdir -p "$build"
# moto answers as EC2 does.
if [ ! -x "$build/moto/bin/moto_server" ]; then
  echo 'installing: moto'
  install_moto() { python3 -m venv "$build/moto" && "$build/moto/bin/pip" install -q moto==5.2.7 flask flask-cors; }
  install_moto >"$log" 2>&1 || { tail -20 "$log"; exit 1; }
fi
# A real Consul (MPL 2.0), for the tests of our agent beside it. Without micromamba those are left out.
if command -v micromamba >/dev/null && [ ! -x "$build/real/consul-1.7.3" ]; then
  echo 'installing: consul 1.7.3'
  micromamba create -y -q -p "$build/real.env" -c conda-forge consul=1.7.3 >/dev/null
  mkdir -p "$build/real"
  ln -sf ../real.env/bin/consul "$build/real/consul-1.7.3"
fi
rm -f "$log"
