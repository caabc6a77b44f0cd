#!/bin/sh
# SSH fails everywhere, the leases differ, and the leader hands over at once.
./whole --servers 5 --scenario promises --seed 9905115683 || exit 1
# A controller gives the holder up in the moment in which it is elected.
./whole --servers 5 --scenario promises --seed 9905291672 || exit 1
# Two controllers report results from before a restart that has already helped.
./whole --servers 5 --scenario health --seed 45 || exit 1
./whole --servers 5 --scenario late_restart --seeds 8 || exit 1
./whole --servers 5 --scenario cuts --seconds 30 --seed 1798969291150 || exit 1
./whole --servers 5 --scenario health --seeds $((17 / ${SEEDS_DIVISOR:-1})) || exit 1
# A follower that has lost its node for a moment must not move its head.
./whole --servers 5 --seed 9105500801 || exit 1
# A stop becomes due for one service, which makes a member of another, that is apart from it, unfit.
./whole --servers 5 --seed 9110500168 || exit 1
exec "$(dirname "$0")/whole.sh" 5 500 20 30 32 30 0
