#!/bin/sh
# ephorctl against a status process on the stage: words, exit statuses, JSON, and the metrics page
# as promtool sees it. Run from the build directory.
set -u
# shellcheck source=tests/harness/harness.sh
. "$(dirname "$0")/../harness/harness.sh"

run() { # STATUS TEXT ARGUMENT...
    wanted=$1 text=$2
    shift 2
    check "ephorctl $*" prints "$wanted" "$text" ctl "$@"
}

ask() { # STATUS TEXT ARGUMENT...
    wanted=$1 text=$2
    shift 2
    check "check_ephor $*" prints "$wanted" "$text" checks/plugins/check_ephor "$@"
}

start_stage
play work on
for node in n1 n2 n3; do play "reach $node 1 "; done
run 0 'no service is active on n1, after' drain n1 --yes # web has a member there, and is active nowhere
run 0 'maintenance has ended' maintenance n1 --off
for check in web/n1/http web/n2/http 'batch/n2/<b>queue</b>' 'batch/n3/<b>queue</b>' \
    node/n1/ping vip/web-ip/answers; do
    play "opinion $check 0 fine"
done

# Reading.
run 0 'All services are up' status
run 0 '192.0.2.100 held by n1' status -o wide
run 0 '"headline": "All services are up"' status --json
run 0 'ok' status --exit-code
play "late 2"
run 0 'are 0.0 s late, the others 2.0 s' status
play "late 0"
run 0 '-> rule  7  healthy' why web
run 0 'Services with a member there' why n2
run 0 'vip/web-ip/answers' why web
run 0 'It belongs to the service web' why web-ip
run 0 'It belongs to the service web' why 192.0.2.100
run 0 'What each controller sees:' why web/n1/http
run 1 "there is no service, node, address, check or controller 'nobody'" why nobody
run 0 'batch on n3' why batch --at 0s
run 0 'the journal has no event about it before that time' why web --at 1d
run 0 'the last event of each object before that time' why web --at 2001-01-01T00:00:00Z
run 0 '"event": "member"' --json why batch --at 0s
run 2 'is not a time' why web --at yesterday
run 2 'is not a time' why web --at '2026-02-30 10:00'
run 2 'is in the future' why web --at '2199-01-01 10:00'
run 0 'batch on n3' journal --object n3 -n 3
run 0 '"event":"member"' journal --json --object n3

# Lists: for people, for programs, filtered.
play 'opinion web/n2/http 1 slow, "very"'
run 0 'web-ip held  n1     web' vips
run 0 'How Ephor decides' services web
run 0 'web,ok,n1,192.0.2.100,20' services 'w*' -o csv
run 0 ',service wrong,"slow, ""very"""' checks web -o csv --problems
run 0 'warning' checks --state '!ok' -o tsv
run 0 'no service has a problem' services --problems
run 0 '"checks": []' checks --state critical --json
run 0 '"vips": [' vips -o json
run 0 'at,severity,event,object,text,index,line' events -o csv -n 1
run 0 'NUMBER SINCE' config history
run 0 'RULE' services -o wide
run 1 "there is no node 'n9'" nodes n9
run 2 "'blue' is not a state" nodes --state blue
run 2 "'xml' is no output" status -o xml
run 2 'use services' status -o csv
run 2 'it has no table' pause -o csv
run 2 'usage: ephorctl cluster transfer' cluster transfer -w
play 'opinion web/n2/http 0 fine'
run 0 "note$(printf '\r')" services -o csv

run 3 'there is no check' check run nobody
run 3 'several checks are' check run http
run 2 'is no verb' check list http
run 3 'a command has 1 to 256 words' check run http n1 --debug

run 0 'All services are up' status --consistent
run 0 '-> rule  7  healthy' why web --consistent
run 0 'It belongs to the service web' --consistent why web-ip
run 0 'batch on n3' journal --consistent --object n3 -n 3
run 0 '"leading": true' --json cluster status --consistent

# The same for those who keep Nagios.
ask 0 'EPHOR OK - stage: ctl1 leads, ' -S "$work/ctl.sock"
ask 0 ' services_ok=2 services_warning=0 ' -H "127.0.0.1:$port"
ask 0 'EPHOR web OK - active on n1: ' -H "127.0.0.1:$port" -s web
play 'opinion web/n1/http 1 a | b'
ask 1 'EPHOR web WARNING - ' -S "$work/ctl.sock" -s web
play 'opinion web/n1/http 0 fine'
ask 3 'there is no service of that name' -S "$work/ctl.sock" -s none
ask 2 'cannot reach ephord' -S "$work/none.sock"
ask 3 'cannot reach ephord' -S "$work/none.sock" -s web
ask 2 'Connection refused' -H 127.0.0.1:1
ask 3 "not a number of seconds: '0'" -t 0
ask 3 "cannot use the option '-x'" -x
ask 3 'Usage: check_ephor' --help
ask 3 'check_ephor (ephor)' --version

# Asking.
check "the help has one command for each task" \
    [ "$(ctl --help | grep -cE '^  (switchover|failover|failback|drain|maintenance|journal|events) ')" = 3 ]
run 1 'add --yes' failover web
run 1 'Clients of web would be interrupted for less than a second.' switchover web
run 0 'web is active on n2' failover web --yes --wait --reason 'a test'
run 4 'already' failover web --to n2 --yes
run 4 'refused   web: failover requested by you: web is already active on n2' switchover web --to n2
run 4 'already' simulate --failover web@n2
run 0 'No other member would be fit to take over after' simulate --down n1
run 1 "there is no service 'none'" failover none --yes
run 0 'and active on n1 (rule 7, healthy' simulate --fail web@n2
run 0 '"ends": true' --json simulate --down n1 --drain n2
run 2 "there is no node 'n9'" simulate --down n9
run 2 'batch has no member on n1' simulate --fail batch@n1
run 2 'specify what to simulate' simulate
# Repeated options add up, or the last one counts.
run 0 'reach     n1: unreachable' simulate --down n1 --down n2
run 0 'reach     n2: unreachable' simulate --down n1 --down n2
run 2 "'blue,ok' is not a state" nodes --state blue --state ok
run 0 "'warning' replaces '!ok'" nodes --state '!ok' --state warning
run 2 "'a= b=1' is not a selector" ack --label a= --label b=1
run 4 'already' failover web --to n1 --to n2 --yes
run 4 "--to is repeated: 'n2' replaces 'n1'" failover web --to n1 --to n2 --yes
run 0 '--witness replaces --learner' cluster add --learner --witness --help
run 4 'already' failover web --to n2 --to n2 --yes
run 0 '"nodes"' --socket "$work/none" --socket "$work/ctl.sock" -o csv -o json status
run 0 'web is active on n1, after' failback web --yes
run 1 'web is already on its preferred member' failback web --yes
run 0 'web is active on n2, after' switchover web --to n2 --yes

# Drills. The address of the service is nobody's here: the status page plays it.
run 2 'specify what its clients use with --probe' drill web --yes
run 2 'is not HOST:PORT' drill web --probe nowhere --yes
run 1 'does not answer this machine: connection refused' drill web --probe 127.0.0.1:1 --yes
run 1 'add --yes' drill web --probe none
run 0 'drill service=web result=ok active=n2 there=n1 there_active_ms=' drill web --probe "127.0.0.1:$port" --yes --reason friday
run 0 'root via ephorctl: failover of web to n2: drill: friday' journal
run 0 'result=ok active=n1 there=n1 there_active_ms=' drill web --probe none --stay --yes
run 0 '"failed": 0' --json drill web --probe "http://127.0.0.1:$port/healthz" --to n2 --yes
run 1 "there is no service 'none'" drill none --yes
run 2 "there is no passive check 'backup' on node 'n1'" passive n1 backup ok
run 2 "'fine' is not a state" passive n1 backup fine
run 4 'already active on n1' drill web --to n1 --yes
run 4 "no member on a node 'n3'" drill web --to n3 --yes
run 2 "option '--probe' is not for drain" drain n1 --probe none
play 'opinion node/n1/ping 1 slow'
run 4 "no drill of web now: n1 is warning; see 'ephorctl why n1'" drill web --probe none --yes
play 'opinion node/n1/ping 0 fine'
play 'opinion web/n2/http 3 nobody looked'
run 4 'n2 is not fit, because check http ' drill web --probe none --yes
play 'opinion web/n2/http 0 fine'
ctl pause >/dev/null
run 4 "paused by root via ephorctl and would not act if the drill failed; run 'ephorctl resume' first" drill web --probe none --yes
ctl resume >/dev/null
run 0 'web is active on n2, after' switchover web --to n2 --yes
run 0 'no service is active on n2, after' drain n2 --for 2h --yes
run 4 "n2 is in maintenance; 'ephorctl drain n2 --off' ends that" drill web --probe none --yes
# Two services fell with one entry: both are in the report of that number.
run 0 'web: move from n2 to n1: its node is in maintenance (rule 6, drain); is active on n1, ' report
number=$(ctl report | awk '/web: move from n2 .*maintenance/ { print $1 }')
run 0 "# Incident $number: web" report "$number"
run 0 "# Incident $number: batch" report "$number"
run 0 '| decision | batch | move from n2 to n3: its node is in maintenance (rule 6, drain) |' report "$number"
run 1 'no incident of that number is in the journal' report 999999
run 2 'is not the number of an incident' report latest
run 0 'maintenance by root via ephorctl' status
run 0 'maintenance has ended' maintenance n2 --off
run 2 'is not a time such as' pause --for tomorrow
run 0 'paused: Ephor keeps monitoring' pause --for forever --reason 'moving racks'
run 1 'moving racks' status --exit-code
run 0 'root via ephorctl' status --json
run 0 'resumed' resume
run 1 'add --yes' maintenance n3 --reason kernel
run 0 'in maintenance' maintenance n3 --yes --reason kernel
run 0 'kernel' why n3
run 0 '"accepted": true' --json maintenance n3 --off
run 4 "there is no node 'n9'" maintenance n9

# Who is told, and who need not be.
play rules now
for check in web/n1/http web/n2/http 'batch/n2/<b>queue</b>' 'batch/n3/<b>queue</b>' \
    node/n1/ping vip/web-ip/answers; do
    play "opinion $check 0 fine"
done
run 4 'web/n2 is ok, there is nothing to acknowledge' ack web/n2
play 'opinion node/n1/ping 1 slow'
run 0 'n1: acknowledgement until it is ok' ack n1 --reason 'new cable'
run 0 '(acknowledged)' status
run 0 'acknowledged by root via ephorctl until it is ok: new cable' why n1
run 0 'there are no receivers' why n1
run 0 '"acknowledged": true' --json status
run 4 "there is no service, node, VIP, check or controller 'n9'" ack n9
run 0 'has ended' ack n1 --off
play 'opinion node/n1/ping 0 fine'
run 2 'a downtime needs an end' downtime n1
run 2 'is no time to begin' downtime n1 --at soon --for 1h
run 2 'is in the past' downtime n1 --at '2020-12-24 22:00' --for 1h
run 2 'is in the past' downtime n1 --at '2020-12-24T22:00:30+01:00' --for 1h
run 2 'that month has fewer days' downtime n1 --at '2099-02-30 22:00' --for 1h
run 0 'no notifications meanwhile' downtime n1 --at 2h --for 1h
run 0 'downtime of n1 by root via ephorctl, from ' status
run 0 'the downtime of n1 has ended' downtime n1 --off
run 0 'unless a service with other members goes down' downtime n1 --for 1h
play "opinion web/n1/http 1 slow"
run 0 'ephorctl downtime n1 --off' why web
play "opinion web/n1/http 0 fine"
run 0 'has ended' downtime n1 --off
run 0 'writes of clients may be lost' failover --help
run 4 "the policy has no receiver 'ops'" notify test ops
run 2 "there is no 'notify all'" notify all ops

# Text of plugins does not drive the terminal.
play "opinion web/n2/http 1 $(printf 'red \033[31m and \302\23331m')"
run 0 'red  [31m' why web
run 0 'Diagnosis: service problem (the node answers' why web
run 0 'Next: on n2, read the log of the service' why web
run 0 'Diagnosis: service problem' why web/n2/http
run 0 '"kind": "service wrong"' why web/n2/http --json
ctl status >"$work/said"
check 'escape sequences are removed' fails grep -q "$(printf '\033\|\302\233')" "$work/said"

# Certificates: all but the last step works without asking.
dir=$work/cluster other=$work/other
run 1 'has no cluster.json' cluster renew --dir "$dir"
run 0 'contains the keys of a new cluster' cluster init c1 192.0.2.1 --dir "$dir"
run 0 'The certificate of c1 was renewed' cluster renew --dir "$dir" --days 3
run 0 'in 1825 days' cluster renew --dir "$dir"
mv "$dir/ca.key" "$work/ca.key"
run 1 'Name a copy with --ca-key FILE' cluster renew --dir "$dir"
run 0 'for the same key' cluster renew --dir "$dir" --ca-key "$work/ca.key"
run 1 'is empty' cluster renew --dir "$dir" --ca-key - # its input is empty here
run 1 'No such file' cluster renew --dir "$dir" --ca-key "$work/none"
run 0 'contains the keys of a new cluster' cluster init c1 192.0.2.1 --dir "$other"
run 1 'it is not the key of a trusted CA' cluster renew --dir "$dir" --ca-key "$other/ca.key"
run 2 'not a certificate' cluster renew --new-ca --days 3 --dir "$dir"
run 0 'is the key of a new CA' cluster renew --new-ca --dir "$dir"
run 4 'not signed by the newest CA' cluster trust --drop-old --dir "$dir"
run 0 'ca.crt now also contains the CAs of' cluster trust "$other/ca.crt" --dir "$dir"
run 1 'not one of a CA' cluster trust "$other/controller.crt" --dir "$dir"
run 0 'was renewed' cluster renew --dir "$dir" --ca-key "$other/ca.key"
run 4 'does not know the members' cluster trust --drop-old --dir "$dir"
run 0 'ca.crt contains only the newest CA' cluster trust --drop-old --yes --dir "$dir"
run 2 'usage: ephorctl cluster trust' cluster trust --dir "$dir"
run 2 'usage: ephorctl cluster trust' cluster trust "$other/ca.crt" --drop-old --dir "$dir"
run 2 'is not a number' cluster renew --days 0 --dir "$dir"

# Observers: the stage is a cluster of c1, whose keys are those in $third.
third=$work/third
run 0 'contains the keys of a new cluster' cluster init c1 192.0.2.1 --dir "$third"
run 2 'an observer has no address' cluster add o1 192.0.2.9 --observer --dir "$third" --out "$work/o1"
run 2 'usage: ephorctl cluster add NAME ADDRESS' cluster add o1 --dir "$third" --out "$work/o1"
run 2 'cluster add NAME --observer' cluster add --observer --dir "$third" --out "$work/o1"
run 0 'observer o1 was added with id 1001; its bundle is' cluster add o1 --observer --dir "$third" --out "$work/o1"
run 0 'it connects to the controllers and runs checks' cluster join "$work/o1" --dir "$work/observer" --state-dir "$work"
for line in '"observer": true' '"id": 1001' '"address": ""' '"address": "192.0.2.1:7473"'; do
    check "the directory of an observer has $line" grep -F "$line" "$work/observer/cluster.json"
done
run 4 'there is already an observer of that name' cluster add o1 --observer --dir "$third" --out "$work/again"
check 'no bundle is written' test ! -e "$work/again"
run 0 '1 observer, 0 linked to this controller.' cluster status
run 0 'was added with id 1002' cluster add o2 --observer --dir "$third" --out "$work/o2"
play 'observe o1 1 '
play 'observe o2 0 no canary answers'
run 0 '2 observers, 2 linked to this controller, 1 of them cannot see.' cluster status
run 0 'no: no canary answers' cluster status
run 0 '"reason": "no canary answers"' cluster status --json
run 0 'added as an observer by root via ephorctl' journal --object o1
run 0 'observer o2 was removed' cluster remove o2 --yes
run 0 '1 observer, 1 linked to this controller.' cluster status
run 4 'no observer of that name' cluster remove o2 --yes

# The policy. Its number is that of the entry that the stage wrote first.
cat >"$work/small.conf" <<'END'
name = "stage";
nodes : { n1 : { address = "192.0.2.1"; transport = "local"; }; };
checks : { ping : { type = "tcp"; port = 22; }; };
services : { mail : { members = ( { node = "n1"; } ); checks = [ "ping" ]; }; };
END
sed 's/checks = /chekcs = /' "$work/small.conf" >"$work/broken.conf"
run 0 'active stage' config history
run 0 '"in_force": true' --json config history
run 0 'active' config history --consistent
run 1 'services.mail: added' config diff "$work/small.conf"
run 1 'services.web: removed' config diff --consistent "$work/small.conf"
run 1 '"change": "removed"' --json config diff "$work/small.conf"
run 1 '"object": "services.mail"' --json config diff "$work/small.conf"
run 2 'error' config diff "$work/broken.conf"
run 2 '"ok": false' --json config diff "$work/broken.conf"
run 2 'No such file' config diff "$work/none.conf"
run 2 'there is no policy before' config rollback
run 2 'is not the number of a policy' config rollback first
run 1 'no policy of that number' config rollback 4711 --yes
run 2 "there is no 'config shake'" config shake
run 2 'usage: ephorctl config history' config history --yes
run 2 'usage: ephorctl config apply' config apply FILE
run 2 'usage: ephorctl config rollback' config rollback --consistent

# What the gate of a node needs, from a file and from the policy in force.
ssh-keygen -q -t ed25519 -N '' -C '' -f "$work/key"
cat >"$work/gated.conf" <<END
name = "stage";
ssh : { key = "$work/key"; user = "ephor"; };
nodes : { n1 : { address = "192.0.2.1"; }; n2 : { address = "192.0.2.2"; }; };
vips : { mail : { address = "FD00::5"; interface = "eth0"; }; };
services : {
    mail : { members = ( { node = "n1"; } ); vips = [ "mail" ]; restart = [ "sh", "-c", "it's * time" ]; };
};
END
run 0 "restrict,command=\"/usr/local/lib/ephor/gate\" $(cut -d' ' -f1,2 "$work/key.pub")" \
    config gate n1 "$work/gated.conf"
run 0 'address fd00::5 eth0' config gate n1 "$work/gated.conf"
run 0 "command sh -c 'it'\"'\"'s * time'" config gate n1 "$work/gated.conf"
run 0 'ephor ALL = (root) NOPASSWD: /usr/local/lib/ephor/gate' config gate n1 "$work/gated.conf"
run 0 '"conf": []' --json config gate n2 "$work/gated.conf"
rm "$work/key"
run 0 "ssh-keygen -y -f $work/key" config gate n1 "$work/gated.conf"
run 0 'command /bin/true' config gate n1
run 0 '#!/bin/sh' config gate --program
run 1 "there is no node 'n9'" config gate n9
run 1 'n1 is not reached over SSH' config gate n1 "$work/small.conf"
run 2 'usage: ephorctl config gate' config gate
run 2 'usage: ephorctl config gate' config gate n1 --program
run 2 'usage: ephorctl config diff' config diff --program
# The log of a real ephord: web is restarted on n1, fails there again, and moves to n2. It has to
# come out as it was, whatever has become of the rules since, unless they have a new version.
here=$(dirname "$0")
sed 's/restart = /restart_tries = 0; restart = /' "$here/replay.conf" >"$work/hasty.conf"
sed 's/"http" \]/"http", "deep" ]/; s/^checks : {/&deep : { type = "tcp"; port = 80; };/' "$here/replay.conf" >"$work/more.conf"
run 0 ', 20 entries: 4 decisions the same' replay --log "$here/replay.db"
run 0 '"moves":[2,2],"restarts":[2,2]' --json replay --log "$here/replay.db"
run 0 ', 20 entries: 4 decisions the same' replay --log "$here/replay.db" --config "$here/replay.conf"
run 1 '1 decision the same, 3 gone, 2 new; moves 2 -> 2, restarts 2 -> 0' \
    replay --log "$here/replay.db" --config "$work/hasty.conf" web
run 1 'are those of another history' replay --log "$here/replay.db" --config "$work/hasty.conf"
run 1 '"change":"new"' --json replay --log "$here/replay.db" --config "$work/hasty.conf"
run 0 'have no results in the log and therefore decide nothing: web/n1/deep, web/n2/deep' \
    replay --log "$here/replay.db" --config "$work/more.conf"
run 2 "there is no service 'mail'" replay --log "$here/replay.db" mail
run 2 'the log contains nothing since then' replay --log "$here/replay.db" --since 1s
run 2 'is not a time' replay --log "$here/replay.db" --since yesterday
run 2 'is not a log of ephord' replay --log "$here/replay.conf"
run 2 'there is no' replay --state-dir "$work/none"
run 2 'error' replay --log "$here/replay.db" --config "$work/broken.conf"
run 2 "option '--config' is not for status" status --config "$here/replay.conf"
mkdir "$work/state"
cp "$here/replay.db" "$work/state/log.db"
run 0 '-> rule  7  healthy             n1 is ok' \
    why web --at 2026-12-17T15:59:28Z --state-dir "$work/state"
run 0 '-> rule  1  recovery-open       on n1, the restart command is running' \
    why web --at 2026-12-17T15:59:29Z --state-dir "$work/state"
run 0 '"text": "on n1, the restart command is running"' --json why web --at 2026-12-17T15:59:29Z --state-dir "$work/state"
run 0 'is unknown: there was no policy yet' why web --at 2026-12-17T15:59:10Z --state-dir "$work/state"
run 0 'is unknown: there is no' why web --at 10m --state-dir "$work/none"

# Usage.
run 2 'a command is missing'
run 2 'there is no command dance' dance
run 2 "did you mean 'status'?" statsu
run 2 "option '--to' is not for pause" pause --to n1
run 2 'usage: ephorctl why' why
run 2 'is not a number' journal -n many
run 2 "option '--consistent' is not for pause" pause --consistent
run 2 'usage: ephorctl cluster transfer' cluster transfer --consistent
run 2 'Try' status --nonsense
run 0 'Exit status' --help
run 0 'ephorctl config rollback [NUMBER] [--yes]' config --help
run 0 'ephorctl (ephor)' version
run 1 'error' config check "$work/missing.conf"

# Trouble.
play drop 1
run 3 'the request could not be logged' pause
for command in status 'why web' journal 'cluster status' 'config history'; do
    # shellcheck disable=SC2086 # words
    run 3 'the data of this controller may be outdated: no leader can be' $command --consistent
done
run 3 'ask another controller' status --exit-code --consistent
run 3 '"code": "not_confirmed"' --json status --consistent
ask 2 'EPHOR CRITICAL - the data of this controller may be outdated' -S "$work/ctl.sock"
ask 3 'EPHOR web UNKNOWN - the data of this controller may be outdated' -S "$work/ctl.sock" -s web
play drop 0
play lose
run 3 'is not running' pause
run 0 'the data shown is outdated' status
run 2 'the data shown is outdated' status --exit-code
play again
check 'no daemon' prints 3 'is it running? (systemctl status ephor)' ./ephorctl --socket "$work/none.sock" status
check EPHOR_SOCKET env EPHOR_SOCKET="$work/ctl.sock" ./ephorctl status

# A pause that keeps a service down comes with the command that ends it.
ctl pause >/dev/null
for node in n1 n2; do play "opinion web/$node/http 2 refused"; done
run 0 "'ephorctl resume' ends it" why web
for node in n1 n2; do play "opinion web/$node/http 0 fine"; done
ctl resume >/dev/null

# Following: what comes later is printed too.
: >"$work/follow"
timeout 300 ./ephorctl --socket "$work/ctl.sock" journal -f -n 1 >"$work/follow" 2>&1 &
follower=$!
wait_for 'journal -f' prints 0 : cat "$work/follow"
play 'opinion web/n1/http 2 later it broke'
wait_for 'journal -f' prints 0 'later it broke' cat "$work/follow"
kill "$follower"
wait "$follower" 2>/dev/null

# Observers.
play 'census web/n2/http 2'
run 0 'observers: 200 of 200 report critical' why web/n2/http
run 0 '"critical": 200' why web/n2/http --json
run 0 'among the observers, 200 of 200 report critical' why web

# Without a quorum, once an election would be over and the lease of the address has ended.
play board
play 'opinions 0 fine'
play 'leading 0'
wait_for 'the lease has ended' prints any 'lost by' ctl why web
run 2 'web is down. There is no quorum, so Ephor cannot restart or move services.' status --exit-code
run 0 'leader none  controllers 1/3, 2 needed' status
run 0 'leader none (term 1)  controllers 1/3, 2 needed' status -o wide
run 0 'missing: ctl2 (connection refused), ctl3 (connection refused)' status
run 0 'What to do: start ephord on the missing controllers' status
run 0 'Diagnosis: no quorum' why web
run 0 "'ephorctl cluster recover'" why web
run 0 'How Ephor decided while there was a leader' why web
ask 2 'EPHOR web CRITICAL - ' -S "$work/ctl.sock" -s web
play 'opinions 0 fine' # Only results from after the loss count.
run 0 'batch,warning,' services batch -o csv
play 'leading 1'

# A drain names only the nodes that go off while it runs.
play 'reach n1 0 gone'
run 0 'n1 counts as off' fence n1 --done --yes
check 'the drain begins' prints any 'in maintenance for' ctl drain n1 --yes --allow-outage
cp "$work/out" "$work/drain"
check 'n1 was off before' prints 1 '' grep 'was switched off; ' "$work/drain"

# The metrics page.
if have promtool prometheus && have curl curl; then
    play 'result web/n1/http 0 fine'
    curl -s "http://127.0.0.1:$port/metrics" >"$work/metrics"
    complaints=$(promtool check metrics <"$work/metrics" 2>&1 || echo "exit $?")
    check "promtool: $complaints" test -z "$complaints"
fi
end_test
