#!/bin/sh
# Installs the packages of package.json in npm-modules/ of the current directory, unless they are there.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p npm-modules
cd npm-modules
exec 9>install.lock # lint and the browser tests may run at the same time
flock 9
cmp -s "$here/package-lock.json" installed.json && exit
cp -f "$here/package.json" "$here/package-lock.json" .
timeout 120 npm ci --engine-strict --ignore-scripts --no-audit --no-fund >npm.out 2>&1
cp -f package-lock.json installed.json
