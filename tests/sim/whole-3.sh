#!/bin/sh
# A leader is elected with a snapshot from before the service was started.
./whole --servers 3 --scenario promises --seed 9903024640 || exit 1
exec "$(dirname "$0")/whole.sh" 3 1500 60 120 96 140 16
