# Makes this node a controller, with the bundle that "ephorctl setup --send-bundles" sends; see dialogue.sh.
need_root
command -v ephorctl >/dev/null || fail "install the package ephor there"
bundle=$(mktemp /run/ephor-bundle.XXXXXX 2>&1) || fail "$bundle"
receive "$bundle"
said=$(ephorctl setup "$bundle" 2>&1 </dev/null) ||
    fail "$(printf '%s\n' "$said" | sed -n 's/^ephorctl: //p; /ephord yourself/,/ephord --config/p')"
finish
