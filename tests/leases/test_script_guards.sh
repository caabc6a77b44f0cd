#!/bin/sh
# NO-RESURRECTION and RESUME in the shell programs of a node. Its memory is a temporary folder, its uptime is always
# 1000 centiseconds, and its boot id is "b". The tests in tests/actor/ run the same programs with a real kernel.
# shellcheck disable=SC1091,SC2034,SC2317 # The programs use these variables and functions.
scripts=$(dirname "$0")/../../actions/scripts
# shellcheck source=tests/harness/harness.sh
. "$(dirname "$0")/../harness/harness.sh"
dir=$work/memory vip=10.0.0.1@eth0

# Prints the parts of a program, with the files of this test instead of those of the machine.
relocate() {
    (cd "$scripts" && sed -e "s,/run/ephor,$dir," -e "s,/proc/uptime,$work/uptime," \
        -e "s,/proc/sys/kernel/random/boot_id,$work/boot," "$@")
}
echo "10.00 0" >"$work/uptime"
echo b >"$work/boot"
relocate memory.sh limit.sh agent.sh order.sh >"$work/order"
{
    relocate memory.sh lists.sh leader.sh hold.sh
    relocate lease.sh | sed -n -e '/^raise_priority >/q' -e '/^set -f/,$p'
} >"$work/lease_functions"

# Only the decisions are real. A change of an address is noted instead of being made.
lease() ( # LINE
    . "$work/lease_functions"
    for unused in await_renewals note_expiry_dates forget_guards shut_guards announce_acquired adjust_ports \
        recall_known shut_before_answer group_items report_contested finish_after_answer; do
        eval "$unused() { :; }"
    done
    renew() { false; }
    is_foreign() { false; }
    pick_vacant() { picked=''; }
    list_addresses() { is_listed=yes ours=' ' lives=''; }
    set_lifetimes() { : >"$dir/changed"; }
    forget_node_state
    cluster=11 cluster_name=shop controller=c1 session=5 verb=hold argument=1 rest=$1
    handle_hold
)

order() { # LINE
    printf '%s\n' "$1" touch "$dir/changed" | sh "$work/order"
}

behaves() { # PROGRAM LINE acts|idle ANSWER [FILE=TEXT]...
    program=$1 line=$2 expected=$3 words=$4
    shift 4
    rm -rf "$dir" && mkdir "$dir"
    for file; do echo "${file#*=}" >"$dir/${file%%=*}"; done
    answer=$($program "$line" 2>"$work/errors")
    if [ -e "$dir/changed" ]; then effect=acts; else effect=idle; fi
    case $effect:$answer in "$expected":*"$words"*) [ -s "$work/errors" ] || return 0 ;; esac
    echo "$effect: $answer $(cat "$work/errors")"
    return 1
}

expect() { check "$*" behaves "$@"; }

# EPOCH BOOT UNTIL CAP WORD...
expect lease "7 b 1100 400 +$vip" acts held
expect lease "7 b 1099 400 +$vip" idle "refused 1 too late"
expect lease "7 b 1400 400 +$vip" acts held
expect lease "7 b 1401 400 +$vip" idle "too far ahead"
expect lease "7 b 1100 400 ^$vip/1401" idle "too far ahead"
expect lease "7 b 1001 400 +$vip/keep" acts held
expect lease "7 b 1000 400 +$vip/keep" idle "too late"
expect lease "7 b 900 400 -$vip" idle held
expect lease "7 b 1100 400 =$vip" idle held
expect lease "7 a 1100 400 +$vip" idle restarted
good="7 b 1100 400 +$vip"
expect lease "$good" acts held "word=6 c2 9"
expect lease "$good" idle "epoch 7 is old" "word=8 c1 5"
expect lease "$good" idle "c2 leads" "word=7 c2 1"
expect lease "$good" acts held "word=7 c1 4"
expect lease "$good" idle "a later session" "word=7 c1 6"
expect lease "$good" acts held epoch=7
expect lease "$good" idle "epoch 7 is old" epoch=8 "word=7 c1 5"
expect lease "$good" acts held "cluster=11 shop"
expect lease "$good" idle "cluster mail" "cluster=22 mail" "word=7 c1 5"
expect lease "$good" idle "cluster mail" "cluster=22 mail" handover=33
expect lease "$good" acts held "cluster=22 mail" handover=11 "word=9 c2 1"

# EPOCH BOOT UNTIL ORDER KEY TIMEOUT ARGC PARAMC CLUSTER
expect order "700 b 1000 42 web 600 2 0 11" idle late
expect order "700 a 1001 42 web 600 2 0 11" idle restarted
good="700 b 1001 42 web 600 2 0 11"
expect order "$good" acts "exit 0" epoch=700 "cluster=11 shop" "order.web=41 3 700"
expect order "$good" idle "exit 0" "order.web=$(cat "$dir/order.web")"
expect order "$good" idle "exit 3" "order.web=42 3 699"
expect order "$good" idle unknown "order.web=42 begun 700"
expect order "$good" idle "a newer order" "order.web=43 0 201"
expect order "$good" acts "exit 0" "order.web=43 0 200"
expect order "$good" idle outranked epoch=701
expect order "$good" idle "cluster mail" "cluster=22 mail"
expect order "$good repair" acts "exit 0" "cluster=11 shop" "order.web=42 3 699"
expect order "$good" idle "exit 3" "order.web=$(cat "$dir/order.web")"
expect order "$good repair" idle "a newer order" "order.web=43 0 700"
expect order "$good repair" idle outranked epoch=701
expect order "$good" idle frozen freeze=work

ln -s /bin/echo "$work/systemctl"
stop_unit() { printf '%s\n' "$1" "$work/systemctl" stop | sh "$work/order"; }
expect stop_unit "$good" idle "| stop"
expect stop_unit "$good" idle "| --job-mode=ignore-dependencies stop" leaving=yes

# Only a new question about links may keep a holder's loop waiting. This "ip" hangs while the file "stuck" exists.
cat >"$work/ip" <<END
#!/bin/sh
while [ -e "$work/stuck" ]; do sleep 0.05; done
[ "\$2" != link ] || echo "2: eth0: <\$(cat "$work/flags")> link/ether 02:00:00:00:00:01"
END
chmod +x "$work/ip"
{
    cat "$work/lease_functions"
    relocate neighbours.sh links.sh
    cat <<END
ip=$work/ip controller=c1 asked_links=eth0 named_count=1
echo LOWER_UP >"$work/flags"
report_links
: >"$work/stuck"
echo NO-CARRIER >"$work/flags"
echo "20.00 0" >"$work/uptime"
report_links
rm "$work/stuck"
until case \$told_links in *down*) ;; *) false ;; esac; do report_links; sleep 0.05; done
asked_links=eth1 told_links=''
report_links
END
} >"$work/links"
reports_links() {
    answer=$(timeout 30 sh "$work/links" | tr '\n' ' ')
    rm -f "$work/stuck"
    [ "$answer" = "links eth0,up,02:00:00:00:00:01 links eth0,down,02:00:00:00:00:01 links " ]
}
check "a holder does not wait for a survey of its links" reports_links

end_test
