#!/bin/bash
# bench_quorum.sh SOURCE BUILD: time from kill -9 of the leader to a working new one, commits and
# memory of our engine; and of libraft in the same run where libraft-dev is installed. BENCH_N:
# elections a setting (30); BENCH_SECONDS: of each load (5); BENCH_BRIEF: one short run of each.
set -u
source=$1 build=$2
n=${BENCH_N:-30} seconds=${BENCH_SECONDS:-5}
ours=$build/tests/bench/quorum_bench
yardstick=
if [ -f /usr/include/raft/uv.h ]; then
    yardstick=$build/tests/bench/libraft_yardstick
    read -ra cc <<<"${CC:-cc}"
    "${cc[@]}" -O2 -std=gnu2x -I"$source" -o "$yardstick" "$source/tests/bench/libraft_yardstick.c" \
        "$source/tests/bench/bench.c" -lraft -luv || exit
fi
settings=("100 1000" "50 300" "20 150" "10 50") loads=(1 8 64 256) err=0
if [ -n "${BENCH_BRIEF:-}" ]; then
    n=1 seconds=1 settings=("100 1000") loads=(8)
fi
for setting in "${settings[@]}"; do
    read -r heartbeat election <<<"$setting"
    for program in "$ours" $yardstick; do
        "$program" --elections "$n" --heartbeat "$heartbeat" --election "$election" || err=1
    done
done
for outstanding in "${loads[@]}"; do
    for program in "$ours" $yardstick; do
        "$program" --commits "$seconds" --outstanding "$outstanding" || err=1
    done
done
exit $err
