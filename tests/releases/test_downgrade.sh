#!/bin/sh
# The Debian package refuses exactly the versions that may be unable to read its log.
set -u
top=$(cd "${srcdir:-.}" && pwd)
# shellcheck source=tests/harness/harness.sh
. "$top/tests/harness/harness.sh"
have dpkg dpkg || end_test
mkdir -p "$work/var/lib/ephor"
: >"$work/var/lib/ephor/log.db"
this=$(sed -n '1s/^ephor (\(.*\)) .*/\1/p' "$top/debian/changelog")

while read -r from to expected override; do
    found=refused
    sed "s/#ENV.DEB_VERSION#/$from/" "$top/debian/ephor.prerm" |
        DPKG_ROOT=$work EPHOR_DOWNGRADE=$override sh -s upgrade "$to" 2>/dev/null && found=allowed
    check "the step from $from to $to is $found" test "$found" = "$expected"
done <<ROWS
$this 0.2.0 refused
$this 0.2.0 allowed yes
$this $this allowed
0.2.0 $this allowed
0.4.0~dev10 0.4.0~dev9 refused
0.4.0~dev9 0.4.0~dev10 allowed
0.4.0~dev1 0.4.0 allowed
0.4.0 0.4.0~dev1 refused
0.4.0 0.4.1~dev1 allowed
0.4.1 0.4.0 allowed
0.10.0 0.9.3 refused
ROWS
end_test
