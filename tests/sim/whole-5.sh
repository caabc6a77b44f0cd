#!/bin/sh
exec "$(dirname "$0")/whole.sh" 5 500 20 30 32 28 0
