# Installs or updates a script of etc/databases/; see dialogue.sh.
#   ephorctl: keep|force WORD     a word of a service's command, which is left alone unless it names such a script
#   node:     waiting postgres|mysql|redis

# Packages may change the first line, so these are the sums of "sed 1d FILE | cksum".
is_released() { # FILE
    sum=$(sed 1d "$1" | cksum)
    case ${sum%% *} in
    1938378032 | 1488037947 | 3888580712) ;; # 0.2.0
    2075387435 | 278621571 | 3536909559) ;; # 0.3.0
    4165773920 | 1270355230 | 351551241) ;; # 0.4.0
    *) return 1 ;;
    esac
}
revision_of() { sed -n '1,20s/^# Revision \([0-9]\{1,6\}\)\..*/\1/p' "$1" | grep -m 1 . || echo 0; }

read -r mode path || exit 1
case $path in /*) ;; *) path=$(command -v -- "$path") || finish ;; esac
if [ -f "$path" ]; then
    path=$(readlink -f "$path")
    case $(head -c 2000 "$path" | tr -d '\0') in
    *'# Commands for a replicated PostgreSQL'*) kind=postgres ;;
    *'# Commands for a replicated MariaDB'*) kind=mysql ;;
    *'# Commands for a replicated Redis'*) kind=redis ;;
    *) finish ;;
    esac
else
    case $path in *bin/ephor-postgres | *bin/ephor-mysql | *bin/ephor-redis) kind=${path##*-} ;; *) finish ;; esac
fi
case $path in /usr/lib/ephor/*) finish "$path is installed from its package; update it there" ;; esac
need_root
new=$path.$$
receive "$new" "$kind"
chmod 755 "$new"

if [ -f "$path" ]; then
    [ "$(sed 1d "$path")" != "$(sed 1d "$new")" ] || finish "$path is up to date"
    if ! is_released "$path"; then
        if [ "$mode" != force ]; then
            [ "$(revision_of "$path")" -lt "$(revision_of "$new")" ] ||
                finish "$path was edited or is newer, and stays as it is"
            fail "$path is outdated, but was edited: move your changes to /etc/default/ephor-$kind, and add --force"
        fi
        kept=$path.$(date +%Y%m%d%H%M%S)
        why=$(cp -p "$path" "$kept" 2>&1) || fail "$why"
        say note "your version is kept as $kept"
    fi
    chown "$(stat -c %u:%g "$path")" "$new" && chmod "$(stat -c %a "$path")" "$new"
fi
replace "$path"
finish "$path is installed"
