#include "orchestrator/ctl/setup/node_edit.h"

#include "orchestrator/config/syntax/token.h"

#include <string.h>

struct span { /* bytes of the text; begin NULL: there are none */
    const char *begin, *end;
};

static bool is_mark(const struct conf_token *token, const char *marks)
{
    return token->kind == CONF_TOKEN_MARK && strchr(marks, token->text[0]) != NULL;
}

/* The value of a setting directly within a group: a group with its braces, or adjacent strings. */
static struct span find_value(struct span group, const char *name)
{
    struct span value = {NULL, NULL};
    struct conf_tokens tokens;
    bool is_named = false;
    int depth = 0;
    conf_tokens_init(&tokens, group.begin, (size_t)(group.end - group.begin));
    for (struct conf_token t; (t = conf_tokens_next(&tokens)).kind != CONF_TOKEN_END;) {
        if (value.begin != NULL && depth == 0 && t.kind != CONF_TOKEN_STRING)
            break;
        if (is_named && value.begin == NULL && !is_mark(&t, "=:"))
            value.begin = t.text;
        is_named |= depth == 0 && t.kind == CONF_TOKEN_WORD && t.size == strlen(name) &&
                    memcmp(t.text, name, t.size) == 0;
        depth += is_mark(&t, "{[(") - is_mark(&t, "}])");
        value.end = t.text + t.size;
    }
    return value;
}

/* What is between the braces of a group. */
static struct span find_group(struct span outer, const char *name)
{
    struct span group = find_value(outer, name);
    if (group.begin == NULL || group.begin[0] != '{' || group.end[-1] != '}')
        return (struct span){NULL, NULL};
    return (struct span){group.begin + 1, group.end - 1};
}

void node_edit_write(struct buf *out, const struct login *node, const struct usual_login *usual,
                     const char *newline)
{
    buf_format(out, "  %s : { address = \"%s\";", node->node, node->host);
    bool has_user = strcmp(node->user, usual->user) != 0, has_port = node->port != usual->port;
    bool has_sudo = node->uses_sudo != usual->uses_sudo;
    if (has_user || has_sudo || has_port) {
        buf_text(out, " ssh : {");
        if (has_user)
            buf_format(out, " user = \"%s\";", node->user);
        if (has_sudo)
            buf_format(out, " sudo = %s;", node->uses_sudo ? "true" : "false");
        if (has_port)
            buf_format(out, " port = %u;", node->port);
        buf_text(out, " };");
    }
    buf_format(out, "%s  %*s     host_key = \"%s\"; };%s", newline, (int)strlen(node->node), "",
               node->host_key, newline);
}

/* Where a line can be added at the end of a group; *is_inline: a new line has to be begun there. */
static const char *find_end(struct span group, bool *is_inline)
{
    const char *at = group.end;
    while (at > group.begin && (at[-1] == ' ' || at[-1] == '\t'))
        at--;
    *is_inline = at > group.begin ? at[-1] != '\n' : true;
    return at;
}

bool node_edit(const struct buf *text, const struct login *node, const struct usual_login *usual,
               struct buf *out)
{
    const struct span all = {buf_string(text), buf_string(text) + text->size};
    const char *newline = strstr(all.begin, "\r\n") != NULL ? "\r\n" : "\n";
    if (strlen(all.begin) != text->size) /* UTF-16 */
        return false;
    struct span nodes = find_group(all, "nodes");
    struct span entry = nodes.begin == NULL ? nodes : find_group(nodes, node->node);
    struct span cut = entry.begin == NULL ? entry : find_value(entry, "host_key");
    bool has_key = cut.begin != NULL, is_inline = false;
    if (!has_key)
        cut.begin = cut.end = entry.begin != NULL   ? entry.begin
                              : nodes.begin != NULL ? find_end(nodes, &is_inline)
                                                    : all.end;
    buf_append(out, all.begin, (size_t)(cut.begin - all.begin));
    if (entry.begin != NULL) {
        buf_format(out, has_key ? "\"%s\"" : " host_key = \"%s\";", node->host_key);
    } else if (nodes.begin != NULL) {
        buf_text(out, is_inline ? newline : "");
        node_edit_write(out, node, usual, newline);
    } else {
        buf_format(out, "%snodes : {%s", newline, newline);
        node_edit_write(out, node, usual, newline);
        buf_format(out, "};%s", newline);
    }
    buf_append(out, cut.end, (size_t)(all.end - cut.end));
    return !out->failed;
}

bool group_edit(const struct buf *text, const char *group, const char *name, const char *value,
                struct buf *out)
{
    const struct span all = {buf_string(text), buf_string(text) + text->size};
    const char *newline = strstr(all.begin, "\r\n") != NULL ? "\r\n" : "\n";
    if (strlen(all.begin) != text->size) /* UTF-16 */
        return false;
    struct span inside = find_group(all, group);
    struct span cut = inside.begin == NULL ? inside : find_value(inside, name);
    bool is_set = cut.begin != NULL, is_inline = false;
    if (!is_set)
        cut.begin = cut.end = inside.begin != NULL ? find_end(inside, &is_inline) : all.end;
    buf_append(out, all.begin, (size_t)(cut.begin - all.begin));
    if (is_set)
        buf_text(out, value);
    else if (inside.begin != NULL)
        buf_format(out, "%s  %s = %s;%s", is_inline ? newline : "", name, value, newline);
    else
        buf_format(out, "%s%s : {%s  %s = %s;%s};%s", newline, group, newline, name, value, newline,
                   newline);
    buf_append(out, cut.end, (size_t)(all.end - cut.end));
    return !out->failed;
}
