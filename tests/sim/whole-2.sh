#!/bin/sh
"$(dirname "$0")/whole.sh" 2 300 20 20 48 56 4 || exit 1
exec ./whole --servers 2 --scenario pair --seeds $((330 / ${SEEDS_DIVISOR:-1}))
