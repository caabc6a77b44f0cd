#!/bin/sh
# A plugin with a child that ignores SIGTERM; $1 is a file for the child's pid.
sh -c 'trap "" TERM; echo $$ > "$1"; exec sleep 600' sh "$1" &
wait
