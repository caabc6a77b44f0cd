#!/bin/sh
# A leader is elected with a snapshot from before the service was started.
./whole --servers 3 --scenario promises --seed 9903024640 || exit 1
# A policy is adopted just after the fallback from the fast profile has run out.
./whole --servers 3 --scenario general --seed 10203019387 || exit 1
# A report of positions enters the log when its author leads for the second time.
./whole --servers 3 --scenario databases --seed 12282005104 || exit 1
# A paused standby goes on with its rejoin to a former primary.
./whole --servers 3 --scenario databases --seed 77122900316 || exit 1
# The old timeouts of two returning controllers arrive before and after a new result.
./whole --servers 3 --scenario votes --seed 72400034 || exit 1
# The service is well before the followers have logged in again.
./whole --servers 3 --scenario detach --seed 64740564 || exit 1
# One entry orders a demotion and switches its node off.
./whole --servers 3 --scenario general --seed 65100170 || exit 1
# A former member still holds an address when its node changes.
./whole --servers 3 --scenario general --seed 2227031815291 || exit 1
./whole --servers 3 --scenario discovery --seeds 30 || exit 1
./whole --servers 3 --scenario health --seeds $((51 / ${SEEDS_DIVISOR:-1})) || exit 1
./whole --servers 3 --scenario gray --seeds $((40 / ${SEEDS_DIVISOR:-1})) || exit 1
./whole --servers 3 --scenario providers --seeds $((60 / ${SEEDS_DIVISOR:-1})) || exit 1
./whole --servers 3 --scenario votes --seeds $((50 / ${SEEDS_DIVISOR:-1})) || exit 1
./whole --servers 3 --scenario switching --seeds $((200 / ${SEEDS_DIVISOR:-1})) || exit 1
./whole --servers 3 --scenario sites --seeds 40 || exit 1
./whole --servers 3 --scenario cuts --seeds $((210 / ${SEEDS_DIVISOR:-1})) || exit 1
./whole --servers 3 --scenario detach --seeds $((100 / ${SEEDS_DIVISOR:-1})) || exit 1
./whole --servers 3 --scenario role_lease --seeds $((100 / ${SEEDS_DIVISOR:-1})) || exit 1
# A finding about one service must not change the fitness of an untied one on some controllers only.
./whole --servers 3 --seed 1800100000078 || exit 1
# A boot makes a member a good place again, and so condemns one on a failing node.
./whole --servers 3 --seed 9230000257 || exit 1
# One entry brings two places back, which condemns a member on a failing node.
./whole --servers 3 --seed 1044 || exit 1
# A check of a member ends the silence of its node, whose own checks have passed for a while.
./whole --servers 3 --seed 17200576 || exit 1
exec "$(dirname "$0")/whole.sh" 3 1500 60 120 96 150 16
