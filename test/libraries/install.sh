#!/bin/sh
# Installs the client libraries into test/.build/libraries. Needs Python, Java 17, Maven, and the Go version of go/go.mod.
set -eu
cd "$(dirname "$0")"
build=$(cd .. && pwd)/.build/libraries
python3 -m venv "$build/python"
"$build/python/bin/pip" install -q py-consul==1.8.0
go build -C go -o "$build/go" .
mvn -q -f java/pom.xml dependency:copy-dependencies -DoutputDirectory="$build/java"
