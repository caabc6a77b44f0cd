#!/bin/sh
# plant.sh FILE OUT SCRIPT...: write FILE to OUT with each sed script applied. Fails if one of them
# changes nothing: then the code was rewritten and the mistake has to be planted again.
set -eu
file=$1 out=$2
shift 2
mkdir -p "$(dirname "$out")"
cp "$file" "$out.tmp"
for script in "$@"; do
    sed -e "$script" "$out.tmp" >"$out.next"
    if cmp -s "$out.tmp" "$out.next"; then
        echo "plant.sh: '$script' changes nothing in $file" >&2
        exit 1
    fi
    mv "$out.next" "$out.tmp"
done
mv "$out.tmp" "$out"
