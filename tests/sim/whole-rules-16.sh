#!/bin/sh
# Decision rules 16 act on every CRITICAL and on nothing else. The scenario "health" has to find the
# harm that this does, or it would prove nothing about the later rules.
found=$(./whole_rules_16 --scenario health --seeds 43 --keep-going)
status=0
while read -r finding; do
    printf '%s\n' "$found" | grep -m 1 "breaks $finding" && continue
    echo "not found: $finding"
    status=1
done <<END
NEVER-WORSE: certificate: .* where it serves
NEVER-WORSE: typo: .* where it serves
ACTS-IF-POSSIBLE: unmeasured: .* could serve
ACTS-IF-POSSIBLE: bad_member:
ACTS-IF-POSSIBLE: bad_members: .* without a notification
NEVER-WORSE: backend: move .* no better
NEVER-WORSE: dependency: .* cannot help
ACTS-IF-POSSIBLE: black_hole: .* could serve
NEVER-WORSE: link_returns: .* where it serves
NEVER-WORSE: dead_switch: .* switched off
NEVER-WORSE: lossy_ssh:
END
exit $status
