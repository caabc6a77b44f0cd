#!/bin/sh
exec "$(dirname "$0")/whole.sh" 3 1500 60 120 96 140 16
