#!/bin/sh
./whole --servers 1 --scenario health --seeds $((68 / ${SEEDS_DIVISOR:-1})) || exit 1
./whole --servers 1 --scenario providers --seeds $((120 / ${SEEDS_DIVISOR:-1})) || exit 1
./whole --servers 1 --scenario gray --seeds $((60 / ${SEEDS_DIVISOR:-1})) || exit 1
./whole --servers 1 --scenario detach --seeds $((200 / ${SEEDS_DIVISOR:-1})) || exit 1
./whole --servers 1 --scenario role_lease --seeds $((200 / ${SEEDS_DIVISOR:-1})) || exit 1
# Abandoned writes after failed promotions; a removed role that expires; a primary that nobody has read.
for seed in detach:64102163 detach:64410465 detach:64570947 \
    role_lease:64202547 role_lease:64403229 role_lease:64530835; do
    ./whole --servers 1 --scenario "${seed%:*}" --seed "${seed#*:}" || exit 1
done
# A move ends in a stop; a wrong declaration; a backend returns just before a delayed restart.
for seed in sites:65000021 switching:65000377 health:65100353 health:65100387 health:65201571; do
    ./whole --servers 1 --scenario "${seed%:*}" --seed "${seed#*:}" || exit 1
done
# A primary dies in a switchover to a standby that lacks writes from a time without synchronous commits.
./whole --servers 1 --scenario databases --seed 94103032 || exit 1
# A master boots in its role, and becomes unfit before it is promoted again.
./whole --servers 1 --scenario switching --seed 94101911 || exit 1
# Parallel jobs count the same exceptions as a single one.
count_exceptions() {
    ./whole --servers 1 --scenario switching --seeds 12 --jobs "$1" | grep '^exceptions:.* [1-9][0-9]* self-started'
}
single=$(count_exceptions 1) && [ "$single" = "$(count_exceptions 2)" ] || exit 1
exec "$(dirname "$0")/whole.sh" 1 800 60 100 96 45 8
