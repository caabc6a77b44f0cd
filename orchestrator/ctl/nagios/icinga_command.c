/* Derives the command of an Icinga 2 check from its last result, and decides where it runs. The
 * result lacks the environment, so only the macros of that are expanded here. */
#include "orchestrator/base/text.h"
#include "orchestrator/config/schema/format.h"
#include "orchestrator/ctl/nagios/icinga.h"

#include <stdlib.h>
#include <string.h>

enum { MACROS_MAX = 200 /* This ends variables that refer to each other. */ };

struct check {
    struct icinga *icinga;
    struct nagios *nagios;
    const json_t *host, *object, *command, *result;
    const char *name, *command_name;
    struct nagios_definition *definition;
    uint32_t macro_count;
};

static bool report_missing(const struct check *c, const char *why)
{
    nagios_note(c->nagios, &c->definition->place, NAGIOS_MISSING "the check of '%.100s' %s",
                c->name, why);
    return false;
}

/* ---------------------------------------------------------------- macros */

static const json_t *find_path(const json_t *value, const char *path)
{
    char key[NAGIOS_NAME_SIZE];
    while (value != NULL && *path != '\0') {
        size_t size = strcspn(path, ".");
        text_format(key, sizeof(key), "%.*s", (int)size, path);
        value = json_object_get(value, key);
        path += size + (path[size] == '.');
    }
    return value;
}

/* The service comes before the host and the command, and a variable before an attribute. */
static const json_t *find_macro(const struct check *c, const char *name)
{
    static const char *const prefixes[] = {"service.", "host.", "command."};
    const json_t *scopes[] = {c->object != c->host ? c->object : NULL, c->host, c->command};
    const json_t *value = NULL;
    for (size_t i = 0; i < 3 && value == NULL; i++) {
        if (text_starts_with(name, prefixes[i]))
            return find_path(scopes[i], name + strlen(prefixes[i]));
        value = json_object_get(json_object_get(scopes[i], "vars"), name);
        value = value != NULL ? value : json_object_get(scopes[i], name);
    }
    return value;
}

static bool expand_value(struct check *c, const json_t *value, struct buf *out);

static bool expand_text(struct check *c, const char *text, struct buf *out)
{
    char name[NAGIOS_NAME_SIZE];
    for (const char *begin; (begin = strchr(text, '$')) != NULL;) {
        const char *end = strchr(begin + 1, '$');
        if (end == NULL || ++c->macro_count > MACROS_MAX)
            return false;
        buf_append(out, text, (size_t)(begin - text));
        text_format(name, sizeof(name), "%.*s", (int)(end - begin - 1), begin + 1);
        text = end + 1;
        const json_t *value = find_macro(c, name);
        if (name[0] == '\0')
            buf_text(out, "$");
        else if (value == NULL)
            nagios_note(c->nagios, &c->definition->place,
                        "$%.60s$ of '%.60s' is empty, because no host, service or command sets it",
                        name, c->command_name);
        else if (!expand_value(c, value, out))
            return false;
    }
    return buf_text(out, text) == ERR_OK;
}

static bool put_scalar(const json_t *value, struct buf *out)
{
    double number = json_number_value(value);
    bool is_whole = number > -1e18 && number < 1e18 && number == (double)(int64_t)number;
    if (json_is_string(value))
        buf_text(out, json_string_value(value));
    else if (json_is_number(value))
        buf_format(out, "%.*f", is_whole ? 0 : 6, number);
    else if (json_is_boolean(value))
        buf_text(out, json_is_true(value) ? "true" : "false");
    return !json_is_object(value) && !json_is_array(value) && !out->failed;
}

/* Returns false for what only Icinga can evaluate, such as a function. */
static bool expand_value(struct check *c, const json_t *value, struct buf *out)
{
    return json_is_string(value) ? expand_text(c, json_string_value(value), out)
                                 : put_scalar(value, out);
}

/* Does it use a macro whose value differs from one run to the next? */
static bool has_runtime_macro(const json_t *value)
{
    static const char *const names[] = {".state$",         ".state_id$",  ".state_type$",
                                        ".check_attempt$", ".output$",    ".perfdata$",
                                        ".duration_sec$",  "$host.last_", "$service.last_",
                                        "$last_check$",    "$icinga."};
    char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    bool has = false;
    for (size_t i = 0; text != NULL && i < sizeof(names) / sizeof(names[0]); i++)
        has |= strstr(text, names[i]) != NULL;
    free(text);
    return has;
}

/* ---------------------------------------------------------------- command lines */

static void put_escaped(struct buf *line, const char *text, bool is_quoted)
{
    for (; *text != '\0'; text++) {
        if (*text == '$')
            buf_text(line, "$$");
        else if (*text == '\'' && is_quoted)
            buf_text(line, "'\\''");
        else
            buf_append(line, text, 1);
    }
}

/* Moves the word to the line. With the address as a macro, hosts can share a check. */
static void put_word(const struct check *c, struct buf *word, struct buf *line)
{
    const char *address = json_text(c->host, "address");
    bool is_address = line->size > 0 && word->size > 0 && strcmp(word->data, address) == 0 &&
                      conf_format_flaw(CONF_TYPE_HOST, address) == NULL;
    buf_text(line, is_address ? "'$HOSTADDRESS$" : "'");
    put_escaped(line, is_address ? "" : buf_string(word), true);
    buf_text(line, "' ");
    buf_clear(word);
}

/* A configuration allows only printable commands, and command.c marks its macros with control
 * characters. */
static bool set_line(const struct check *c, const char *setting, struct buf *line)
{
    char printable[NAGIOS_VALUE_MAX];
    nagios_copy_line(printable, sizeof(printable), buf_string(line));
    if (line->failed || strcmp(printable, buf_string(line)) != 0)
        return report_missing(
            c, "is too long, or has line breaks or control characters; move it into a script");
    nagios_set_literal(c->nagios, c->definition, setting, buf_string(line));
    buf_clear(line);
    return true;
}

static bool define_environment(struct check *c, struct buf *word, struct buf *line)
{
    json_t *variables = json_object_get(c->command, "env"), *value;
    const char *name;
    if (json_object_size(variables) == 0)
        return true;
    buf_text(line, "/usr/bin/env ");
    json_object_foreach(variables, name, value)
    {
        buf_format(word, "%s=", name);
        if (!expand_value(c, value, word))
            return report_missing(c, "has a function or an array in the 'env' of its command; "
                                     "write this check by hand");
        put_word(c, word, line);
    }
    nagios_note(c->nagios, &c->definition->place,
                "'%.60s' gets its 'env' as arguments of env(1), which other users can see; move "
                "passwords into a file that the plugin reads",
                c->command_name);
    return set_line(c, "environment", line);
}

/* ---------------------------------------------------------------- agents and satellites */

static bool is_own_endpoint(const json_t *host, const char *endpoint)
{
    const json_t *vars = json_object_get(host, "vars");
    return strcmp(endpoint, json_text(host, "name")) == 0 ||
           strcmp(endpoint, json_text(host, "address")) == 0 ||
           strcmp(endpoint, json_text(vars, "agent_endpoint")) == 0 ||
           strcmp(endpoint, json_text(vars, "client_endpoint")) == 0;
}

/* An agent's check must not run on the controller, where it would measure the wrong machine. */
static bool define_place(const struct check *c, const char *line)
{
    const struct nagios_place *at = &c->definition->place;
    const char *endpoint = json_text(c->object, "command_endpoint");
    bool is_pinned = endpoint[0] != '\0';
    endpoint = is_pinned ? endpoint : json_text(c->result, "check_source");
    const struct nagios_entry *zone = nagios_find(&c->icinga->zones, endpoint);
    bool is_master = zone == NULL ? !is_pinned : json_text(zone->value, "parent")[0] == '\0';
    bool is_own = endpoint[0] != '\0' && is_own_endpoint(c->host, endpoint);
    if (is_own && (is_pinned || !is_master)) {
        line += strspn(line, "'\"");
        if (line[0] != '/' && (strstr(line, ":\\") != NULL || strcasestr(line, ".exe") != NULL))
            return report_missing(c, "runs on a Windows agent; use NRPE, SNMP or passive results");
        nagios_set_literal(c->nagios, c->definition, "via_ssh", "1");
        nagios_note(c->nagios, at,
                    "checks of agents run over SSH (via = \"ssh\"); set up the "
                    "login to their nodes, see 'ssh' in ephor.conf(5)");
    } else if (is_pinned && !is_master) {
        return report_missing(c, "has another machine as its command_endpoint; add it to that "
                                 "node by hand, with via = \"ssh\"");
    } else if (is_own || is_pinned || !is_master) {
        nagios_note(c->nagios, at,
                    "checks that ran on '%.100s' run on the controllers; those "
                    "that measure that machine need via = \"ssh\"",
                    endpoint);
    }
    return true;
}

/* ---------------------------------------------------------------- kinds of commands */

/* Icinga runs an array directly, and a string with a shell. */
static bool define_plugin(struct check *c, struct buf *word, struct buf *line)
{
    const json_t *ran = json_object_get(c->result, "command");
    if (!json_is_object(c->result))
        return report_missing(
            c, "has never run, so its arguments are unknown; force a check in Icinga");
    /* The sender of a passive result can put any command into it. */
    if (!json_flag(c->result, "active"))
        return report_missing(
            c, "has a passive result, so its arguments are unknown; force a check in Icinga");
    if (json_array_size(ran) == 0 && json_string_length(ran) == 0)
        return report_missing(
            c, "could not start, so its arguments are unknown; see its output in Icinga");
    put_escaped(line, json_text(c->result, "command"), false);
    FOR_EACH_JSON (argument, ran) {
        line->failed |= !put_scalar(argument, word);
        put_word(c, word, line);
    }
    if (has_runtime_macro(json_object_get(c->object, "vars")) ||
        has_runtime_macro(json_object_get(c->command, "command")) ||
        has_runtime_macro(json_object_get(c->command, "arguments")) ||
        has_runtime_macro(json_object_get(c->command, "vars")))
        nagios_note(c->nagios, &c->definition->place,
                    "'%.100s' uses macros for the time or an earlier result, which keep their "
                    "last values; review its command",
                    c->name);
    return define_place(c, buf_string(line)) && set_line(c, "command_line", line) &&
           define_environment(c, word, line);
}

/* Each passive result postpones the next active check. A dummy that reports a problem is therefore
 * Icinga's way to detect missing results. */
static bool define_dummy(struct check *c, struct buf *word, struct buf *line)
{
    int64_t state = 3;
    bool is_constant = expand_value(c, find_macro(c, "dummy_state"), word);
    bool has_sender = json_is_false(json_object_get(c->result, "active"));
    if (!is_constant && !has_sender)
        return report_missing(c, "computes its state with a function; write a plugin for it");
    if (!text_parse_int(buf_string(word), 0, 3, &state))
        state = 3;
    buf_clear(word);
    buf_format(line, "/usr/lib/nagios/plugins/check_dummy %d ", (int)state);
    if (json_flag(c->object, "enable_passive_checks") && (state != 0 || has_sender)) {
        nagios_set_literal(c->nagios, c->definition, "active_checks_enabled", "0");
        nagios_set_literal(c->nagios, c->definition, "check_freshness", "1");
        nagios_note(c->nagios, &c->definition->place,
                    "'%.100s' is a passive check%s; send its results to Ephor", c->name,
                    state == 0 ? " that does not return to OK by itself" : "");
    } else {
        nagios_note(c->nagios, &c->definition->place,
                    "'%.60s' always reports the same state; if "
                    "programs send results for it, use type = \"passive\"",
                    c->command_name);
        if (expand_value(c, find_macro(c, "dummy_text"), word) &&
            strchr(buf_string(word), '\n') == NULL)
            put_word(c, word, line);
    }
    return set_line(c, "command_line", line);
}

static bool define_active(struct check *c, struct buf *word, struct buf *line)
{
    static const char own[] = "IcingaCheck ClusterCheck ClusterZoneCheck IdoCheck IcingadbCheck";
    const char *function = json_text(json_object_get(c->command, "execute"), "name");
    function = text_starts_with(function, "Internal#") ? strchr(function, '#') + 1 : "other";
    if (c->command == NULL)
        nagios_note(c->nagios, &c->definition->place,
                    NAGIOS_MISSING "the 'env' and the timeout of commands; import "
                                   "/v1/objects/checkcommands, too");
    /* The result of a built-in command contains its name instead of a command line. */
    if (c->command == NULL ? strcmp(json_text(c->result, "command"), c->command_name) != 0
                           : strcmp(function, "PluginCheck") == 0)
        return define_plugin(c, word, line);
    if (strcmp(function, "DummyCheck") == 0)
        return define_dummy(c, word, line);
    if (!text_has_word(own, function))
        return report_missing(c, "runs inside Icinga; replace it with a plugin");
    nagios_note(c->nagios, &c->definition->place, "left out: '%.60s' checks Icinga itself%s",
                c->command_name, c->object == c->host ? "; give the node another check" : "");
    return false;
}

bool icinga_define_command(struct icinga *icinga, const json_t *host, const json_t *object,
                           struct nagios_definition *definition)
{
    struct check c = {.icinga = icinga,
                      .nagios = icinga->nagios,
                      .host = host,
                      .object = object,
                      .result = json_object_get(object, "last_check_result"),
                      .name = json_text(object, "name"),
                      .command_name = json_text(object, "check_command"),
                      .definition = definition};
    struct buf word, line;
    if (!json_flag(object, "enable_active_checks")) {
        if (json_flag(object, "enable_passive_checks"))
            nagios_note(c.nagios, &definition->place,
                        "'%.100s' is a passive check; send its results to Ephor", c.name);
        return true;
    }
    c.command = json_object_get(icinga->objects[ICINGA_COMMAND], c.command_name);
    double timeout_s = icinga_number(object, "check_timeout");
    definition->timeout_s = timeout_s > 0 ? timeout_s : icinga_number(c.command, "timeout");
    buf_init(&word, NAGIOS_VALUE_MAX);
    buf_init(&line, NAGIOS_VALUE_MAX);
    bool is_defined = define_active(&c, &word, &line);
    buf_close(&word);
    buf_close(&line);
    return is_defined;
}
