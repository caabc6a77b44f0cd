#!/bin/sh
# Upgrades at random entries; see upgrade.c. SEEDS=n of each scenario, FIRST=s begins elsewhere.
# To replay a failure, run the command that it prints with whole_upgrades in place of whole.
set -e
while read -r scenario servers; do
    ./whole_upgrades --scenario "$scenario" --servers "$servers" --first "${FIRST:-1}" \
        --seeds $((${SEEDS:-60} / ${SEEDS_DIVISOR:-1})) --jobs "${JOBS:-1}"
done <<END
general 1
general 2
general 3
databases 1
databases 3
rolls 3
pair 2
END
