/* A list that cannot match is an error. A single text gets a warning, because earlier versions
 * have accepted it, and an upgrade must not stop a controller. */
#include "orchestrator/config/rules/rules_match.h"

#include "checks/json_value.h"
#include "checks/match.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <string.h>

enum { STATUS_MIN = 100, STATUS_MAX = 599 };

static bool is_valid(const struct conf_value *value)
{
    if (value == NULL || value->is_bad)
        return false;
    for (const struct conf_value *term = value->first; term != NULL; term = term->next)
        if (term->is_bad)
            return false;
    return true;
}

static bool is_list(const struct conf_value *value)
{
    return is_valid(value) && conf_value_is_sequence(value);
}

static void check_statuses(struct conf_issues *issues, struct conf_value *value)
{
    if (!is_list(value))
        return;
    const char *wanted = conf_value_match(issues->arena, CONF_TYPE_STATUS, value);
    for (int status = STATUS_MIN; status <= STATUS_MAX; status++)
        if (match_accepts_status(wanted, status))
            return;
    conf_issue(issues, value, NULL, "accepts no status from %d to %d", STATUS_MIN, STATUS_MAX);
}

/* A negated pattern may be anchored, so it says nothing of a longer text around a literal. */
static bool excludes(const char *negated, const char *literal, match_literal_fn *compare,
                     struct arena *arena)
{
    struct match_term term = match_read_term(negated);
    struct match match = {.wanted = conf_arena_format(arena, MATCH_TERM "%s", negated),
                          .compare = compare};
    if (!term.is_negated || (term.is_pattern && compare == match_contains))
        return false;
    match_see(&match, literal, strlen(literal));
    return match.found != 0;
}

static void check_contradiction(struct conf_issues *issues, const struct conf_value *value,
                                match_literal_fn *compare)
{
    if (!is_list(value))
        return;
    CONF_EACH_TEXT(wanted, value)
    {
        struct match_term term = match_read_term(wanted->text);
        CONF_EACH_TEXT(other, value)
        {
            bool is_opposite = other->text[0] == '!' && strcmp(other->text + 1, wanted->text) == 0;
            if (!term.is_negated &&
                (is_opposite ||
                 (!term.is_pattern && excludes(other->text, term.text, compare, issues->arena))))
                conf_issue(issues, wanted, NULL, "'%.80s' can never match, because of '%.80s'",
                           wanted->text, other->text);
        }
    }
}

static void check_addresses(struct conf_issues *issues, struct conf_value *value, int family)
{
    char list[2 * MATCH_TERM_SIZE];
    uint8_t address[sizeof(struct in6_addr)];
    struct match_term term;
    const char *wanted =
        match_split(conf_value_match(issues->arena, CONF_TYPE_TEXT, value), list, sizeof(list));
    for (const char *at = wanted; match_next(wanted, &at, &term);) {
        const char *text = conf_arena_format(issues->arena, "%.*s", (int)term.size, term.text);
        if (term.is_pattern || inet_pton(family, text, address) == 1)
            continue;
        const char *flaw = conf_arena_format(
            issues->arena,
            "'%.80s' is not an IPv%d address, so it never matches; change it, or record", text,
            family == AF_INET ? 4 : 6);
        if (is_list(value))
            conf_issue(issues, value, NULL, "%s", flaw);
        else
            conf_warn(issues, value, "%s", flaw);
    }
}

static void check_expect(struct conf_issues *issues, const struct conf_scope *check)
{
    struct conf_value *expect = conf_setting(check, "expect");
    const char *type = conf_setting_text(check, "type");
    const char *record = strcmp(type, "dns") == 0 ? conf_setting_text(check, "record") : "";
    if (is_list(expect) && strcmp(type, "dns") != 0 && strcmp(type, "http") != 0)
        conf_issue(issues, expect, NULL,
                   "is one text for type \"%s\"; only \"http\" and \"dns\" take a list", type);
    check_contradiction(issues, expect, match_equals);
    if (is_valid(expect) && (strcmp(record, "A") == 0 || strcmp(record, "AAAA") == 0))
        check_addresses(issues, expect, record[1] == '\0' ? AF_INET : AF_INET6);
}

static void warn_of_sign(struct conf_issues *issues, const struct conf_value *value)
{
    if (is_valid(value) && value->kind == CONF_STRING && strspn(value->text, "!~") > 0 &&
        isalpha((unsigned char)value->text[strspn(value->text, "!~^(")]))
        conf_warn(issues, value,
                  "'%.80s' is compared as it is; for a negation or a pattern, put it in [ ]",
                  value->text);
}

static void warn_of_query(struct conf_issues *issues, const struct conf_value *path)
{
    if (is_valid(path) && path->kind == CONF_STRING && json_value_is_query(path->text))
        conf_warn(issues, path,
                  "'%.80s' selects no single value: wildcards, filters and functions are taken as "
                  "names; write a path such as \"nodes[0].role\" or \"nodes.length\"",
                  path->text);
}

static void check_request(struct conf_issues *issues, const struct conf_value *request)
{
    check_statuses(issues, conf_value_child(request, "status"));
    check_contradiction(issues, conf_value_child(request, "body"), match_contains);
}

void conf_rules_match(struct conf_issues *issues, const struct conf_scope *check)
{
    const struct conf_value *path = conf_value_child(check->own, "json");
    check_expect(issues, check);
    if (path != NULL) {
        warn_of_query(issues, path);
        warn_of_sign(issues, conf_value_child(check->own, "expect"));
    }
    warn_of_sign(issues, conf_value_child(check->own, "body"));
    warn_of_sign(issues, conf_value_child(check->own, "arguments"));
    check_statuses(issues, conf_setting(check, "status"));
    check_contradiction(issues, conf_value_child(check->own, "body"), match_contains);
    check_contradiction(issues, conf_value_child(check->own, "arguments"), match_contains);
    CONF_EACH_GROUP(step, conf_value_child(check->own, "steps"))
    check_request(issues, step);
    CONF_EACH_GROUP(step, conf_value_child(check->own, "logout"))
    check_request(issues, step);
}
