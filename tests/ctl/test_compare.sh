#!/bin/sh
# A comparison from the configuration file to what ephorctl shows, with a real ephord: three members
# of which one has something else. Run from the build directory.
set -u
# shellcheck source=tests/harness/harness.sh
. "$(dirname "$0")/../harness/harness.sh"

await() { # CHECK TEXT
    wait_for "why $1" prints any "$2" ctl why "$1"
}

for node in a b c; do echo 41 >"$work/$node"; done
start_daemon <<TEXT
name = "compare";
nodes : {
    a : { address = "127.0.0.1"; transport = "local"; };
    b : { address = "127.0.0.1"; transport = "local"; };
    c : { address = "127.0.0.1"; transport = "local"; };
};
defaults : { check : { interval = "200ms"; }; };
checks : {
    version : { command = [ "/bin/cat", "$work/\$NODE\$" ]; };
    same : { type = "compare"; of = "version"; };
};
services : {
    web : { members = ( { node = "a"; }, { node = "b"; }, { node = "c"; } );
            checks = [ "same", "version" ]; mode = "observe"; };
};
TEXT
await web/b/same "3 of 3 members have '41'"
echo 42 >"$work/b"
await web/b/same "it has '42', but 2 of 3 members have '41'"
await web/a/same "it has '41', as 2 of 3 members"
# Run by hand, it has what it compares run first.
for text in "it has '42', but 2 of 3" web/c/version; do
    check 'check run' prints 2 "$text" ctl check run web/b/same --debug --config "$work/ephor.conf"
done
# What it says does not drive the terminal.
printf 'first\n\302\2332Jsecond\n' >"$work/b"
ctl check run web/b/version --config "$work/ephor.conf" >"$work/said" 2>&1
check 'the first line' grep '^  first$' "$work/said"
check 'the second line' grep '2Jsecond$' "$work/said"
check 'control characters are removed' fails grep -qF "$(printf '\302\233')" "$work/said"
echo 41 >"$work/b"
await web/b/same "3 of 3 members have '41'"
# A file can be tried before any ephord has it.
sed 's|version : { command.*|version : { command = [ "/bin/echo", "of the file" ]; };|' "$work/ephor.conf" >"$work/other.conf"
check 'check run without ephord' prints 0 '  of the file' \
    ./ephorctl --socket "$work/none.sock" check run web/b/version --config "$work/other.conf"
# An observer's has no checks: those in force are meant.
sed '/^nodes/,$d' "$work/ephor.conf" >"$work/observer.conf"
check 'check run with the file of an observer' prints 0 '  41' ctl check run web/b/version --config "$work/observer.conf"
end_test
