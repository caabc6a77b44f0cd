#!/bin/sh
./whole --servers 1 --scenario health --seeds $((68 / ${SEEDS_DIVISOR:-1})) || exit 1
./whole --servers 1 --scenario gray --seeds $((60 / ${SEEDS_DIVISOR:-1})) || exit 1
./whole --servers 1 --scenario detach --seeds $((200 / ${SEEDS_DIVISOR:-1})) || exit 1
./whole --servers 1 --scenario role_lease --seeds $((200 / ${SEEDS_DIVISOR:-1})) || exit 1
exec "$(dirname "$0")/whole.sh" 1 800 60 100 96 45 8
