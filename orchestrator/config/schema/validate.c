/* The validator. Knows rows, no settings. Only what one value is by itself is judged here; what
 * values mean to each other is in rules.c. */
#include "orchestrator/config/schema/validate.h"

#include "checks/match.h"
#include "orchestrator/base/charset.h"
#include "orchestrator/base/dns_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/schema/format.h"
#include "orchestrator/core/service_settings.h"

#include <string.h>

enum {
    SETTINGS_MAX = 1000, /* in one group; far more than there are */
    CHOICES_SIZE = 640   /* all that a setting may be, as text */
};

struct walk {
    struct conf_issues *issues;
    const struct conf_index *index;
    bool is_in_defaults;
};

static void check_group(const struct walk *walk, const char *prefix, struct conf_value *group);

static void report_type(struct conf_issues *issues, enum conf_type type, struct conf_value *value)
{
    char quote[CONF_QUOTE_SIZE];
    char more[CONF_QUOTE_SIZE] = "";
    if ((type == CONF_TYPE_DURATION || type == CONF_TYPE_LEASE) && value->kind == CONF_INT)
        text_format(more, sizeof(more), "; write \"%llds\"", (long long)value->number);
    conf_issue(issues, value, NULL, "wanted %s, not %s%s", conf_type_text(type),
               conf_value_quote(value, quote), more);
}

/* ---------------------------------------------------------------- scalars */

static void check_duration(struct conf_issues *issues, const struct conf_row *row,
                           struct conf_value *value)
{
    char quote[CONF_QUOTE_SIZE], min[32], max[32];
    bool is_text = value->kind == CONF_STRING;
    if (is_text && row->type == CONF_TYPE_LEASE && strcmp(value->text, "keep") == 0)
        return;
    if (!is_text || !text_parse_duration(value->text, &value->number))
        report_type(issues, row->type, value);
    else if (value->number < row->min || value->number > row->max)
        conf_issue(issues, value, NULL, "'%s' is out of range, %s to %s",
                   conf_text_quote(value->text, quote),
                   text_from_duration(min, sizeof(min), row->min),
                   text_from_duration(max, sizeof(max), row->max));
}

static void check_share(struct conf_issues *issues, struct conf_value *value)
{
    char digits[8];
    int64_t percent;
    size_t size = strspn(value->text, "0123456789");
    const char *unit = value->text + size + (value->text[size] == ' ');
    if (text_format(digits, sizeof(digits), "%.*s", (int)size, value->text) &&
        strcmp(unit, "%") == 0 && text_parse_int(digits, 1, 100, &percent))
        value->number = SHARE_BASE + percent;
    else
        report_type(issues, CONF_TYPE_SHARE, value);
}

static void check_choice(struct conf_issues *issues, const struct conf_row *row,
                         struct conf_value *value)
{
    char quote[CONF_QUOTE_SIZE], guess_text[CONF_QUOTE_SIZE], choices[CHOICES_SIZE];
    char list[CHOICES_SIZE] = "";
    struct conf_guess guess;
    if (conf_row_choice(row, value->text) >= 0)
        return;
    conf_guess_init(&guess, value->text);
    text_copy(choices, sizeof(choices), row->choices);
    for (char *choice = choices; choice != NULL;) {
        char *bar = strchr(choice, '|');
        size_t used = strlen(list);
        if (bar != NULL)
            *bar++ = '\0';
        text_format(list + used, sizeof(list) - used, "%s\"%s\"", used == 0 ? "" : ", ", choice);
        conf_guess_try(&guess, choice);
        choice = bar;
    }
    conf_issue(issues, value, NULL, "'%s' is none of %s%s", conf_text_quote(value->text, quote),
               list, conf_guess_text(&guess, guess_text));
}

/* What is sent to a server may have its line ends. */
static bool is_clean(const char *text, bool has_returns)
{
    char clean[CONF_QUOTE_SIZE];
    size_t size = strlen(text), plain = 0;
    while (text[plain] >= ' ' && text[plain] <= '~')
        plain++;
    for (size_t at = plain; at < size;) {
        size_t left = has_returns ? strcspn(text + at, "\r") : size - at;
        size_t piece = left < 64 ? left : 64;
        if (piece == 0) {
            at++;
            continue;
        }
        while (piece < left && ((unsigned char)text[at + piece] & 0xc0) == 0x80 && piece < 80)
            piece++; /* to the end of a character */
        if (text_sanitize(clean, sizeof(clean), text + at, piece) != piece ||
            memcmp(clean, text + at, piece) != 0)
            return false;
        at += piece;
    }
    return true;
}

static bool has_blank(const char *text)
{
    while (*text != '\0' && ((unsigned char)*text < 0x80 || charset_blank(text, strlen(text)) == 0))
        text++;
    return *text != '\0';
}

/* Plugins, known_hosts and the resolver all need an international name in Punycode. */
static void encode_host(struct conf_issues *issues, struct conf_value *value)
{
    char room[DNS_NAME_SIZE];
    if (!has_blank(value->text) && dns_name_encode(value->text, room) == room &&
        conf_format_flaw(CONF_TYPE_HOST, room) == NULL)
        value->text = conf_arena_format(issues->arena, "%s", room);
}

static void check_text(struct conf_issues *issues, const struct conf_row *row, enum conf_type type,
                       struct conf_value *value)
{
    char quote[CONF_QUOTE_SIZE];
    bool is_element = row->type == CONF_TYPE_ARRAY || row->type == CONF_TYPE_ACTION ||
                      row->type == CONF_TYPE_VANTAGE || row->type == CONF_TYPE_PARAMS ||
                      row->type == CONF_TYPE_LABELS;
    int64_t max = is_element ? 4096 : row->max;
    if (type == CONF_TYPE_HOST)
        encode_host(issues, value);
    const char *flaw = conf_format_flaw(type, value->text);
    if (!is_clean(value->text, type == CONF_TYPE_TEXT && (row->flags & CONF_PARAM) != 0))
        conf_issue(issues, value, NULL, "'%s' has control characters or is not UTF-8",
                   conf_text_quote(value->text, quote));
    else if ((int64_t)strlen(value->text) > max)
        conf_issue(issues, value, NULL, "'%s' is longer than %lld bytes",
                   conf_text_quote(value->text, quote), (long long)max);
    else if (*value->text == '\0' && (row->flags & CONF_NO_EMPTY) != 0)
        conf_issue(issues, value, NULL, "must not be empty");
    else if (flaw != NULL)
        conf_issue(issues, value, NULL, "'%s' %s", conf_text_quote(value->text, quote), flaw);
    else if (strchr(value->text, '\n') != NULL &&
             (type != CONF_TYPE_TEXT || (row->flags & CONF_HAS_MACROS) != 0))
        conf_issue(issues, value, NULL, "'%s' has a line break",
                   conf_text_quote(value->text, quote));
    if (!value->is_bad && (row->flags & CONF_HAS_MACROS) != 0 && has_blank(value->text))
        conf_warn(
            issues, value,
            "'%s' has a no-break space or the like, as copied from a web page; is it intended?",
            conf_text_quote(value->text, quote));
}

/* People write 64101 for a user, 200 for a status and 2 for two controllers; all are texts here. */
static void make_text(struct conf_issues *issues, enum conf_type type, struct conf_value *value)
{
    if (type == CONF_TYPE_LABEL && value->kind == CONF_BOOL) {
        value->kind = CONF_STRING;
        value->text = value->number != 0 ? "true" : "false";
    }
    if (value->kind != CONF_INT ||
        (type != CONF_TYPE_USER && type != CONF_TYPE_STATUS && type != CONF_TYPE_AGREE &&
         type != CONF_TYPE_VANTAGE && type != CONF_TYPE_OBSERVERS && type != CONF_TYPE_RANGE &&
         type != CONF_TYPE_LABEL && type != CONF_TYPE_PORT))
        return;
    value->kind = CONF_STRING;
    value->text = conf_arena_format(issues->arena, "%lld", (long long)value->number);
}

static void check_scalar(struct conf_issues *issues, const struct conf_row *row,
                         enum conf_type type, struct conf_value *value)
{
    make_text(issues, type, value);
    if (type == CONF_TYPE_DURATION || type == CONF_TYPE_LEASE) {
        check_duration(issues, row, value);
    } else if (type == CONF_TYPE_BOOL) {
        if (value->kind != CONF_BOOL)
            report_type(issues, type, value);
    } else if (type == CONF_TYPE_SHARE && value->kind == CONF_STRING) {
        check_share(issues, value);
    } else if (type == CONF_TYPE_INT || type == CONF_TYPE_SHARE) {
        if (value->kind != CONF_INT)
            report_type(issues, type, value);
        else if (value->number < row->min || value->number > row->max)
            conf_issue(issues, value, NULL, "%lld is out of range, %lld to %lld",
                       (long long)value->number, (long long)row->min, (long long)row->max);
    } else if (value->kind != CONF_STRING) {
        report_type(issues, type, value);
    } else if (type == CONF_TYPE_CHOICE) {
        check_choice(issues, row, value);
    } else {
        check_text(issues, row, type, value);
    }
}

/* ---------------------------------------------------------------- what holds others */

/* False if there are so many that it is not worth while to look at them. */
static bool check_count(struct conf_issues *issues, const struct conf_row *row,
                        struct conf_value *value)
{
    if (value->count > row->max)
        conf_issue(issues, value, NULL, "%u entries are too many; at most %lld are possible",
                   value->count, (long long)row->max);
    else if (value->count < row->min)
        conf_issue(issues, value, NULL, "must not be empty");
    return value->count <= row->max;
}

static void check_array(struct conf_issues *issues, const struct conf_row *row,
                        enum conf_type element, struct conf_value *value)
{
    if (!conf_value_is_sequence(value)) {
        report_type(issues, row->type, value);
        return;
    }
    if (!check_count(issues, row, value))
        return;
    for (struct conf_value *child = value->first; child != NULL; child = child->next)
        check_scalar(issues, row, element, child);
}

static void check_term(struct conf_issues *issues, const struct conf_row *row,
                       struct conf_value *value)
{
    static const struct conf_row any_term = {.type = CONF_TYPE_ARRAY};
    char quote[CONF_QUOTE_SIZE];
    struct errbuf e;
    uint32_t min, max;
    make_text(issues, row->type, value);
    check_scalar(issues, &any_term, CONF_TYPE_TEXT, value);
    if (value->is_bad)
        return;
    struct match_term term = match_read_term(value->text);
    conf_text_quote(value->text, quote);
    if (strchr(value->text, '\n') != NULL)
        conf_issue(issues, value, NULL, "'%s' has a line break; write a pattern with \\\\n", quote);
    else if (match_verify_term(&term, &e) != ERR_OK)
        conf_issue(issues, value, NULL, "'%s' %s", quote, e.text);
    else if (row->type == CONF_TYPE_STATUS && !term.is_pattern &&
             !conf_format_status(term.text, &min, &max))
        conf_issue(issues, value, NULL, "'%s' is not one status or range within 100-599", quote);
}

static void check_terms(struct conf_issues *issues, const struct conf_row *row,
                        struct conf_value *value)
{
    static const struct conf_row counts = {.min = 1, .max = MATCH_TERMS_MAX};
    if (check_count(issues, &counts, value))
        for (struct conf_value *child = value->first; child != NULL; child = child->next)
            check_term(issues, row, child);
}

static void check_list(const struct walk *walk, const struct conf_row *row,
                       struct conf_value *value)
{
    char prefix[CONF_PREFIX_SIZE];
    if (!conf_value_is_sequence(value)) {
        report_type(walk->issues, row->type, value);
        return;
    }
    if (!check_count(walk->issues, row, value))
        return;
    conf_row_prefix(row, prefix);
    for (struct conf_value *child = value->first; child != NULL; child = child->next) {
        if (child->kind == CONF_GROUP)
            check_group(walk, prefix, child);
        else
            report_type(walk->issues, CONF_TYPE_GROUP, child);
    }
}

static void check_map(const struct walk *walk, const struct conf_row *row, struct conf_value *value)
{
    char prefix[CONF_PREFIX_SIZE];
    if (!check_count(walk->issues, row, value))
        return;
    conf_row_prefix(row, prefix);
    for (struct conf_value *child = value->first; child != NULL; child = child->next) {
        const char *flaw = conf_format_flaw(
            row->element == CONF_TYPE_DOTTED_NAME ? row->element : CONF_TYPE_NAME, child->name);
        if (flaw != NULL)
            conf_issue(walk->issues, child, NULL, "%s", flaw);
        if (child->kind == CONF_GROUP)
            check_group(walk, prefix, child);
        else
            report_type(walk->issues, CONF_TYPE_GROUP, child);
    }
}

/* The names of params become those of variables, which shells read. */
static void check_params(struct conf_issues *issues, const struct conf_row *row,
                         struct conf_value *value)
{
    if (!check_count(issues, row, value))
        return;
    for (struct conf_value *child = value->first; child != NULL; child = child->next) {
        const char *flaw = conf_format_flaw(CONF_TYPE_NAME, child->name);
        if (flaw == NULL && row->type == CONF_TYPE_PARAMS && strchr(child->name, '-') != NULL)
            flaw = "becomes the name of an environment variable: write '_' instead of '-'";
        if (flaw != NULL)
            conf_issue(issues, child, NULL, "%s", flaw);
        check_scalar(issues, row, row->type == CONF_TYPE_LABELS ? CONF_TYPE_LABEL : CONF_TYPE_TEXT,
                     child);
    }
}

static void check_action(const struct walk *walk, const struct conf_row *row,
                         struct conf_value *value)
{
    char prefix[CONF_PREFIX_SIZE];
    struct walk inner = {.issues = walk->issues, .index = walk->index}; /* a default is whole */
    if (value->kind == CONF_GROUP)
        check_group(&inner, conf_row_prefix(row, prefix), value);
    else
        check_array(walk->issues, row, CONF_TYPE_WORD, value);
}

static void check_in(const struct walk *walk, const struct conf_row *row, struct conf_value *value)
{
    char prefix[CONF_PREFIX_SIZE];
    bool is_group = row->type == CONF_TYPE_GROUP || row->type == CONF_TYPE_MAP ||
                    row->type == CONF_TYPE_PARAMS || row->type == CONF_TYPE_LABELS;
    if (is_group && value->kind != CONF_GROUP) {
        report_type(walk->issues, row->type, value);
    } else if (row->type == CONF_TYPE_GROUP) {
        struct walk inner = *walk;
        inner.is_in_defaults = text_starts_with(row->path, "defaults.");
        check_group(&inner, conf_row_prefix(row, prefix), value);
    } else if (row->type == CONF_TYPE_MAP) {
        check_map(walk, row, value);
    } else if (row->type == CONF_TYPE_LIST) {
        check_list(walk, row, value);
    } else if (row->type == CONF_TYPE_PARAMS || row->type == CONF_TYPE_LABELS) {
        check_params(walk->issues, row, value);
    } else if (row->type == CONF_TYPE_ACTION) {
        check_action(walk, row, value);
    } else if (row->type == CONF_TYPE_VANTAGE && conf_value_is_sequence(value)) {
        check_array(walk->issues, row, CONF_TYPE_NAME, value);
    } else if ((row->flags & CONF_MATCH) != 0 && conf_value_is_sequence(value)) {
        check_terms(walk->issues, row, value);
    } else if (row->type == CONF_TYPE_ARRAY) {
        check_array(walk->issues, row, row->element, value);
    } else {
        check_scalar(walk->issues, row, row->type, value);
    }
}

void conf_validate_value(struct conf_issues *issues, const struct conf_doc *doc,
                         const struct conf_row *row, struct conf_value *value)
{
    struct walk walk = {.issues = issues, .index = &doc->index};
    check_in(&walk, row, value);
}

/* ---------------------------------------------------------------- names of settings */

static bool is_allowed(const struct walk *walk, const struct conf_row *row)
{
    return !walk->is_in_defaults || (row->flags & CONF_IN_DEFAULTS) != 0;
}

/* The group in which a setting of that name belongs, if it is one only. */
static const char *home_of(const char *name, char home[CONF_PREFIX_SIZE])
{
    const char *found = NULL;
    CONF_EACH_ROW (row) {
        const char *dot = strrchr(row->path, '.');
        const char *own = dot == NULL ? row->path : dot + 1;
        if (strcmp(own, name) != 0)
            continue;
        if (found != NULL || strchr(row->path, ']') != NULL)
            return NULL;
        found = home;
        text_format(home, CONF_PREFIX_SIZE, "%.*s", dot == NULL ? 0 : (int)(dot - row->path),
                    row->path);
    }
    return found;
}

static void report_unknown(const struct walk *walk, const char *prefix, struct conf_value *value)
{
    char text[CONF_QUOTE_SIZE], home[CONF_PREFIX_SIZE];
    struct conf_guess guess;
    conf_guess_init(&guess, value->name);
    CONF_EACH_ROW (row) {
        const char *name = conf_row_name(row, prefix);
        if (name != NULL && is_allowed(walk, row))
            conf_guess_try(&guess, name);
    }
    conf_guess_text(&guess, text);
    const char *dot = strchr(value->name, '.');
    if (dot != NULL)
        text_format(text, sizeof(text), "; a setting of a group is written %.*s : { %s = ...; };",
                    (int)(dot - value->name), value->name, dot + 1);
    if (text[0] == '\0' && home_of(value->name, home) != NULL)
        text_format(text, sizeof(text), "; it belongs %s%s",
                    home[0] == '\0' ? "outside of all groups" : "in ", home);
    conf_issue(walk->issues, value, NULL, "unknown setting%s", text);
}

/* A setting that is called by an earlier name gets its present one. */
static const struct conf_row *find_former(const struct walk *walk, const char *prefix,
                                          struct conf_value *value)
{
    const struct conf_row *row = conf_row_find_former(prefix, value->name);
    if (row == NULL)
        return NULL;
    const char *name = conf_row_name(row, prefix);
    const struct conf_value *other = conf_value_own(value->parent, name);
    if (other == NULL)
        conf_value_rename(walk->issues->arena, value, name);
    else
        conf_issue(walk->issues, value, NULL, "is the earlier name of %s, which line %u sets", name,
                   other->line);
    return row;
}

static void check_group(const struct walk *walk, const char *prefix, struct conf_value *group)
{
    if (group->count > SETTINGS_MAX) {
        conf_issue(walk->issues, group, NULL, "has %u settings, which is more than exist",
                   group->count);
        return;
    }
    for (struct conf_value *child = group->first; child != NULL; child = child->next) {
        const struct conf_row *row = strchr(child->name, '.') != NULL
                                         ? NULL
                                         : conf_row_find(walk->index, prefix, child->name);
        if (row == NULL)
            row = find_former(walk, prefix, child);
        if (row == NULL)
            report_unknown(walk, prefix, child);
        else if (is_allowed(walk, row))
            check_in(walk, row, child);
        else
            conf_issue(walk->issues, child, NULL, "has no default; it must be set for each object");
    }
}

void conf_validate_file(struct conf_issues *issues, const struct conf_doc *doc,
                        struct conf_value *root)
{
    struct walk walk = {.issues = issues, .index = &doc->index};
    check_group(&walk, "", root);
}

/* ---------------------------------------------------------------- required settings */

struct needs { /* of the groups with one prefix: what is required, and what has such groups in it */
    const struct conf_value *other; /* where else a setting may be said */
    size_t count;
    struct need {
        const struct conf_row *row;
        const char *name;
        struct needs *below; /* of the group that this row describes; NULL: not looked up yet */
    } list[];
};

struct requiring {
    struct conf_issues *issues;
    struct conf_doc *doc;
};

static struct needs *find_needs(const struct requiring *r, const char *prefix)
{
    size_t count = 0;
    CONF_EACH_ROW (row)
        count += conf_row_name(row, prefix) != NULL;
    struct needs *needs =
        conf_arena_take(r->issues->arena, sizeof(*needs) + count * sizeof(needs->list[0]));
    needs->other = conf_scope_of(r->doc, prefix, NULL).other;
    CONF_EACH_ROW (row) {
        enum conf_type type = row->type;
        bool has_others = type <= CONF_TYPE_LIST || type == CONF_TYPE_ACTION;
        const char *name = conf_row_name(row, prefix);
        if (name != NULL && (has_others || (row->flags & CONF_REQUIRED) != 0))
            needs->list[needs->count++] = (struct need){row, name, NULL};
    }
    return needs;
}

static struct needs *needs_below(const struct requiring *r, struct need *need)
{
    char prefix[CONF_PREFIX_SIZE];
    if (need->below == NULL)
        need->below = find_needs(r, conf_row_prefix(need->row, prefix));
    return need->below;
}

static void require_in(const struct requiring *r, struct needs *needs, struct conf_value *group);

static void require_below(const struct requiring *r, struct need *need, struct conf_value *value)
{
    const struct conf_row *row = need->row;
    if ((row->flags & CONF_FOR_OTHERS) != 0)
        return; /* what they lack, others have */
    if (row->type == CONF_TYPE_MAP || row->type == CONF_TYPE_LIST) {
        if (!value->is_bad && !(value->may_grow && value->count == 0) &&
            !check_count(r->issues, row, value))
            return;
        CONF_EACH_GROUP(child, value)
        require_in(r, needs_below(r, need), child);
    } else if (value->kind == CONF_GROUP && !text_starts_with(row->path, "discover.*.")) {
        require_in(r, needs_below(r, need), value);
    }
}

static void require_in(const struct requiring *r, struct needs *needs, struct conf_value *group)
{
    for (size_t i = 0; i < needs->count; i++) {
        struct need *need = &needs->list[i];
        struct conf_value *value = conf_value_child(group, need->name);
        if (value != NULL)
            require_below(r, need, value);
        else if ((need->row->flags & CONF_REQUIRED) != 0 &&
                 conf_value_child(needs->other, need->name) == NULL)
            conf_issue(r->issues, group, need->name, "is missing");
    }
}

void conf_validate_required(struct conf_issues *issues, struct conf_doc *doc)
{
    const struct requiring r = {issues, doc};
    require_in(&r, find_needs(&r, ""), doc->root);
}
