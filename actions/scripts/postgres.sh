# Examines and prepares PostgreSQL servers for "ephorctl setup"; see dialogue.sh. ephorctl sends one of these lines:
#   survey                          changes nothing. Each running server is an item in JSON
#   log_in PORT HOST...             tries the logins of "rejoin", and changes nothing
#   admit PORT PASSWORD HOST...     creates a login for these members, and lets "rejoin" use it
#   position PORT                   writes the settings of the script if it needs any. The item is the position
#   enroll PORT                     a primary will boot as a standby
#   verify PORT SYNCHRONOUS         the findings are notes
script=/usr/local/sbin/ephor-postgres
settings=/etc/default/ephor-postgres
login=ephor_rejoin

# ---------------------------------------------------------------- servers

list_processes() { grep -slxE "$1" /proc/[0-9]*/comm | cut -d/ -f3; } # NAMES

# Only the first process of a server is named in the lock file. In a container it has another number there.
read_server() { # PID -> $data $port $socket $bindir $owner $home
    lock=/proc/$1/cwd/postmaster.pid
    [ -f "$lock" ] && { read -r pid && read -r data && read -r _ && read -r port && read -r socket; } <"$lock" &&
        [ "$pid" = "$1" ] && bindir=$(readlink "/proc/$1/exe") || return 1
    case $port in '' | *[!0-9]*) return 1 ;; esac
    # Anybody can start such a process, so its programs only ever run as its real user.
    entry=$(getent passwd "$(awk '/^Uid:/ { print $2 }' "/proc/$1/status")") || return 1
    bindir=${bindir%/*} owner=${entry%%:*} home=$(echo "$entry" | cut -d: -f6)
    [ "$owner" != root ]
}

find_server() { # PORT
    for process in $(list_processes 'postgres|postmaster'); do
        ! read_server "$process" || [ "$port" != "$1" ] || return 0
    done
    fail "PostgreSQL no longer runs on port $1"
}

as_owner() { HOME=$home setpriv --reuid "$owner" --regid "$(id -g "$owner")" --init-groups "$@"; }
ask_at() { # CONNINFO SQL
    as_owner timeout 10 "$bindir/psql" -XAtqw -d "dbname=postgres connect_timeout=3 $1" -c "$2" 2>&1
}
ask() { ask_at "host=$socket port=$port" "$1" </dev/null; }

setting() { # NAME DEFAULT
    # shellcheck disable=SC1090
    (eval "$1=\$2"; [ ! -e $settings ] || . $settings >/dev/null; eval "printf %s \"\$$1\"")
}
usual_data() { printf '%s\n' /var/lib/postgresql/*/main | tail -n 1; }

# ---------------------------------------------------------------- survey

survey_query="
    WITH standbys AS (
        SELECT * FROM pg_stat_replication LEFT JOIN pg_replication_slots ON active_pid = pid
        WHERE state IN ('streaming', 'catchup') AND slot_type IS DISTINCT FROM 'logical' AND replay_lsn IS NOT NULL)
    SELECT json_build_object(
        'port', current_setting('port')::int,
        'system', (SELECT system_identifier::text FROM pg_control_system()),
        'is_primary', NOT pg_is_in_recovery(),
        'is_streaming', EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'),
        'listen', left(replace(current_setting('listen_addresses'), ',', ' '), 500),
        'synchronous', CASE WHEN list = '' THEN 0
            ELSE coalesce(substring(list FROM '(?i)^\s*(?:any|first)?\s*(\d+)\s*\(')::int, 1) END,
        'listed', cardinality(string_to_array(list, ',')),
        'standbys', (SELECT count(*) FROM standbys),
        'confirming', (SELECT count(*) FROM standbys WHERE sync_state <> 'async'),
        'standby_list', (SELECT left(string_agg(concat_ws(' at ', application_name, host(client_addr)), ', '
            ORDER BY client_addr), 200) FROM standbys),
        'unused_slot', (SELECT min(slot_name::text) FROM pg_replication_slots
            WHERE slot_type = 'physical' AND NOT active))
    FROM current_setting('synchronous_standby_names') AS list"

# Two programs that promote servers make two primaries. One that is only stopped may start at the next boot.
is_unmanaged() { # -> $why not
    why="Patroni manages it: follow its primary instead (see databases.md), or disable Patroni and delete"
    why="$why $data/patroni.dynamic.json"
    [ ! -e "$data/patroni.dynamic.json" ] && [ -z "$(list_processes patroni)" ] || return 1
    for manager in repmgrd pg_autoctl stolon-keeper; do
        why="$manager manages it: stop and disable that on all members"
        [ -z "$(list_processes $manager)" ] || return 1
    done
    why="Pacemaker manages it: see from-pacemaker.md"
    [ -z "$(list_processes pacemakerd)" ] || ! grep -qs 'type="pgsql' /var/lib/pacemaker/cib/cib.xml
}

is_usable() { # -> $answer, or $why not
    why="its paths have unusual characters: install the script yourself, see databases.md"
    case $data$socket$bindir$owner in *[!A-Za-z0-9/._@+-]*) return 1 ;; esac
    version=$(cat "$data/PG_VERSION")
    why="it has version $version: upgrade it to 13 or later"
    [ "${version%%.*}" -ge 13 ] && is_unmanaged || return 1
    answer=$(ask 'SHOW config_file') || {
        why="$owner cannot query it as a superuser through its socket: $answer"
        return 1
    }
    why="the script cannot start it with $answer: define start_server and stop_server in $settings"
    case $answer in
    "$data/postgresql.conf" | "/etc/postgresql/$version/"*) ;;
    *) grep -qs start_server $settings || return 1 ;;
    esac
    why="$settings describes another server: set data=$data port=$port there"
    [ ! -e $settings ] || [ "$(setting port 5432)" = "$port" ] || return 1
    answer=$(ask "$survey_query") || { why=$answer; return 1; }
}

survey() {
    for process in $(list_processes 'postgres|postmaster'); do
        read_server "$process" || continue
        is_usable || answer="{\"port\": $port, \"flaw\": \"$(say "$why" | tr '"\\' "'/" | tr -cd ' -~')\"}"
        say item "$answer"
    done
}

# ---------------------------------------------------------------- logins between the members

can_log_in() { # HOST -> $why not
    why=$(ask_at "host=$1 port=$port $upstream" 'SHOW is_superuser' </dev/null) || return 1
    [ "$why" != off ] || { why="that is no superuser"; return 1; }
    why=$(ask_at "host=$1 port=$port $upstream replication=true" IDENTIFY_SYSTEM </dev/null)
}

log_in() { # HOST...
    upstream=$(setting upstream user=postgres)
    for host; do
        can_log_in "$host" || fail "$host: $(say "${why#*failed: }" | sed 's/ connection to server .*//')"
    done
}

# The first line that matches counts in both files, so the new ones come first. They replace earlier ones of the login.
prepend() { # FILE, with the lines of standard input
    as_owner sh -c 'umask 077; file=$(readlink -f "$1") && touch "$file" && cp -p "$file" "$file.ephor" &&
        { cat && sed "/[ :]$2[ :]/d" "$file"; } >"$file.ephor" && sync "$file.ephor" && mv "$file.ephor" "$file"' \
        sh "$1" $login 2>&1
}

has_role() { [ "$(ask "SELECT count(*) FROM pg_roles WHERE rolname = '$login'")" = 1 ]; }

# \password sends only a hash, so the password is in no log.
create_role() { # PASSWORD
    has_role || why=$(ask "CREATE ROLE $login LOGIN SUPERUSER REPLICATION") || fail "$why"
    why=$(printf '%s\n' "$1" "$1" |
        ask_at "host=$socket port=$port options=-cpassword_encryption=scram-sha-256" "\\password $login") || fail "$why"
    say note "created the superuser $login"
}

admit() { # PASSWORD HOST...
    password=$1 rules='' type=host
    shift
    [ "$(ask 'SHOW ssl')" != on ] || type=hostssl
    for host; do
        addresses=$(getent ahosts "$host" | awk '$2 == "STREAM" { print $1 ($1 ~ /:/ ? "/128" : "/32") }')
        [ -n "$addresses" ] || fail "it cannot resolve $host"
        for address in $addresses; do
            rules="$rules$type postgres,replication $login $address scram-sha-256\n"
        done
    done
    # Neither this role nor this database exists. The checks leave when asked for a password, and the log stays clean.
    rules="${rules}host ephor_check ephor_check all scram-sha-256 # added with $login for the checks\n"
    [ "$(ask 'SELECT pg_is_in_recovery()')" = t ] || create_role "$password"
    hba=$(ask 'SHOW hba_file') || fail "$hba"
    why=$(printf %b "$rules" | prepend "$hba") &&
        why=$(printf '%s\n' "*:$port:*:$login:$password" | prepend "$home/.pgpass") &&
        why=$(ask 'SELECT pg_reload_conf()') || fail "$why"
    write_settings
    # The last value of a keyword counts, so options such as sslmode stay.
    case $(setting upstream '') in
    *user=$login) ;;
    '') add_settings "upstream=user=$login" ;;
    *) add_settings "upstream=\"\$upstream user=$login\"" ;;
    esac
    say note "added $login to $hba, $home/.pgpass and $settings"
    for _ in 1 2 3 4 5; do has_role && break; sleep 1; done # A standby has to replay it.
}

# ---------------------------------------------------------------- the script

add_settings() { # TEXT
    why=$({ mkdir -p "${settings%/*}" && printf '\n%s\n' "$1" >>$settings && sync $settings; } 2>&1) || fail "$why"
}

print_settings() {
    [ "$data" = "$(usual_data)" ] || echo "data=$data"
    [ "$bindir" = "/usr/lib/postgresql/$(cat "$data/PG_VERSION")/bin" ] || echo "bindir=$bindir"
    [ "$owner" = postgres ] || echo "owner=$owner"
    [ "${socket#/var}" = /run/postgresql ] || echo "socket=$socket"
    [ "$port" = 5432 ] || echo "port=$port"
    unit=$(grep -s -o -m 1 '[A-Za-z0-9@._-]*\.service$' "/proc/$pid/cgroup")
    if [ -e "$data/postgresql.conf" ] && [ "$(systemctl show -p MainPID -- "$unit" 2>&1)" = "MainPID=$pid" ]; then
        echo "start_server() { systemctl start $unit; }"
        echo "stop_server() { timeout \"\$patience\" systemctl stop $unit; }"
    fi
}

write_settings() {
    [ ! -e $settings ] && text=$(print_settings) && [ -n "$text" ] || return 0
    add_settings "$text"
    say note "wrote $settings"
}

position() {
    grep -q '^# Revision ' $script || fail "$script is another program: rename it"
    write_settings
    said=$($script position 2>&1 </dev/null) || fail "$said"
    say item "$(printf '%s\n' "$said" | head -n 1)"
}

enroll() {
    said=$($script enroll 2>&1 </dev/null) || fail "$said"
    [ "$(ask 'SELECT pg_is_in_recovery()')" = t ] ||
        say note "after a restart it takes no writes until Ephor promotes it; to undo that: ${script##*/} unenroll"
}

verify() { # SYNCHRONOUS
    case $(ask 'SHOW primary_conninfo')/$(setting upstream '') in
    *sslmode=*sslmode=*) ;;
    *sslmode=verify*/* | *sslmode=require*/*)
        say note "a former primary would rejoin without the sslmode of primary_conninfo: add it to upstream in $settings" ;;
    esac
    case $1/$(ask 'SELECT pg_is_in_recovery()')/$(ask 'SHOW synchronous_standby_names') in
    [1-9]*/f/*'*'*)
        say note "with * in synchronous_standby_names, no failover is safe while another standby or a base backup" \
            "is connected: list the members by name, see database-scripts.md" ;;
    esac
    said=$($script verify "$1" 2>&1 </dev/null) && finish "verify finds nothing wrong"
    printf '%s\n' "$said" | sed 's/^/note verify: /'
}

need_root
read -r verb number words || exit 1
[ "$verb" = survey ] || find_server "$number"
# shellcheck disable=SC2086 # These are numbers and hosts.
case $verb in survey | log_in | admit | position | enroll | verify) "$verb" $words ;; *) exit 1 ;; esac
finish
