#!/bin/sh
# What was, over a restart and after damage: ephorctl history and availability against a status
# process on the stage. Run from the build directory.
set -u
. "$(dirname "$0")/../needs.sh"
have curl curl || exit 77
work=$(mktemp -d) || exit 99
failed=0
stage=""
mkdir "$work/history"

begin() {
    rm -f "$work/to" "$work/from"
    mkfifo "$work/to" "$work/from" || exit 99
    EPHOR_STAGE_HISTORY=$work/history ./stage "$work/ctl.sock" <"$work/to" >"$work/from" 3>&- 4>&- &
    stage=$!
    exec 3>"$work/to" 4<"$work/from"
    read -r _ _ <&4
    play work on
    for node in n1 n2 n3; do play "reach $node 1 "; done
    for check in web/n1/http web/n2/http 'batch/n2/<b>queue</b>' 'batch/n3/<b>queue</b>' \
        node/n1/ping vip/web-ip/answers; do
        play "opinion $check 0 fine"
    done
}

end() {
    exec 3>&- 4<&-
    [ -n "$stage" ] && wait "$stage"
    stage=""
}

finish() {
    end
    rm -rf "$work"
}
trap finish EXIT

play() {
    echo "$*" >&3
    read -r answer <&4
    [ "$answer" = "done" ] || echo "the stage said '$answer' to '$*'"
}

# run TEXT ARGUMENT...: this comes, within ten seconds at most.
run() {
    text=$1
    shift
    for _ in $(seq 100); do
        ./ephorctl --socket "$work/ctl.sock" "$@" >"$work/out" 2>&1 </dev/null
        grep -qF -- "$text" "$work/out" && return
        sleep 0.1
    done
    failed=$((failed + 1))
    echo "FAILED: ephorctl $* does not say '$text':"
    cat "$work/out"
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
end

begin
run 'node      n1: ■ critical, for ' history n1
run '"outages": 1' availability n1 --json
end

printf 'noise%04091d' 0 | dd of="$work/history/archive.db" conv=notrunc 2>/dev/null
begin
run 'service   web: ● ok on n1' history web
ls "$work"/history/archive.db.damaged-* >/dev/null || failed=$((failed + 1))

# A failover, and then more lines than the newest 2000: it is still found, its reason as well.
play 'opinion web/n1/http 2 no backend'
run 'no backend' report
number=$(awk '/no backend/ { print $1; exit }' "$work/out")
second=$(date +%s)
until [ "$(date +%s)" -gt "$second" ]; do sleep 0.1; done
moment=$(date -u +%Y-%m-%dT%H:%M:%SZ)
until [ "$(date +%s)" -gt $((second + 1)) ]; do sleep 0.1; done
for _ in $(seq 100); do
    play 'opinions 1 late'
    play 'opinions 0 fine'
done
if ./ephorctl --socket "$work/ctl.sock" journal -n 2000 | grep -q 'no backend'; then
    failed=$((failed + 1))
    echo "FAILED: the newest lines still have it"
fi
run 'no backend' report
run "# Incident $number: web" report "$number"
run 'no backend' report "$number"
run 'no backend' why web --at "$moment"
for page in "/reports/$number" /reports "/events?service=web&until=$moment"; do
    curl -s --unix-socket "$work/ctl.sock" -H 'Accept: text/html' "http://localhost$page" >"$work/out"
    grep -q 'no backend' "$work/out" && continue
    failed=$((failed + 1))
    echo "FAILED: $page does not tell of it:"
    cat "$work/out"
done
end

# Without its directory: that is told, and over as soon as it is there.
rm -r "$work/history"
begin
run 'unable to open database file' history web
run 'new events are not stored: open' status --internals
mkdir "$work/history"
run 'service   web: ● ok on n1' history web
run '"ok": true' --json status --internals
end
exit $((failed > 0))
