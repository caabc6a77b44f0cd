#!/bin/sh
# The same, but the child leaves the process group.
setsid sleep 600 &
echo $! > "$1"
echo "PARENT OK"
exit 0
