#!/bin/sh
# A comparison from the configuration file to what ephorctl shows, with a real ephord: three members
# of which one has something else. Run from the build directory.
set -u
. "$(dirname "$0")/../needs.sh"
work=$(mktemp -d) || exit 99
daemon=""

finish() {
    if [ -n "$daemon" ]; then
        kill "$daemon"
        wait "$daemon"
    fi
    rm -rf "$work"
}
trap finish EXIT

# Until ephorctl tells the text of the check, for 30 seconds at most.
await() { # CHECK TEXT
    tries=0
    until ./ephorctl --socket "$work/ctl.sock" why "$1" 2>&1 | tee "$work/out" | grep -qF -- "$2"; do
        tries=$((tries + 1))
        if [ $tries -gt 300 ] || ! kill -0 "$daemon"; then
            echo "FAILED: '$2' is not told of $1:"
            cat "$work/out" "$work/log"
            kill -0 "$daemon" || exit 1
            end_late 0
        fi
        sleep 0.1
    done
}

cat >"$work/ephor.conf" <<TEXT
name = "compare";
local : { state_dir = "$work/state"; socket = "$work/ctl.sock"; user = ""; operator_group = "";
          canaries = []; };
http : { listen = []; };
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
for node in a b c; do echo 41 >"$work/$node"; done
./ephord --config "$work/ephor.conf" >"$work/log" 2>&1 &
daemon=$!
await web/b/same "3 of 3 members have '41'"
echo 42 >"$work/b"
await web/b/same "it has '42', but 2 of 3 members have '41'"
await web/a/same "it has '41', as 2 of 3 members"
# Run by hand, it has what it compares run first.
./ephorctl --socket "$work/ctl.sock" check run web/b/same --debug --config "$work/ephor.conf" >"$work/out" 2>&1
if [ $? -ne 2 ] || ! grep -qF "it has '42', but 2 of 3" "$work/out" || ! grep -qF web/c/version "$work/out"; then
    echo "FAILED: check run"
    cat "$work/out"
    exit 1
fi
# What it says does not drive the terminal.
printf 'first\n\302\2332Jsecond\n' >"$work/b"
./ephorctl --socket "$work/ctl.sock" check run web/b/version --config "$work/ephor.conf" >"$work/out" 2>&1
if ! grep -q '^  first$' "$work/out" || ! grep -q '2Jsecond$' "$work/out" || grep -qF "$(printf '\302\233')" "$work/out"; then
    echo "FAILED: check run with controls"
    cat -v "$work/out"
    exit 1
fi
echo 41 >"$work/b"
await web/b/same "3 of 3 members have '41'"
# A file can be tried before any ephord has it.
sed 's|version : { command.*|version : { command = [ "/bin/echo", "of the file" ]; };|' "$work/ephor.conf" >"$work/other.conf"
./ephorctl --socket "$work/none.sock" check run web/b/version --config "$work/other.conf" >"$work/out" 2>&1
if [ $? -ne 0 ] || ! grep -q '^  of the file$' "$work/out"; then
    echo "FAILED: check run without ephord"
    cat "$work/out"
    exit 1
fi
# An observer's has no checks: those in force are meant.
sed '/^nodes/,$d' "$work/ephor.conf" >"$work/observer.conf"
./ephorctl --socket "$work/ctl.sock" check run web/b/version --config "$work/observer.conf" >"$work/out" 2>&1
if [ $? -ne 0 ] || ! grep -q '^  41$' "$work/out"; then
    echo "FAILED: check run with the file of an observer"
    cat "$work/out"
    exit 1
fi
echo "8 passed"
