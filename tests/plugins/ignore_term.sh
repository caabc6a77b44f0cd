#!/bin/sh
# Never answers and does not go when asked to.
trap '' TERM
exec sleep 600
