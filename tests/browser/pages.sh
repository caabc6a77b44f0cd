#!/bin/sh
# The status page in a browser: pages.js. Run from the build directory. With "pictures" behind it,
# pictures of all pages instead (PATH... for some of them); with "cost", the processor time
# of the live overview; with "actions", the forms with a real ephord; with "logins", logins.js.
set -u
here=$(dirname "$0")
modules=$PWD/npm-modules

skip() {
    echo "SKIPPED: the pages are not looked at in a browser: $1"
    exit 77
}

for tool in node npm chromium; do
    command -v $tool >/dev/null || skip "there is no $tool (install Node.js 26 and chromium)"
done
"$here/modules.sh" || skip "npm could not bring what it needs, see $modules/npm.out"
export NODE_PATH="$modules/node_modules"
if [ "${1:-}" = overviews ]; then
    shift
    exec node "$here/overviews.js" "$@"
fi
if [ "${1:-}" = logins ]; then
    grep -q 'define HAVE_JOSE' config.h || skip "this build lacks libjose"
    exec node "$here/logins.js"
fi
if [ "${1:-}" = cost ]; then
    exec node "$here/racks.js" cost
fi
if [ "${1:-}" = pictures ]; then
    shift
    exec node "$here/pictures.js" "$@"
fi
run() { # SCRIPT
    status=0
    out=$(timeout 900 node "$here/$1" 2>&1) || status=$?
    printf '%s\n' "$out"
    # The end of its time is a missed deadline, unless a claim has failed before.
    [ $status != 124 ] || printf '%s\n' "$out" | grep -q '^FAILED' || exit 75
    [ $status = 0 ] || exit $status
}

if [ "${1:-}" = actions ]; then
    [ "$(id -u)" = 0 ] || skip "local nodes need root, and a /run of their own"
    [ -n "${LAB_CONTAINED:-}" ] || exec "$here/../lab/contained.sh" $PPID "$0" actions
    run actions.js
    exit
fi
run graphs.js
run racks.js
run overviews.js
run monitoring.js
run pages.js
