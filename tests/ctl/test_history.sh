#!/bin/sh
# What was, over a restart and after damage: ephorctl history and availability against a status
# process on the stage. Run from the build directory.
set -u
# shellcheck source=tests/harness/harness.sh
. "$(dirname "$0")/../harness/harness.sh"
have curl curl || exit 77
export EPHOR_STAGE_HISTORY="$work/history"
mkdir "$work/history"

begin() {
    start_stage
    play work on
    for node in n1 n2 n3; do play "reach $node 1 "; done
    for check in web/n1/http web/n2/http 'batch/n2/<b>queue</b>' 'batch/n3/<b>queue</b>' \
        node/n1/ping vip/web-ip/answers; do
        play "opinion $check 0 fine"
    done
}

run() { # TEXT ARGUMENT...
    text=$1
    shift
    wait_for "ephorctl $*" prints any "$text" ctl "$@"
}

is_after() { # SECOND
    [ "$(date +%s)" -gt "$1" ]
}

begin
run 'service   web: ● ok on n1' history web
play 'opinion node/n1/ping 2 silent'
run 'check     node/n1/ping: ■ critical' history n1
play 'opinion node/n1/ping 0 fine'
run 'node      n1: ■ critical, for ' history n1
run 'n1   node' availability n1
run '"outages": 1' availability n1 --json
run 'batch,service,1.0000000,0.000,' availability -o csv
run "$(printf 'batch\tservice\t1.0000000\t0.000\t')" availability -o tsv
run '<td>batch<td>service<td>100.000%' availability --html --period 1d
run 'There is no data about nobody' history nobody
run "'period' has to be" availability --period soon
run "is no output: there are" availability -o xml
run '"ok": true' --json status --internals
stop_stage

begin
run 'node      n1: ■ critical, for ' history n1
run '"outages": 1' availability n1 --json
stop_stage

printf 'noise%04091d' 0 | dd of="$work/history/archive.db" conv=notrunc 2>/dev/null
begin
run 'service   web: ● ok on n1' history web
check 'the damaged file is kept' ls "$work"/history/archive.db.damaged-*

# A failover, and then more lines than the newest 2000: it is still found, its reason as well.
play 'opinion web/n1/http 2 no backend'
run 'no backend' report
number=$(awk '/no backend/ { print $1; exit }' "$work/out")
second=$(($(date +%s) + 1))
moment=$(date -u -d @$second +%Y-%m-%dT%H:%M:%SZ)
wait_for 'that moment has passed' is_after $second
for _ in $(seq 100); do
    play 'opinions 1 late'
    play 'opinions 0 fine'
done
check 'the newest lines no longer have it' fails prints any 'no backend' ctl journal -n 2000 --consistent
run 'no backend' report
run "# Incident $number: web" report "$number"
run 'no backend' report "$number"
run 'no backend' why web --at "$moment"
for page in "/reports/$number" /reports "/events?service=web&until=$moment"; do
    check "$page" prints 0 'no backend' curl -s --unix-socket "$work/ctl.sock" -H 'Accept: text/html' "http://localhost$page"
done
stop_stage

# Without its directory: that is told, and over as soon as it is there.
rm -r "$work/history"
begin
run 'unable to open database file' history web
run 'new events are not stored: open' status --internals
mkdir "$work/history"
run 'service   web: ● ok on n1' history web
run '"ok": true' --json status --internals
stop_stage
end_test
