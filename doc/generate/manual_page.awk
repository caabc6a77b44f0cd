# Prints the second input file, a manual page, with the blocks of read_settings.awk as its section SETTINGS.

# Versions of awk disagree about backslashes in the replacement of gsub, so this function does not use it.
function escape_roff(line,    result, found) {
    result = line ~ /^\./ ? "\\&" : ""
    while (match(line, /[\\"']/)) {
        found = substr(line, RSTART, 1)
        result = result substr(line, 1, RSTART - 1) (found == "\\" ? "\\e" : found == "'" ? "\\(aq" : "\\(dq")
        line = substr(line, RSTART + 1)
    }
    return result line
}

# In mdoc, each sentence begins on a new line.
function print_sentences(line,    end) {
    while ((end = index(line, ". ")) > 0) {
        print escape_roff(substr(line, 1, end))
        line = substr(line, end + 2)
    }
    print escape_roff(line)
}

function print_block(i) {
    if (kind[i] == "heading") {
        print ".Ss " text[i]
    } else if (kind[i] == "example") {
        print ".Bd -literal -offset indent\n" escape_roff(text[i]) "\n.Ed"
    } else if (kind[i] == "setting") {
        if (kind[i - 1] != "description")
            print ".Bl -tag -width Ds"
        print ".It Va " text[i]
        print_sentences("Value: " values[i] ".")
    } else {
        if (kind[i - 1] != "heading")
            print kind[i - 1] == "setting" ? ".br" : ".Pp"
        print_sentences(text[i])
        if (kind[i] == "description" && (i == blocks || kind[i + 1] == "heading"))
            print ".El"
    }
}

/^\.Sh / {
    is_replaced = $2 == "SETTINGS"
    print
    for (block = 1; is_replaced && block <= blocks; block++)
        print_block(block)
    next
}

!is_replaced
