#!/bin/sh
# ephorctl import nagios: a whole nagios.cfg becomes a configuration that ephord takes and runs.
# Run from the build directory.
set -u
# shellcheck source=tests/harness/harness.sh
. "$(dirname "$0")/../harness/harness.sh"
have curl curl || exit 77

mkdir -p "$work/nagios/objects/more" "$work/plugins"
cat >"$work/nagios/nagios.cfg" <<END
log_file=/var/log/nagios.log
cfg_dir=objects
cfg_file=$work/nagios/objects/hosts.cfg
cfg_file=nowhere.cfg
resource_file=resource.cfg
interval_length=1
END
echo "\$USER5\$=$work/plugins" >"$work/nagios/resource.cfg"
cat >"$work/nagios/objects/hosts.cfg" <<'END'
define host {
    name                base
    check_command       say!0!alive
    check_interval      1
    retry_interval      0.1
    max_check_attempts  2
    register            0
}
define host {
    use                 base
    host_name           web.example
    address             127.0.0.1
}
define host {
    use                 base
    host_name           printer
    address             127.0.0.2
    parents             web.example
}
END
cat >"$work/nagios/objects/more/services.cfg" <<'END'
define command {
    command_name        say
    command_line        $USER5$/say $ARG1$ "$ARG2$ at $HOSTADDRESS$"
}
define service {
    name                often
    check_interval      1
    retry_interval      0.1
    max_check_attempts  2
    register            0
}
define service {
    use                 often
    host_name           *
    service_description Greeting
    check_command       say!0!hello
}
define service {
    use                 often
    host_name           printer
    service_description Paper
    check_command       say!2!none
}
define service {
    use                 often
    host_name           web.example
    service_description Backup (/srv)
    active_checks_enabled 0
}
define service {
    use                 often
    host_name           printer
    service_description Toner
    check_command       nothing
}
END
cat >"$work/plugins/say" <<'END'
#!/bin/sh
echo "SAID $2"
echo more
exit "$1"
END
chmod 755 "$work" "$work/plugins" "$work/plugins/say"

./ephorctl import nagios "$work/nagios/nagios.cfg" --out "$work/nagios.conf" 2>"$work/told"
check 'the report has its numbers' \
    grep -qx 'Files read: 4. Written: nodes 2, checks 4, services 4.' "$work/told"
check 'what is missing is told' grep -q "1 x left out: there is no command 'nothing'" "$work/told"
check 'so are files' grep -q 'cannot read .*/nagios/nowhere.cfg: No such' "$work/told"
check 'it stands in the configuration, too' grep -q "^# .* no command 'nothing'" "$work/nagios.conf"
check 'passwords are not for all' [ "$(stat -c %a "$work/nagios.conf")" = 600 ]
check 'Reload ephord to use it' ./ephord --check-config -c "$work/nagios.conf"
check 'a file is not written over' \
    fails ./ephorctl import nagios "$work/nagios" --out "$work/nagios.conf"
check 'a file that is not there is an error' fails ./ephorctl import nagios "$work/none"
check 'other products are not known' fails ./ephorctl import zabbix "$work/nagios"
check 'files of Nagios are no answers of Icinga' fails ./ephorctl import icinga "$work/nagios"

# A Nagios from source has its plugins elsewhere; sudo needs a word.
cat >"$work/other.cfg" <<END
\$USER1\$=$work/none/libexec/
define command {
    command_name        old
    command_line        \$USER1\$/check_dummy 0
}
define command {
    command_name        older
    command_line        /opt/none/check_dummy 1
}
define command {
    command_name        raid
    command_line        /usr/bin/env sudo -n /bin/true
}
define host {
    host_name           h
}
define service {
    host_name           h
    service_description old
    check_command       old
}
define service {
    host_name           h
    service_description older
    check_command       older
}
define service {
    host_name           h
    service_description raid
    check_command       raid
}
END
./ephorctl import nagios "$work/other.cfg" --out "$work/other.conf" 2>"$work/told"
check 'sudo is allowed' grep -q 'new_privileges = true;' "$work/other.conf"
check 'and told' grep -q "'raid' runs sudo" "$work/told"
check 'ephord takes that' ./ephord --check-config -c "$work/other.conf"
if [ -x /usr/lib/nagios/plugins/check_dummy ]; then
    check 'plugins are found elsewhere' \
        [ "$(grep -c '"/usr/lib/nagios/plugins/check_dummy", "[01]"' "$work/other.conf")" = 2 ]
    check 'that is told' grep -q "'/opt/none/check_dummy' does not exist here" "$work/told"
fi

# What people have, with who is told: that stands behind '#'.
cat >"$work/site.cfg" <<END
\$USER1\$=$work/plugins
\$USER3\$=k3y
END
./ephorctl import nagios "$work/site.cfg" "${srcdir:-..}/tests/ctl/nagios_site.cfg" \
    --out "$work/site.conf" 2>"$work/told"
check 'all of it is taken' grep -q 'Written: nodes 4, checks 4, services 8' "$work/told"
check 'nothing is left out' fails grep 'left out' "$work/told"
sed -n '/^# receivers : {/,/^# };/s/^# //p' "$work/site.conf" >"$work/receivers.conf"
cat "$work/receivers.conf" >>"$work/site.conf"
check 'contacts are receivers' grep -q 'boss : { to = \[ "boss@example.org" \]; after = "4h"' "$work/receivers.conf"
check 'dependencies are kept' grep -q 'HTTP" \]; inhibited_by = \[ "db1-Disk' "$work/site.conf"
check 'ephord takes them' ./ephord --check-config -c "$work/site.conf"

# What Debian has: commands of its plugins, and the samples of nagios4-common, installed or only unpacked
# (quickstart). These run, too, each minute of theirs a second.
plugins=/usr/lib/nagios/plugins
samples=
for root in "" tools ../tools; do
    [ ! -r "$root/etc/nagios4/nagios.cfg" ] || [ ! -x $plugins/check_ssh ] || samples=$(cd "$root/" && pwd)
done
if have /etc/nagios-plugins/config monitoring-plugins-basic; then
    ./ephorctl import nagios /etc/nagios-plugins/config >"$work/debian.conf" 2>"$work/told"
    check "ephord takes Debian's commands" ./ephord --check-config -c "$work/debian.conf"
fi
[ -n "$samples" ] || have /etc/nagios4/nagios.cfg 'nagios4-common monitoring-plugins-basic'
if [ -n "$samples" ]; then
    sed "s|/etc/nagios4|${samples%/}&|; s/^interval_length=.*/interval_length=1/" \
        "${samples%/}/etc/nagios4/nagios.cfg" >"$work/nagios4.cfg"
    rm "$work/nagios.conf"
    ./ephorctl import nagios "$work/nagios/nagios.cfg" "$work/nagios4.cfg" --out "$work/nagios.conf" \
        2>"$work/told"
    check "Debian's samples are taken" grep -q 'Written: nodes 3, checks 13, services 13' "$work/told"
fi

# It runs.
start_daemon <<END
include = [ "nagios.conf" ];
END

service_is() { # SERVICE EXIT-STATUS TEXT
    checks/plugins/check_ephor -S "$work/ctl.sock" -s "$1" >"$work/said"
    [ $? -eq "$2" ] && grep -q "$3" "$work/said"
}
shows() { # WHAT TEXT
    ctl why "$1" 2>&1 | grep -q "$2"
}
wait_for 'a service works' service_is web-example-Greeting 0 'active on web-example'
wait_for 'another one does not' service_is printer-Paper 2 'SAID none at 127.0.0.2'
lists_first_line() {
    ctl checks 2>&1 | grep 'SAID none at 127.0.0.2 *$'
}
check 'a list has the first line' lists_first_line
wait_for 'hosts are checked' shows node/printer/say 'SAID alive at 127.0.0.2'
check 'nobody works on nodes' shows printer 'is only monitored'
# Lines of those who send results keep their names.
told() { # LINE
    printf '%b\n' "$1" | curl -sS --unix-socket "$work/ctl.sock" --data-binary @- http://x/api/v1/passive |
        grep -q '"taken":1'
}
check 'as for NSCA' told 'web.example\tBackup (/srv)\t2\tno tape'
wait_for 'it counts' service_is web-example-Backup-srv 2 'no tape'
check "as in Nagios' command file" told '[1] PROCESS_SERVICE_CHECK_RESULT;web.example;Backup (/srv);0;all there'
wait_for 'it counts, too' service_is web-example-Backup-srv 0 ''
check 'as to Icinga' ctl passive web.example 'Backup (/srv)' warning slow
check 'of others there are none' fails told 'web.example\tBackup\t2\tno tape'

# What the plugins say by hand is what Ephor says.
agrees() { # SERVICE PLUGIN...
    service=$1 plugin=$2
    shift 2
    "$plugins/$plugin" "$@" >/dev/null
    service_is "localhost-$service" $? ''
}
if [ -n "$samples" ]; then
    wait_for 'PING' agrees PING check_ping -H 127.0.0.1 -w 100.0,20% -c 500.0,60% -p 1
    wait_for 'Root Partition' agrees Root-Partition check_disk -w 20% -c 10% -p /
    wait_for 'Current Users' agrees Current-Users check_users -w 20 -c 50
    wait_for 'Swap Usage' agrees Swap-Usage check_swap -w 20% -c 10%
    wait_for 'SSH' agrees SSH check_ssh 127.0.0.1
    wait_for 'HTTP' agrees HTTP check_http -I 127.0.0.1
fi
end_test
