#!/bin/bash
# Checks JavaScript files with ESLint, and the types of their JSDoc comments with TypeScript. Prints what it finds.
#
#   javascript.sh SOURCE-DIR BUILD-DIR
set -uo pipefail
src=$(cd "$1" && pwd)
cd "$2" || exit 1
if ! "$src/tests/browser/modules.sh"; then
    echo "tests/lint/javascript.sh:1: tool: npm could not install ESLint and TypeScript, which need Node.js 26: see npm-modules/npm.out"
    exit 1
fi

# Both tools search for packages above the files, so they work on a copy.
copy=$PWD/npm-modules/lint
tools=$PWD/npm-modules/node_modules/.bin
rm -rf "$copy" && mkdir "$copy" && cd "$src" || exit 1
find orchestrator tests -name '*.js' -exec cp --parents -t "$copy" {} +
cd "$copy" || exit 1
checked() { find "$1" -name '*.js' | sort | grep -vxF -f "$src/tests/lint/unannotated.txt"; }
mapfile -t in_browser < <(checked orchestrator)
mapfile -t in_node < <(checked tests)

check_types() { # OPTION... FILE...; the exempt files that these import are not reported
    "$tools/tsc" --noEmit --allowJs --checkJs --strict --noImplicitReturns --skipLibCheck --pretty false \
        --module nodenext --moduleDetection force "$@" |
        grep -v '^ ' | grep -vF -f "$src/tests/lint/unannotated.txt"
}

found=$(
    "$tools/eslint" --config tests/lint/eslint.config.js "${in_browser[@]}" "${in_node[@]}" 2>&1
    [ ${#in_browser[@]} = 0 ] || check_types --target es2022 --typeRoots /nonexistent "${in_browser[@]}"
    check_types --target esnext --types node "${in_node[@]}"
)
[ -z "$found" ] || { printf '%s\n' "${found//$copy\//}"; exit 1; }
