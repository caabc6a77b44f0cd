#!/bin/bash
# Runs inside the unpacked image, for container.sh. The arguments are the image's command.
# shellcheck source=tests/platforms/guest_expect.sh
. /guest_expect.sh

runs_as_own_users() { [ "$(ps -e -o user:20= | grep '^ephor' | sort -u | wc -l)" -ge 5 ]; }
all_checks_pass() { [ "$(ephorctl checks --output tsv | grep -cw ok)" = 3 ]; }

stop() {
    kill "$init"
    wait "$init"
    expect "SIGTERM stops it" [ $? = 0 ]
}

expect "without a configuration, it names the file" says /etc/ephor/ephor.conf "$@"
cat >/etc/ephor/ephor.conf <<'CONF'
name = "container";
local : { canaries = [ ]; };
nodes : { n1 : { address = "127.0.0.1"; transport = "none"; }; };
checks : {
  page : { type = "http"; url = "http://127.0.0.1:7480/healthz"; interval = "1s"; };
  ping : { type = "icmp"; interval = "1s"; };
  plugin : { command = [ "check_dummy", "0" ]; interval = "1s"; };
};
services : { web : { members = ( { node = "n1"; } ); checks = [ "page", "ping", "plugin" ]; mode = "observe"; }; };
CONF
"$@" &
init=$!
expect "http, ping and a plugin work" until_true all_checks_pass
expect "each process has its own user" runs_as_own_users
expect "it accepts a request" ephorctl pause --reason "kept in the volume"
sed -i 's/"container"/"reloaded"/' /etc/ephor/ephor.conf
kill -HUP $init
expect "SIGHUP reloads it" until_true says reloaded ephorctl status
stop
rm -r /run/ephor
"$@" &
init=$!
expect "it starts from its state" until_true says "kept in the volume" ephorctl journal
stop
finish
