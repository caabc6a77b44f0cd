#!/bin/sh
exec "$(dirname "$0")/whole.sh" 1 800 60 100 96 45 8
