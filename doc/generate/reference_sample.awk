# Prints the settings of read_settings.awk as a configuration file in which everything is a comment.

function indentation() {
    return substr("                ", 1, 2 * depth)
}

function print_comment(line,    words, count, i, row) {
    gsub(/doc\//, "", line)
    count = split(line, words, " ")
    row = indentation() "##"
    for (i = 1; i <= count; i++) {
        if (i > 1 && length(row " " words[i]) > 110) {
            print row
            row = indentation() "##"
        }
        row = row " " words[i]
    }
    print row
}

# Closes the open groups that do not contain the setting with this path.
function close_groups(path,    end) {
    while (depth > 0 && index(path, prefixes[depth]) != 1) {
        end = closers[depth--]
        print indentation() "# " end
    }
}

function open_group(line, prefix, closer) {
    print line
    prefixes[++depth] = prefix
    closers[depth] = closer
}

function print_assignment(path, accepted,    line) {
    line = indentation() "# " substr(path, length(prefixes[depth]) + 1)
    if (match(accepted, /; with the settings of [^ ;]+/))
        print line " : { <as in " substr(accepted, RSTART + 23, RLENGTH - 23) "> };"
    else if (accepted ~ /^a group [{] [}] of named groups/)
        open_group(line " : { <name> : {", path ".*.", "}; };")
    else if (accepted ~ /^a list /)
        open_group(line " = ( {", path "[].", "} );")
    else if (accepted ~ /^(a group [{] [}](;|$)|a command )/)
        open_group(line " : {", path ".", "};")
    else if (match(accepted, /; default [^;]+/))
        print line " = " substr(accepted, RSTART + 10, RLENGTH - 10) ";"
    else
        print line " = <value>;"
}

END {
    depth = 0
    print "## Every setting, with its default where it has one. See also examples.conf and ephor.conf(5)."
    print "## Names that end in .md are pages of Ephor's documentation."
    for (setting = 1; setting <= blocks; setting++) {
        if (kind[setting] != "setting")
            continue
        close_groups(text[setting])
        if (depth == 0)
            print ""
        for (block = setting + 1; kind[block] == "description"; block++)
            print_comment(text[block])
        print_comment("Value: " values[setting] ".")
        print_assignment(text[setting], values[setting])
    }
    close_groups("")
}
