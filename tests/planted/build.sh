#!/bin/sh
# build.sh SOURCE-DIR planted/PROGRAM/NAME.bug LIBRARIES COMPILER ARGUMENT...: build a program with its row of bugs.txt.
# The files with the mistake precede the libraries, and so take the place of the correct objects.
set -euf
source=$1 program=$2 libraries=$3
shift 3
stem=${program%.bug}
name=${stem#planted/}
table=$source/tests/planted/bugs.txt

if [ "$(grep -c "^$name |" "$table")" != 1 ]; then
    echo "$table needs exactly one row for $name" >&2
    exit 1
fi
row=$(sed -n "/^#/d; \\,^$name |,,/^\$/ { /^[a-z]/ s/ *| */|/g; p; }" "$table")

mkdir -p "${stem%/*}"
{
    IFS='|' read -r _ invariants plan macros
    while read -r file script; do
        copy=$stem-${file##*/}
        case "$* " in
        *" $copy "*) ;;
        *)
            cat "$source/$file" >"$copy"
            set -- "$@" "$copy"
            ;;
        esac
        [ -z "$script" ] || sh "$source/tests/planted/plant.sh" "$copy" "$copy" "$script"
    done
} <<END
$row
END
for macro in $macros; do set -- "$@" "-D$macro"; done
[ -z "$plan" ] || set -- "$@" "-DPLANTED_PLAN=\"$plan\""
# shellcheck disable=SC2086 # several libraries
exec "$@" "-DPLANTED_EXPECTS=\"$invariants\"" $libraries -o "$program"
