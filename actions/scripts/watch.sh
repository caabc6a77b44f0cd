# Takes the place of the lease loop on a node that is only monitored. It answers "serve" and "clock" as lease.sh
# does, so that controllers notice a lost connection and a reboot. It needs neither ip nor root, and keeps its
# priority. The program consists of memory.sh and this file.
#
# If a lease loop has run since the node was booted, the node may have addresses of Ephor. The answer to "serve" is
# then "led", and the controller starts the lease loop.
# shellcheck disable=SC2034,SC2086,SC2154 # The parts share their variables.
PATH=/usr/sbin:/usr/bin:/sbin:/bin; export PATH
LC_ALL=C; export LC_ALL
umask 077
set -f
dir=/run/ephor
boot=''; read -r boot </proc/sys/kernel/random/boot_id
say() { printf '%s\n' "$*"; }

frozen='not reported yet'
answer() { # WORD
    was=$frozen frozen=''
    if [ -e $dir/freeze ]; then
        read -r frozen 2>/dev/null <$dir/freeze
        [ -n "$frozen" ] || frozen="it gives no reason"
    fi
    [ "$frozen" = "$was" ] || if [ -n "$frozen" ]; then say "frozen $frozen"; else say thawed; fi
    read -r uptime _ </proc/uptime
    say "$1 ${uptime%.*}${uptime#*.} $boot 0"
}

find_memory || { say "error $why"; exit 1; }
while read -r verb _; do
    case $verb in
    cluster) ;;
    serve) if [ -e "$dir/epoch" ]; then say led; else answer ready; fi ;;
    clock) answer clock ;;
    *) say "error unknown line" ;;
    esac
done
exit 0
