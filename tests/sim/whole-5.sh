#!/bin/sh
# SSH fails everywhere, the leases differ, and the leader hands over at once.
./whole --servers 5 --scenario promises --seed 9905115683 || exit 1
exec "$(dirname "$0")/whole.sh" 5 500 20 30 32 28 0
