#!/bin/sh
# DATA-FIRST: when a rejoin of etc/databases/ may discard data. The lab tests the same with real servers.
scripts=$(dirname "$0")/../../etc/databases
status=0

# The fourth column says for postgres whether the primary is a proven successor, and counts for mysql the
# transactions that are not applied.
while IFS=, read -r script was_detached overlaps evidence expected; do
    unset -f may_discard
    eval "$(sed -n '/^may_discard() {/,/^}/p' "$scripts/$script")"
    export EPHOR_ORDER_OVERLAPS="$overlaps"
    if may_discard "$was_detached" "$evidence"; then result=discards; else result=keeps; fi
    [ $result != "$expected" ] || continue
    echo "$script,$was_detached,$overlaps,$evidence: it $result the data"
    status=1
done <<END
postgres,f,,t,discards
postgres,f,yes,t,discards
postgres,t,,f,discards
postgres,f,,f,keeps
postgres,f,,,keeps
postgres,t,yes,f,keeps
mysql,f,,0,discards
mysql,f,yes,0,discards
mysql,t,,1,discards
mysql,f,,1,keeps
mysql,t,yes,1,keeps
END
exit $status
