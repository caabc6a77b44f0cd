# shellcheck shell=sh
# The harness of the tests in shell, which run in the build directory. A test sources this file, states its cases with
# "check", and calls "end_test". Its files belong in $work.
HANG_S=60
passed=0 failed=0 left_out=no daemon='' stage=''
work=$(mktemp -d) || exit 99

clean_up() {
    stop_stage
    [ -z "$daemon" ] || { kill "$daemon" && wait "$daemon"; } 2>/dev/null
    rm -rf "$work"
}
trap clean_up EXIT

have() { # PROGRAM-OR-FILE PACKAGE: if it is missing, the caller leaves something out
    command -v "$1" >/dev/null && return
    [ ! -r "$1" ] || return 0
    echo "SKIPPED in part: $1 missing: apt-get install $2"
    left_out=yes
    return 1
}

end_test() {
    [ $failed -eq 0 ] || [ -z "$daemon" ] || cat "$work/ephord.log"
    echo "$passed passed, $failed failed"
    [ $failed -eq 0 ] || exit 1
    [ $left_out = no ] || exit 77
    exit 0
}

# ---------------------------------------------------------------- cases

check() { # WHAT COMMAND...: the command has to succeed; its output stays in $work/out
    what=$1
    shift
    if "$@" >"$work/out" 2>&1 </dev/null; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "FAILED: $what:"
        cat "$work/out"
    fi
}

# A hang ends the test. It gets a second attempt unless something else has failed; see tests/outcome.py.
wait_for() { # WHAT COMMAND...: like "check", but the command is repeated until it succeeds
    what=$1 deadline=$(($(date +%s) + HANG_S))
    shift
    until "$@" >"$work/out" 2>&1 </dev/null; do
        [ -z "$daemon" ] || kill -0 "$daemon" || failed=$((failed + 1)) deadline=0
        if [ "$(date +%s)" -gt $deadline ]; then
            echo "FAILED: waited in vain: $what:"
            cat "$work/out" ${daemon:+"$work/ephord.log"}
            exit $((failed > 0 ? 1 : 75))
        fi
        sleep 0.1
    done
    passed=$((passed + 1))
}

fails() { # COMMAND...
    ! "$@"
}

prints() { # STATUS|any TEXT COMMAND...: the command ends with that status, and its output contains the text
    wanted_status=$1 wanted_text=$2
    shift 2
    output=$("$@" 2>&1)
    status=$?
    printf '%s\n' "$output"
    case $wanted_status/$output in "$status"/*"$wanted_text"* | any/*"$wanted_text"*) return 0 ;; esac
    echo "exit $status; wanted $wanted_status and '$wanted_text'"
    return 1
}

# ---------------------------------------------------------------- the programs under test

ctl() {
    ./ephorctl --socket "$work/ctl.sock" "$@"
}

start_daemon() { # The policy is on standard input. The whole configuration is written to $work/ephor.conf.
    { cat <<END; cat; } >"$work/ephor.conf"
local : { state_dir = "$work/state"; cluster_dir = "$work/cluster"; socket = "$work/ctl.sock";
          user = ""; operator_group = ""; canaries = [ ]; };
http : { listen = [ ]; };
END
    ./ephord --config "$work/ephor.conf" >"$work/ephord.log" 2>&1 </dev/null &
    daemon=$!
}

start_stage() { # -> $port; see tests/ctl/stage.h
    rm -f "$work/to" "$work/from"
    mkfifo "$work/to" "$work/from" || exit 99
    ./stage "$work/ctl.sock" <"$work/to" >"$work/from" 3>&- 4>&- &
    stage=$!
    exec 3>"$work/to" 4<"$work/from"
    # shellcheck disable=SC2034 # Tests use it.
    read -r port _ <&4
}

play() { # COMMAND of the stage
    echo "$*" >&3
    read -r answer <&4
    [ "$answer" = "done" ] || check "the stage said '$answer' to '$*'" false
}

stop_stage() {
    [ -n "$stage" ] || return 0
    exec 3>&- 4<&-
    wait "$stage"
    stage=''
}
