/* Macros. Each is replaced within its own word, so that no value can add words to a command. An
 * IPv6 address gets brackets where it is the host of a URL. */
#include "orchestrator/config/expand/macro.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/schema/doc.h"
#include "orchestrator/machine/discovery/blanks.h"

#include <string.h>

#define LABEL "LABEL:" /* and its name */
#define ARG "ARG"      /* and its number, from 1 on */

enum { MACRO_SIZE = 80 };

enum macro {
    MACRO_ADDRESS,
    MACRO_NODE,
    MACRO_SERVICE,
    MACRO_VIP,
    MACRO_PORT,
    MACRO_URL,
    MACRO_DNS_NAME,
    MACRO_LABEL,
    MACRO_ARG,
    MACRO_DOLLAR
};

static const struct {
    const char *name;
    enum macro macro;
    unsigned scopes; /* bits of Ephor__Scope in which it has a meaning */
} macros[] = {
    {"ADDRESS", MACRO_ADDRESS, 7},     /* of the node; with scope vip: of the VIP */
    {"HOSTADDRESS", MACRO_ADDRESS, 7}, /* as Nagios calls it */
    {"NODE", MACRO_NODE, 1 << EPHOR__SCOPE__MEMBER | 1 << EPHOR__SCOPE__NODE},
    {"HOSTNAME", MACRO_NODE, 1 << EPHOR__SCOPE__MEMBER | 1 << EPHOR__SCOPE__NODE},
    {"SERVICE", MACRO_SERVICE, 1 << EPHOR__SCOPE__MEMBER | 1 << EPHOR__SCOPE__VIP},
    {"SERVICEDESC", MACRO_SERVICE, 1 << EPHOR__SCOPE__MEMBER | 1 << EPHOR__SCOPE__VIP},
    {"VIP", MACRO_VIP, 1 << EPHOR__SCOPE__VIP},
    {"PORT", MACRO_PORT, 7},
    {"URL", MACRO_URL, 7},
    {"DNSNAME", MACRO_DNS_NAME, 7},
    {LABEL, MACRO_LABEL, 7},
    {ARG, MACRO_ARG, 7},
    {"", MACRO_DOLLAR, 7},
};
enum { MACRO_COUNT = sizeof(macros) / sizeof(macros[0]) };

static int64_t arg_number(const char *name)
{
    int64_t number;
    return text_starts_with(name, ARG) && text_parse_int(name + strlen(ARG), 1, 99, &number)
               ? number
               : 0;
}

static const char *arg_of(const struct conf_value *args, const char *name)
{
    int64_t number = arg_number(name);
    CONF_EACH_TEXT(arg, args)
    if (--number == 0)
        return arg->text;
    return NULL;
}

/* The macro that begins at the '$' of *at; moves *at behind it. MACRO_COUNT: none of that name,
 * which is then in name; its end is missing if *at is NULL. */
static size_t read_macro(const char **at, char name[MACRO_SIZE])
{
    const char *end = strchr(*at + 1, '$');
    if (end == NULL) {
        *at = NULL;
        return MACRO_COUNT;
    }
    text_format(name, MACRO_SIZE, "%.*s", (int)(end - *at - 1), *at + 1);
    *at = end + 1;
    for (size_t i = 0; i < MACRO_COUNT; i++)
        if (strcmp(macros[i].name, name) == 0 ||
            (macros[i].macro == MACRO_LABEL && text_starts_with(name, LABEL) &&
             text_is_name(name + strlen(LABEL))) ||
            (macros[i].macro == MACRO_ARG && arg_number(name) > 0))
            return i;
    return MACRO_COUNT;
}

static void report_unknown(struct conf_issues *issues, struct conf_value *value, const char *name)
{
    char quote[CONF_QUOTE_SIZE], text[CONF_QUOTE_SIZE];
    struct conf_guess guess;
    conf_guess_init(&guess, name);
    for (size_t i = 0; i + 1 < MACRO_COUNT; i++)
        conf_guess_try(&guess, macros[i].name);
    if (strcmp(name, "HOST") == 0) /* PORT is closer in spelling, but not in meaning. */
        guess.best = "ADDRESS";
    text[0] = '\0';
    if (guess.best != NULL)
        text_format(text, sizeof(text), "; did you mean '$%s$'?", guess.best);
    conf_issue(issues, value, NULL, "unknown macro '$%s$'%s (write $$ for a dollar sign)",
               conf_text_quote(name, quote), text);
}

void conf_macro_check(struct conf_issues *issues, struct conf_value *value, Ephor__Scope scope,
                      const struct conf_value *args)
{
    static const char *const scopes[] = {"member", "node", "vip"};
    char name[MACRO_SIZE], quote[CONF_QUOTE_SIZE];
    for (const char *at = strchr(value->text, '$'); at != NULL; at = strchr(at, '$')) {
        size_t i = read_macro(&at, name);
        if (at == NULL) {
            conf_issue(issues, value, NULL, "'%s' has a single '$'; write $$ for a dollar sign",
                       conf_text_quote(value->text, quote));
            return;
        }
        if (i == MACRO_COUNT) {
            report_unknown(issues, value, name);
            return;
        }
        if ((macros[i].scopes & 1U << scope) == 0) {
            conf_issue(issues, value, NULL, "'$%s$' has no value in a check with scope %s", name,
                       scopes[scope]);
            return;
        }
        if (macros[i].macro == MACRO_ARG && arg_of(args, name) == NULL) {
            conf_issue(issues, value, NULL, "'$%s$' is not among the args of the check", name);
            return;
        }
    }
}

bool conf_macro_are_args(const struct conf_value *value, const struct conf_value *args)
{
    char name[MACRO_SIZE];
    for (const char *at = value->kind == CONF_STRING ? value->text : "";
         (at = strchr(at, '$')) != NULL;) {
        size_t i = read_macro(&at, name);
        if (i == MACRO_COUNT || (macros[i].macro != MACRO_DOLLAR &&
                                 (value->parent == args || arg_of(args, name) == NULL)))
            return false;
    }
    for (const struct conf_value *part = value->first; part != NULL; part = part->next)
        if (!conf_macro_are_args(part, args))
            return false;
    return true;
}

/* Between "://" and the port, path or end? */
static bool is_url_host(const char *text, const char *start, const char *end)
{
    return start - text >= 3 && memcmp(start - 3, "://", 3) == 0 && strchr(":/?#\n", *end) != NULL;
}

static bool is_discovered(const struct conf_macros *values)
{
    return values->node != NULL && strcmp(values->node, BLANK_NODE) == 0;
}

/* Of the node, or else of the service. */
static void append_label(struct buf *out, const struct conf_macros *values, const char *name)
{
    const struct conf_value *node =
        values->node == NULL ? NULL : conf_value_child(values->nodes, values->node);
    const struct conf_value *service =
        values->service == NULL ? NULL : conf_value_child(values->services, values->service);
    const struct conf_value *label = conf_value_child(conf_value_child(node, "labels"), name);
    if (label == NULL)
        label = conf_value_child(conf_value_child(service, "labels"), name);
    bool has_label = label != NULL && label->kind == CONF_STRING;
    if (is_discovered(values)) {
        buf_format(out, BLANK("%s=%s"), name, has_label ? label->text : "");
    } else if (has_label) {
        buf_text(out, label->text);
    } else if (values->flaw->label[0] == '\0') {
        text_copy(values->flaw->label, sizeof(values->flaw->label), name);
        text_format(values->flaw->target, sizeof(values->flaw->target), "%s%s%s",
                    node == NULL ? "" : values->node,
                    node != NULL && service != NULL ? " and " : "",
                    service == NULL ? "" : values->service);
    }
}

/* It has macros itself, but no other args. */
static void append_arg(struct buf *out, const struct conf_macros *values, const char *name)
{
    struct arena arena = {0};
    struct conf_macros own = *values;
    const char *text = arg_of(values->args, name);
    PRE(text != NULL);
    own.args = NULL;
    buf_text(out, conf_macro_expand(&arena, text, &own));
    arena_close(&arena);
}

static void append(struct buf *out, const struct conf_macros *values, enum macro macro,
                   const char *name, bool is_in_url)
{
    switch (macro) {
    case MACRO_ADDRESS:
        PRE(values->address != NULL);
        if (is_in_url && strcmp(values->address, BLANK_ADDRESS) == 0)
            buf_text(out, BLANK_URL_HOST);
        else if (is_in_url && strchr(values->address, ':') != NULL)
            buf_format(out, "[%s]", values->address);
        else
            buf_text(out, values->address);
        break;
    case MACRO_NODE:
        PRE(values->node != NULL);
        buf_text(out, values->node);
        break;
    case MACRO_SERVICE:
        PRE(values->service != NULL);
        buf_text(out, values->service);
        break;
    case MACRO_VIP:
        PRE(values->vip != NULL);
        buf_text(out, values->vip);
        break;
    case MACRO_PORT:
        append_label(out, values, "port");
        break;
    case MACRO_URL:
        if (is_discovered(values))
            buf_text(out, BLANK_URL);
        else
            append_label(out, values, "url");
        break;
    case MACRO_DNS_NAME:
        PRE(values->address != NULL);
        buf_text(out, is_discovered(values) ? BLANK_DNS_NAME : values->address);
        break;
    case MACRO_LABEL:
        append_label(out, values, name + strlen(LABEL));
        break;
    case MACRO_ARG:
        append_arg(out, values, name);
        break;
    case MACRO_DOLLAR:
        buf_text(out, "$");
        break;
    }
}

char *conf_macro_expand(struct arena *arena, const char *text, const struct conf_macros *values)
{
    char name[MACRO_SIZE];
    struct buf out;
    buf_init(&out, CONF_EXPANDED_MAX);
    for (const char *at = text; *at != '\0' && !out.failed;) {
        if (*at != '$') {
            size_t size = strcspn(at, "$");
            buf_append(&out, at, size);
            at += size;
            continue;
        }
        const char *start = at;
        size_t i = read_macro(&at, name);
        PRE(i < MACRO_COUNT);
        append(&out, values, macros[i].macro, name, is_url_host(text, start, at));
    }
    if (out.failed)
        values->flaw->is_too_long = true;
    char *expanded = conf_arena_text(arena, buf_string(&out));
    buf_close(&out);
    return expanded;
}
