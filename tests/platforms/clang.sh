#!/bin/sh
# Compiles with clang in clang/, and runs each fuzz target with libFuzzer for a second. Run from the build folder.
# Arguments are passed to make, and the fuzz targets then do not run.
set -eu
top=$(cd "$(dirname "$0")/../.." && pwd)
mkdir -p clang
[ -f clang/Makefile ] || (cd clang && "$top/configure" -q --enable-werror --enable-fuzzer CC=clang-19 CFLAGS='-O0 -g0')
make -s -C clang -j"$(nproc)" "$@"
[ $# = 0 ] || exit 0
FUZZ_DIR=clang make -s check-fuzz FUZZ=1 FUZZ_CLANG=clang-19
