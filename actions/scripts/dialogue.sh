# The programs that only ephorctl runs on a node begin with this; ctl/setup/dialogue.h is the other end. The gate
# contains none of them, because they would let the SSH key run anything.
#   node:     note TEXT       for the operator
#             item TEXT       for ephorctl
#             waiting [WORD]  for a file
#   ephorctl: BYTES LINES     the file follows in so many lines of base64
#   node:     done, or failed WHY
PATH=/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/sbin:/usr/local/bin; export PATH
LC_ALL=C; export LC_ALL
umask 022
cd / || exit 1
say() {
    # shellcheck disable=SC2048,SC2086 # This joins the lines of an error.
    (set -f; set -- $*; printf '%s\n' "$*")
}
fail() { say failed "$@"; exit 1; }
finish() { [ $# = 0 ] || say note "$@"; say 'done'; exit 0; }
need_root() { [ -O / ] || fail "it needs root: set ssh.sudo = true"; }

receive() { # FILE [WORD]: the file is removed when the program ends
    new=$1
    trap 'rm -f "$new"' EXIT
    trap 'exit 1' HUP PIPE TERM
    say waiting "${2:-}"
    read -r bytes lines || exit 0
    why=$({ mkdir -p "${new%/*}" && head -n "$lines" | base64 -d >"$new"; } 2>&1) || fail "$why"
    [ $(($(wc -c <"$new"))) = "$bytes" ] || fail "the file is incomplete"
}

# A program that is running goes on reading the old file.
replace() { # FILE, by the one that was received
    sync "$new" 2>/dev/null
    why=$(mv -f "$new" "$1" 2>&1) || fail "$why"
    sync "${1%/*}" 2>/dev/null
}
