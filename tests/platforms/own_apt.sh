# shellcheck shell=bash
# Downloads packages of any release and architecture of Debian. The caller sets "dir", "suite" and "arch".

# apt with folders of its own and an empty list of installed packages; the mirrors, keys and proxies
# are the machine's.
prepare_apt() {
    local apt=${dir:?}/apt own
    own=$(. /etc/os-release && printf '%s' "${VERSION_CODENAME:-}")
    mkdir -p "$apt/lists/partial" "$apt/archives/partial" "$apt/sources"
    : >"$apt/status"
    for file in /etc/apt/sources.list /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources; do
        [ ! -e "$file" ] || sed "s/\\b$own\\b/${suite:?}/g" "$file" >"$apt/sources/${file##*/}"
    done
    cat >"$apt/apt.conf" <<CONF
#clear APT::Architectures;
#clear APT::Update;
#clear DPkg;
APT { Architecture "${arch:?}"; Architectures { "$arch"; }; Sandbox::User "$(id -un)"; };
Acquire::Languages "none";
Dir {
    State "$apt"; State::status "$apt/status"; Cache "$apt"; Cache::archives "$apt/archives";
    Etc::sourcelist "/dev/null"; Etc::sourceparts "$apt/sources"; Etc::preferencesparts "/dev/null";
};
CONF
}

own_apt() { # COMMAND...
    apt-get -c "$dir/apt/apt.conf" -qq "$@"
}
