# shellcheck shell=bash
# For the scripts that test Ephor inside an installation of Debian (roots.sh).
passed=0 failed=0
cd / || exit

expect() { # WHAT COMMAND...
    local what=$1 output
    shift
    if output=$("$@" 2>&1); then
        passed=$((passed + 1))
        echo "ok: $what"
    else
        failed=$((failed + 1))
        printf 'FAILED: %s\n%s\n' "$what" "$output"
    fi
}

says() { # TEXT COMMAND...: whatever its exit status is
    local output
    output=$("${@:2}" 2>&1)
    printf '%s\n' "$output"
    [[ $output == *"$1"* ]]
}

until_true() { # COMMAND...
    local deadline=$((SECONDS + 120))
    until "$@"; do
        [ $SECONDS -lt $deadline ] || return 1
        sleep 0.5
    done
}

finish() {
    [ $failed = 0 ] || [ ! -d /run/systemd/system ] || journalctl --unit ephor --no-pager --output cat | tail -n 80
    echo "$passed passed, $failed failed"
    exit $((failed > 0))
}

install_package() { # this|later NAME...: from /debs
    local name files=()
    for name in "${@:2}"; do files+=(/debs/"$1/$name"_*.deb); done
    DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends --reinstall --allow-downgrades \
        "${files[@]}"
}

has_address() { ip -brief address show dev dummy0 | grep -qF 192.0.2.100; }
is_ok() { ephorctl status >/run/status 2>&1 && has_address; }
main_pid() { systemctl show --value --property MainPID ephor; }
users() { ps --ppid "$(main_pid)" -o user:20=,comm= | sort; }

has_own_users() {
    users
    [ "$(users | awk '{ print $1 }' | sort -u | wc -l)" -ge 4 ] && ! users | grep -q '^root '
}

# One of its processes was refused something that it needs: a system call, a right, a file.
was_refused() {
    journalctl --unit ephor --output cat | grep -iE 'not permitted|permission denied|read-only file' ||
        dmesg | grep -E 'type=1326|segfault'
}
