#!/bin/sh
# More seeds than the fast tests have time for.
exec ./generated_core --seeds $((20000 / ${SEEDS_DIVISOR:-1}))
