# Reads settings.md, the first input file, from its first section on. Another script in this folder prints the result.
# Block number i has a kind[i] and a text[i] without markup:
#
#   heading      the title of a section
#   paragraph    text that belongs to no setting
#   example      a line of an example
#   setting      the name of a setting; values[i] describes what it accepts
#   description  a paragraph about the preceding setting
#
# These scripts use only POSIX awk.

# Links to other pages become doc/PAGE.md, which "make install" replaces by the installed path.
function replace_links(line,    result, parts) {
    result = ""
    while (match(line, /\[[^][]+\]\([^)]+\)/)) {
        result = result substr(line, 1, RSTART - 1)
        split(substr(line, RSTART + 1, RLENGTH - 2), parts, /\]\(/)
        line = substr(line, RSTART + RLENGTH)
        sub(/#.*/, "", parts[2])
        if (parts[2] == "")
            result = result parts[1]
        else if (parts[2] == parts[1])
            result = result "doc/" parts[2]
        else
            result = result parts[1] " (see doc/" parts[2] ")"
    }
    return result line
}

function remove_markup(line,    result) {
    line = replace_links(line)
    result = ""
    while (match(line, /\\.|`/)) {
        result = result substr(line, 1, RSTART - 1) substr(line, RSTART + 1, RLENGTH - 1)
        line = substr(line, RSTART + RLENGTH)
    }
    return result line
}

function add_block(its_kind, its_text) {
    kind[++blocks] = its_kind
    text[blocks] = its_text
}

FNR == NR {
    if (/^## /) {
        add_block("heading", substr($0, 4))
    } else if (blocks == 0 || $0 == "") {
        is_in_paragraph = 0
    } else if (match($0, /^- `[^`]+`: /)) {
        name_end = RLENGTH
        add_block("setting", substr($0, 4, name_end - 6))
        values[blocks] = remove_markup(substr($0, name_end + 1))
    } else if (/^    /) {
        add_block("example", substr($0, 5))
    } else if (/^  /) {
        add_block("description", remove_markup(substr($0, 3)))
    } else if (is_in_paragraph) {
        text[blocks] = text[blocks] " " remove_markup($0)
    } else {
        add_block("paragraph", remove_markup($0))
        is_in_paragraph = 1
    }
    next
}
