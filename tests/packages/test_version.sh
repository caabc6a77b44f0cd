#!/bin/sh
# configure.ac has the version number. Whatever repeats it agrees, and the commit is known in a clone and in
# each kind of archive.
set -u
top=$(cd "${srcdir:-.}" && pwd)
# shellcheck source=tests/harness/harness.sh
. "$top/tests/harness/harness.sh"

expect() { # WHAT EXPECTED FOUND
    check "$1: expected '$2', found '$3'" test "$2" = "$3"
}

version=$(sed -n 's/^AC_INIT(\[ephor\], \[\([^]]*\)\].*/\1/p' "$top/configure.ac")
expect debian/changelog "$version" "$(sed -n '1s/^ephor (\(.*\)) .*/\1/p' "$top/debian/changelog")"
expect packaging/ephor.spec "$version" "$(sed -n 's/^Version: *//p' "$top/packaging/ephor.spec")"
expect "ephord --version" "ephord (ephor) $version (commit $("$top/packaging/commit.sh" id))" \
    "$(./ephord --version | head -n 1)"

if have git git; then
    cd "$work" || exit
    export GIT_CONFIG_GLOBAL=/dev/null GIT_COMMITTER_DATE='@1700000000 +0000'
    mkdir -p clone/packaging archive
    cp "$top/packaging/commit.sh" clone/packaging/
    cp "$top/.gitattributes" clone/
    # shellcheck disable=SC2016 # git expands it
    echo '$Format:%H %ct$' >clone/packaging/commit
    expect "a copy without git" unknown "$(clone/packaging/commit.sh id)"
    git -C clone init -q && git -C clone add . && git -C clone -c user.name=test -c user.email=test commit -qm test
    id=$(git -C clone rev-parse HEAD | cut -c 1-12)
    expect "a clone" "$id 1700000000" "$(clone/packaging/commit.sh stamp)"
    git -C clone archive HEAD | tar -x -C archive
    expect "git archive" "$id 1700000000" "$(archive/packaging/commit.sh stamp)"
    rm clone/.gitattributes
    expect "a changed clone" "$id-modified" "$(clone/packaging/commit.sh id)"
    clone/packaging/commit.sh stamp >archive/packaging/commit
    expect "its archive" "$id-modified" "$(archive/packaging/commit.sh id)"
fi
end_test
