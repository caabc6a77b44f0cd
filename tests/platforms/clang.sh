#!/bin/sh
# Compiles with clang in clang/, and runs each fuzz target with libFuzzer for a second. Run from the build folder.
set -eu
top=$(cd "$(dirname "$0")/../.." && pwd)
mkdir -p clang
[ -f clang/Makefile ] || (cd clang && "$top/configure" -q --enable-werror --enable-fuzzer CC=clang-19 CFLAGS='-O0 -g0')
make -s -C clang -j"$(nproc)"
FUZZ_DIR=clang make -s check-fuzz FUZZ=1 FUZZ_CLANG=clang-19
