#!/bin/sh
# The scenarios under the rules of the planner. To replay a failure, run the command that it prints with whole_plan.
for scenario in general:1 general:3 databases:3 rolls:3 health:3 switching:3 detach:3 role_lease:3 drills:3 traps:3 \
    providers:3 removal:3 sites:3 discovery:3 pair:2 fenced_pair:2 forks:2; do
    ./whole_plan --scenario "${scenario%:*}" --servers "${scenario#*:}" --first "${FIRST:-1}" \
        --seeds $((${SEEDS:-60} / ${SEEDS_DIVISOR:-1})) --jobs "${JOBS:-1}" || exit 1
done
