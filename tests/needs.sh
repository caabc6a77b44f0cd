# shellcheck shell=sh
# What needs.py is for tests in Python.
left_out=no

have() { # PROGRAM-OR-FILE PACKAGE: if it is missing, the caller leaves something out
    command -v "$1" >/dev/null && return
    [ ! -r "$1" ] || return 0
    echo "SKIPPED in part: $1 missing: apt-get install $2"
    left_out=yes
    return 1
}

# Ends the test with the status that gets it a second attempt, unless something else has failed; see outcome.py.
end_late() { # FAILED
    [ "$1" -eq 0 ] || exit 1
    exit 75
}

end_test() { # FAILED: with the status of the whole test
    [ "$1" -eq 0 ] || exit 1
    [ $left_out = no ] || exit 77
    exit 0
}
