#!/bin/bash
# The house rules that a machine can check. Prints FILE:LINE: RULE: what, and fails if there is any.
#
#   lint.sh SOURCE-DIR BUILD-DIR [PART]... [-- C-FILE...]
#   lint.sh --list                          prints the parts, the quickest first
#
# If C files are named, the slow parts "cppcheck" and "tidy" analyse only those.
# The part "planted" plants one violation of each own rule in a copy and expects it to be found.
# shellcheck disable=SC2046 # no file of ours has a blank in its name
set -uo pipefail
export LC_ALL=C
parts=(format rules documents objects bugs python shell planted javascript cppcheck tidy)
if [ "${1:-}" = --list ]; then echo "${parts[@]}"; exit; fi
arguments=" ${*:3}" analysed=()
[[ $arguments != *' -- '* ]] || read -ra analysed <<<"${arguments#* -- }"
read -ra named <<<"${arguments%% -- *}"
[ ${#named[@]} = 0 ] || parts=("${named[@]}")
src=$(cd "$1" && pwd)
build=$(cd "$2" && pwd)
here=$(cd "$(dirname "$0")" && pwd)
found=0

tell() { printf '%s\n' "$1"; found=$((found + 1)); }
tell_all() { local line; while IFS= read -r line; do [ -z "$line" ] || tell "$line"; done; }
sources() { (cd "$1" && find orchestrator checks actions etc tests -name '*.[ch]' | sort); }
only_analysed() { if [ ${#analysed[@]} = 0 ]; then cat; else grep -xFf <(printf '%s\n' "${analysed[@]}"); fi; }
tidied() { sources "$1" | grep '\.c$' | grep -vxFf "$here/untidy.txt"; }
objects_in() { # FOLDER...: of the product, below orchestrator/
    find "${@/#/$build/orchestrator/}" -name '*.o' ! -name 'libexplorer*' ! -name '*planted*' ! -name 'test_*' \
        ! -name 'libwhole*' ! -name '*counted*-*'
}
scripts() { # DIR: shell scripts, by their name or their first line
    (cd "$1" && find quickstart autogen.sh .ci actions checks debian/ephor.* doc etc orchestrator packaging po tests \
        -type f ! -path 'tests/fuzz/seeds/*' -exec awk '
            FILENAME ~ /\.(ba)?sh$/ || /^#!.*[\/ ](ba)?sh( |$)/ { print FILENAME } { nextfile }' {} + | sort)
}

# ---- the floors: which folders a file may include from
layering() { # DIR
    (cd "$1" && grep -nE '^#include "[^"]*/' $(sources "$1") | grep -v '^tests/') | awk -F: '
        function process_of(path) { split(path, folder, "/"); return folder[2] }
        function floor_of(path) {
            if (path ~ "^orchestrator/base/") return 0
            if (path ~ "^orchestrator/(core|raft|paxos)/") return 1
            if (path ~ "^orchestrator/(diagnosis|simulation|proto|machine|sys)/") return 2
            if (path ~ "^(checks|actions|orchestrator/consensus|orchestrator/config|orchestrator/discovery)/") return 3
            if (path ~ "^orchestrator/(supervisor|checker|quorum|actor|status)/") return 4
            return path ~ "^orchestrator/" ? 5 : 9
        }
        {
            split($3, part, "\"")
            mine = floor_of($1); theirs = floor_of(part[2])
            if (mine < theirs)
                printf "%s:%s: layering: floor %d includes \047%s\047 of floor %d\n", $1, $2, mine, part[2], theirs
            else if (mine == 4 && theirs == 4 && process_of($1) != process_of(part[2]))
                printf "%s:%s: layering: one process includes \047%s\047 of another\n", $1, $2, part[2]
        }'
}
past() { # DIR: The old life cycle has one header, and only the core may include it.
    (cd "$1" && grep -nE '#include "([^"]*/)?past/' $(sources "$1" | grep -vE '^(tests|orchestrator/core/past)/')) |
        grep -vE '^orchestrator/core/[^:]+:[0-9]+:#include "orchestrator/core/past/past.h"' |
        sed -E 's/^([^:]+:[0-9]+):.*/\1: past: only the core includes core\/past\/, and only past.h; see core\/questions.h/'
}
# The planner may change freely because no entry of the log depends on it. step.c calls it only for forecasts and tests,
# and consequences.c for the wording of the journal.
planner() { # DIR
    (cd "$1" && grep -nE '#include "orchestrator/core/plan/' $(sources "$1" | grep -E '^orchestrator/')) |
        grep -vE '^orchestrator/(core/(plan/|questions\.c|step\.c)|machine/(plan_facts|consequences)\.[ch])' |
        sed -E 's/^([^:]+:[0-9]+):.*/\1: planner: the state machine must not depend on core\/plan\/; see core\/questions.h/'
    (cd "$1" && grep -nE '\<RULES_[A-Z]|(->|\.)rules\>|core/past/' orchestrator/core/plan/*.[ch]) |
        sed -E 's/^([^:]+:[0-9]+):.*/\1: planner: it has no versions; replace the old behaviour/'
}
words_of() { # DIR LIST: Prints the names in a list of core/words.h, as alternatives of a pattern.
    sed -n "/^#define $2(/,/[^\\]\$/ s/^ *X(\([A-Z_]*\),.*/\1/p" "$1/orchestrator/core/words.h" | paste -sd'|'
}
# The life cycle keeps its fields to itself and the ledger. Many other structures have a phase, a step or a cause, so a
# field counts only in a file that knows services or members, and behind their usual names.
ledger() { # DIR
    local living holder words fields
    living=$(sources "$1" | grep -E '^orchestrator/' | grep -vE '^orchestrator/core/(past/|ledger/|words\.[ch]|objects\.h)')
    living=$(cd "$1" && grep -lE 'struct (service|member) |core_(service|member)\(' $living)
    holder='(\<(s|m|h|service|member|head|user)|(core_service|core_member|service_of)\(([^()]|\([^()]*\))*\))(->|\.)'
    words="\<(PHASE_($(words_of "$1" PHASE_LIST))|STEP_($(words_of "$1" STEP_LIST))|(phase|step)_(name|help))\>"
    fields="$holder(phase|step|cause)\>|\<is_stop_failed\>|\<cause *[!=]= *RULE_"
    # Snapshots and new policies copy these fields. The ends of a move are still open to the other rules of the core.
    (cd "$1" && {
        grep -HnE "$words|$fields" $living |
            grep -vE '^orchestrator/core/state/(snapshot\.c:[0-9]+: +visit_\w+\(v, &|adopt\.c:[0-9]+: +to->is_stop_failed = )'
        grep -HnE "$holder(from|target)\>" $(grep -v '^orchestrator/core/' <<<"$living")
    }) | sed -E 's/^([^:]+:[0-9]+): *(.*)/\1: ledger: ask core\/ledger\/ledger.h instead: \2/'
}
libraries() { # DIR: who may know which library; shared objects have their own
    (cd "$1" && grep -nE '#include <(uv|libssh2|curl/curl|microhttpd|gnutls/[a-z]+|openssl/[a-z]+|cap-ng)\.h>' $(sources "$1") |
        grep -vE '^(orchestrator/sys/|checks/modules/|tests/)') | sed -E 's/^([^:]+:[0-9]+):.*<(.*)>.*/\1: library: only orchestrator\/sys\/ includes \2/'
}
banned() { # DIR
    (cd "$1" && grep -nE '(^|[^A-Za-z0-9_>.])(strcpy|strcat|sprintf|strncpy|strtok|atoi|sscanf|gets|system|popen|alloca|rand|localtime|gmtime|ctime) *\(' \
        $(sources "$1") | grep -vE '^[^:]+:[0-9]+: *(\*|/\*|//)') | sed -E 's/^([^:]+:[0-9]+):(.*)/\1: banned function:\2/'
}
clocks() { # DIR: only sys/now*.c and the log's prefix read a clock
    (cd "$1" && grep -nE 'clock_gettime|gettimeofday|[^_a-z]time *\(NULL' $(sources "$1") |
        grep -vE '^(orchestrator/sys/now(_processor)?.c|orchestrator/base/log.c|tests/|etc/)') | sed -E 's/^([^:]+:[0-9]+):(.*)/\1: clock:\2/'
}
lengths() { # DIR
    (cd "$1" && wc -l $(sources "$1")) | awk '$2 != "total" && $1 > ($2 ~ "^tests/" ? 900 : 600) {
        print $2 ":" $1 ": length: split it by topic" }'
}
subjects() { # DIR: a file is named after its subject.
    sources "$1" | grep -E '[/_](parts|private|internal|misc)\.[ch]$' |
        sed 's/$/:1: subject: name the file after its contents, or divide it by subject/'
}
globals() { # OBJECTS...: no mutable state at file scope, but for the log's sink and the secrets that no text may have
    objdump -t "$@" 2>/dev/null | awk '
        /file format/ { object = $1; sub(".*/", "", object) }
        / O \.(data|bss)[ \t]/ && $NF !~ /^(.*\.)?(sink|secrets|_)/ {
            print object ":1: mutable state at file scope: " $NF }'
}
# Each pure part calls itself, a few words of base/, and what only looks at memory: a
# list of what is allowed, so that nothing slips through (no I/O, no clock, no allocation, no
# locale of the C library).
purity() { # OBJECTS...
    local object symbol file line own
    own=$(nm --defined-only "$@" | awk '$2 ~ /[TRDB]/ { print $3 }' | sort -u)
    [ -n "$own" ] || echo "$1:1: purity: there is no such object"
    for object in "$@"; do
        file=$(basename "$object" .o).c
        file=$(dirname "${object#"$build"/}")/${file#lib*_a-}
        while read -r symbol; do
            line=$(grep -nw "$symbol" "$src/$file" 2>/dev/null | head -n 1 | cut -d: -f1)
            echo "$file:${line:-1}: purity: the core uses $symbol"
        done < <(nm -u "$object" | awk '{ print $2 }' | grep -vxF "$own" |
            grep -vxE '(__)?(bcmp|mem(set|cpy|move|cmp|chr)|str(n?len|n?cmp|r?chr|str|spn|cspn))(_chk)?|inet_(pton|ntop)' |
            grep -vxE '(__)?vs?nprintf(_chk)?|(__)?snprintf(_chk)?|__stack_chk_fail|contract_broken|_GLOBAL_OFFSET_TABLE_' |
            grep -vE '^(text_|ip_network_|nettle_(hmac_|memeql_)|__asan_|__ubsan_)')
    done
}

# Files of one folder form layers, too: none needs another one that needs it, directly or in a circle.
cycles() { # OBJECTS...
    nm -A "$@" | awk '
        {
            depth = split($1, part, "/"); name = part[depth]; sub("[.]o:.*", "", name); sub(".*-", "", name)
            file = part[depth - 1] "/" name
        }
        $(NF - 1) ~ /^[TRDB]$/ { owner[$NF] = file }
        $(NF - 1) == "U" { user[++count] = file; needed[count] = $NF }
        END {
            for (i = 1; i <= count; i++)
                if (needed[i] in owner && owner[needed[i]] != user[i])
                    print user[i], owner[needed[i]] }' |
        tsort 2>&1 >/dev/null | awk '/a loop/ { next } !seen[$2]++ { circle = circle " " $2 }
            END { if (circle != "") print "tests/lint/lint.sh:1: cycle: these files need each other:" circle }'
}

own_rules() { # DIR
    layering "$1"
    past "$1"
    planner "$1"
    ledger "$1"
    libraries "$1"
    banned "$1"
    clocks "$1"
    lengths "$1"
    subjects "$1"
    "$here/file_names.py" "$1"
}

expect() { # RULE OUTPUT
    if grep -q "$1" <<<"$2"; then # With pipefail, a writer whose reader has left early would fail.
        echo "planted violation found: $1"
    else
        echo "planted violation NOT found: $1"
        found=$((found + 1))
    fi
}

plant() { # RULE FILE TEXT: in the copy
    printf '%s\n' "$3" >>"$copy/$2"
    planted+=("^$2:[0-9]*: $1")
}

plant_object() { # RULE FUNCTION TEXT: compiled on its own
    local folder
    folder=$(mktemp -d)
    printf '%s\n' "$3" >"$folder/planted.c"
    ${CC:-cc} -c -O0 -w -o "$folder/planted.o" "$folder/planted.c"
    expect "$1" "$($2 "$folder/planted.o")"
    rm -rf "$folder"
}

lint_planted() {
    plant_object 'purity: the core uses malloc' purity \
        'void *malloc(unsigned long); void *f(void) { return malloc(1); }'
    plant_object 'purity: the core uses nanosleep' purity \
        'int nanosleep(void *, void *); int f(void) { return nanosleep(0, 0); }'
    plant_object 'mutable state' globals 'int planted = 1;'
    two=$(mktemp -d)
    echo 'void b(void); void a(void) { b(); }' | ${CC:-cc} -c -x c -o "$two/a.o" -
    echo 'void a(void); void b(void) { a(); }' | ${CC:-cc} -c -x c -o "$two/b.o" -
    expect 'cycle: these files need each other: .*/a .*/b' "$(cycles "$two/a.o" "$two/b.o")"
    rm -rf "$two"
    copy=$(mktemp -d)
    cp -r "$src/orchestrator" "$src/checks" "$src/actions" "$src/etc" "$src/tests" "$copy/"
    planted=()
    plant layering orchestrator/core/step.c '#include "orchestrator/sys/loop/loop.h"'
    plant layering orchestrator/actor/node.c '#include "orchestrator/status/view/view.h"'
    plant past orchestrator/core/rules/fit.c '#include "orchestrator/core/past/move.h"'
    plant past orchestrator/machine/replay.c '#include "orchestrator/core/past/past.h"'
    plant planner orchestrator/core/ledger/steps.c '#include "orchestrator/core/plan/order.h"'
    plant planner orchestrator/core/plan/holds.c 'bool b = core->rules >= RULES_PLANNER;'
    plant ledger orchestrator/core/rules/sites.c 'case PHASE_ACQUIRING_FIRST:'
    plant ledger orchestrator/core/rules/pause.c 'bool b = now >= STEP_DETACHING;'
    plant ledger orchestrator/core/rules/lapses.c 'bool b = cause != RULE_MOVE;'
    plant ledger orchestrator/core/state/snapshot.c 'if (s->phase)'
    plant ledger orchestrator/machine/roll_decide.c 'int i = table[core_member(core, f(i))->step];'
    plant ledger orchestrator/quorum/pair/repair_rule.c 'bool b = other->is_stop_failed;'
    plant ledger orchestrator/status/view/counts.c 'switch (s->cause) {'
    plant ledger orchestrator/simulation/simulation.c 'int i = s->from;'
    plant library checks/tcp.c '#include <uv.h>'
    plant 'banned function' orchestrator/base/text.c 'void f(char *d) { strcpy(d, "x"); }'
    plant clock orchestrator/quorum/quorum.c 'void f(void) { clock_gettime(0, 0); }'
    plant 'file name' orchestrator/base/buf.c '/* See core/gone.c. */'
    plant subject orchestrator/core/step_parts.h ''
    plant length orchestrator/core/words.c "$(yes '' | head -n 700; echo x)"
    told=$(own_rules "$copy")
    touch "$copy/tests/unit/planted.c"
    echo '#!/usr/bin/env bash' >"$copy/etc/planted"
    expect '^tests/unit/planted.c$' "$(tidied "$copy")"
    expect '^etc/planted$' "$(scripts "$copy" 2>/dev/null)"
    rm -rf "$copy"
    for rule in "${planted[@]}"; do expect "$rule" "$told"; done
}

has_tools() { # PROGRAM...
    local tool
    for tool; do
        command -v "$tool" >/dev/null || { tell "tests/lint/lint.sh:1: tool: $tool is missing"; return 1; }
    done
}

lint_rules() {
    tell_all < <(own_rules "$src")
}

lint_objects() {
    [ -n "$(ls "$build"/orchestrator/core/*.o 2>/dev/null)" ] ||
        tell "tests/lint/lint.sh:1: purity: nothing is built in $build"
    tell_all < <(purity $(objects_in core))
    tell_all < <(purity $(objects_in core diagnosis simulation))
    tell_all < <(purity "$build"/orchestrator/raft/*.o)
    tell_all < <(purity "$build"/orchestrator/paxos/*.o)
    tell_all < <(purity "$build"/actions/node/libholder_a-*.o)
    for folder in orchestrator/*/ checks actions; do
        tell_all < <(cycles $(objects_in "../$folder"))
    done
    tell_all < <(globals $(objects_in .) "$build"/actions/node/*.o)
}

# CI builds only some planted bugs. This shows at once that the code has changed under any of them.
lint_bugs() {
    local folder bug
    folder=$(mktemp -d)
    for bug in $(sed -n 's,^\([a-z][a-z0-9_/]*\) |.*,planted/\1.bug,p' tests/planted/bugs.txt); do
        tell_all < <(cd "$folder" && sh "$src/tests/planted/build.sh" "$src" "$bug" '' true 2>&1 |
            sed 's,^,tests/planted/bugs.txt:1: bug: ,')
    done
    rm -rf "$folder"
}

# The version that Debian 12 and 13 both have: each version formats in another way.
lint_format() {
    has_tools clang-format-19 || return
    tell_all < <(sources "$src" | xargs clang-format-19 --dry-run --ferror-limit=1 2>&1 | grep -E 'warning:|error:' | head -n 20)
}

lint_cppcheck() {
    has_tools cppcheck || return
    mapfile -t files < <(sources "$src" | grep -E '^(orchestrator|checks|actions/node)/.*\.c$' | only_analysed)
    [ ${#files[@]} -gt 0 ] || return 0
    tell_all < <(cppcheck --quiet --std=c11 --inline-suppr --enable=warning,portability \
        --suppress=missingIncludeSystem --suppress=unknownMacro --suppress=nullPointerOutOfMemory \
        --suppress=nullPointerArithmeticOutOfMemory --suppress=normalCheckLevelMaxBranches \
        -j "$(nproc)" -I "$src" --template='{file}:{line}: cppcheck: {id}: {message}' \
        "${files[@]}" 2>&1 | grep ': cppcheck: ')
}

lint_tidy() {
    has_tools clang-tidy-19 || return
    # One function at a time: a fifth of the time of "deep", which also follows calls.
    depth=(-Xclang -analyzer-config -Xclang "mode=${LINT_ANALYSIS:-shallow}")
    local -x GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=16777216 # Huge pages save it a tenth.
    # One set of flags for all files: the folders of the libraries, and any text for the macros that name paths.
    mapfile -t flags < <({
        grep -E '^[A-Z0-9_]+_CFLAGS = ' "$build/Makefile" | grep -oE -- '-I/[^ ]+' | sed 's/^-I/-isystem/'
        grep -oE -- "-D[A-Z_]+='\"" "$build/Makefile" | sed 's/=.*/="text"/'
    } | sort -u)
    tidy() { # [OPTION]: the files on the standard input
        xargs -P "$(nproc)" -I FILE clang-tidy-19 --quiet --config="$(cat "$here/clang-tidy.yml" && echo "${1:-}")" \
            FILE -- -std=c23 -D_GNU_SOURCE -I. -I"$build" "${flags[@]}" "${depth[@]}" 2>/dev/null |
            grep -E 'warning:|error:'
    }
    tell_all < <(tidied "$src" | only_analysed | grep -v '^tests/' | tidy)
    # Each assertion of libcheck expands to several statements and branches, which the reader of a test does not see.
    tell_all < <(tidied "$src" | only_analysed | grep '^tests/' |
        tidy '  - {key: readability-function-cognitive-complexity.IgnoreMacros, value: true}
  - {key: readability-function-size.StatementThreshold, value: 800}')
    tell_all < <(grep -v '^#' "$here/untidy.txt" | grep -vxFf <(sources "$src") |
        sed 's|.*|tests/lint/untidy.txt:1: list: & does not exist; remove its line|')
}

lint_shell() {
    has_tools shellcheck || return
    # The fragments that run on nodes have no first line, and must work in any shell.
    tell_all < <(shellcheck -s sh -S warning -f gcc actions/scripts/*.sh 2>&1)
    tell_all < <(scripts "$src" | grep -v '^actions/scripts/' | xargs shellcheck -S warning -f gcc 2>&1)
}

lint_python() {
    has_tools mypy flake8 || return
    mapfile -t linted < <(find checks etc orchestrator tests -name '*.py' | sort | grep -vxF -f "$here/unannotated.txt")
    mapfile -t -O ${#linted[@]} linted < <(grep -ls '^#!/usr/bin/python3' etc/providers/* etc/discovery/*)
    # Tests need no type annotations; those that have some are checked.
    mapfile -t annotated < <({ printf '%s\n' "${linted[@]}" | grep -v '^tests/'; grep -l ') -> ' "${linted[@]}"; } | sort -u)
    tell_all < <(mypy --strict --allow-untyped-calls --allow-untyped-decorators --follow-imports=silent --cache-dir=/dev/null \
        --scripts-are-modules "${annotated[@]}" 2>&1 | grep -v '^Success: ')
    tell_all < <(flake8 --max-line-length 120 "${linted[@]}")
    tell_all < <(grep '\.py$' "$here/unannotated.txt" | xargs flake8 --extend-ignore=E1,E3,E501,W5)
}

lint_javascript() {
    tell_all < <("$here/javascript.sh" "$src" "$build" 2>&1)
}

lint_documents() {
    has_tools mandoc xgettext || return
    tell_all < <(po/catalogue.sh check 2>&1)
    tell_all < <(mandoc -Tlint -W warning doc/*.[578] 2>&1)
    tell_all < <(awk -f doc/generate/read_settings.awk -f doc/generate/manual_page.awk doc/settings.md doc/ephor.conf.5 |
        mandoc -Tlint -W warning 2>&1 | sed 's/<stdin>/the generated ephor.conf.5/')
}

cd "$src" || exit 1
for part in "${parts[@]}"; do
    declare -F "lint_$part" >/dev/null || { echo "lint.sh: there is no part '$part'; see --list" >&2; exit 2; }
    "lint_$part"
done
[ $found = 0 ] && echo "lint: nothing found" || echo "lint: $found found"
[ $found = 0 ]
