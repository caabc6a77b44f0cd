/* Commands of Nagios' configuration: macros are replaced in the text, as Nagios does it, and what
 * comes out is split into words, or left to a shell where it needs one. */
#include "orchestrator/base/text.h"
#include "orchestrator/config/rules/rules.h"
#include "orchestrator/ctl/nagios/import.h"

#include <string.h>

enum {
    TEXT_MAX_BYTES = 65536,
    WORDS_MAX = 256,      /* of a command in ephor.conf(5) ... */
    WORD_MAX_BYTES = 4096 /* ... and what each may have */
};

/* In a text: what is Ephor's to replace. The reader leaves no such bytes. */
enum {
    SIGN_ADDRESS = 1,
    SIGN_NODE = 2,
    SIGN_MACRO = 3, /* the '$' of one */
    SIGN_DATE = 4   /* around a format of date(1): a shell knows the time at each run */
};

struct command {
    struct nagios *nagios;
    const struct nagios_definition *host, *service; /* of a check ... */
    const struct nagios_definition *contact;        /* ... or else of a notification */
    const char *args[NAGIOS_ARGS_MAX + 1];
    bool is_used[NAGIOS_ARGS_MAX + 1];
    const char *environment; /* This command line precedes that of the check, or is NULL. */
    bool is_remote;          /* The check runs on its node, so its program need not exist here. */
    uint32_t word_count;
    bool is_impossible; /* and it is noted why */
};

/* ---------------------------------------------------------------- macros */

static const struct nagios_place *place_of(const struct command *c)
{
    const struct nagios_definition *of = c->contact != NULL   ? c->contact
                                         : c->service != NULL ? c->service
                                                              : c->host;
    return &of->place;
}

static void refuse_length(struct command *c)
{
    if (!c->is_impossible)
        nagios_note(c->nagios, place_of(c), "left out: a command that is too long");
    c->is_impossible = true;
}

static const char *or_name(const char *value, const struct nagios_definition *host)
{
    return value != NULL ? value : nagios_get(host, "host_name");
}

static const char *user_macro(struct command *c, const char *number)
{
    int64_t n;
    if (!text_parse_int(number, 1, NAGIOS_USERS_MAX, &n))
        return NULL;
    if (c->nagios->users[n] != NULL)
        return c->nagios->users[n];
    if (n == 1)
        return "/usr/lib/nagios/plugins";
    nagios_note(c->nagios, place_of(c),
                "left out: $USER%d$ is not set; name resource.cfg, too, as a user who may read it",
                (int)n);
    c->is_impossible = true;
    return "";
}

static const char *arg_macro(struct command *c, const char *number)
{
    int64_t n;
    if (!text_parse_int(number, 1, NAGIOS_ARGS_MAX, &n))
        return NULL;
    c->is_used[n] = true;
    if (c->args[n] != NULL)
        return c->args[n];
    nagios_hint(c->nagios, place_of(c), "$ARG%d$ of '%.60s' is not set, and empty", (int)n,
                c->args[0]);
    return "";
}

/* "_SIZE 5" is $_HOSTSIZE$ or $_SERVICESIZE$. */
static const char *custom_value(const struct nagios_definition *definition, const char *name)
{
    char setting[64];
    text_format(setting, sizeof(setting), "_%s", name);
    const char *value = nagios_get(definition, setting);
    return value == NULL ? "" : value;
}

/* Of the host itself, or of another one that the macro names. */
static const char *host_macro(struct command *c, const char *name)
{
    static const char address_sign[] = {SIGN_ADDRESS, '\0'}, node_sign[] = {SIGN_NODE, '\0'};
    const struct nagios_definition *host = c->host;
    const char *colon = strchr(name, ':');
    char macro[64];
    text_format(macro, sizeof(macro), "%.*s", (int)strcspn(name, ":"), name);
    if (colon != NULL && colon[1] != '\0') {
        const struct nagios_entry *other = nagios_find(&c->nagios->by_name[NAGIOS_HOST], colon + 1);
        if (other == NULL)
            return NULL;
        host = other->value;
    }
    if (strcmp(macro, "HOSTADDRESS") == 0)
        return host == c->host && !host->has_own_address
                   ? address_sign
                   : or_name(nagios_get(host, "address"), host);
    if (strcmp(macro, "HOSTADDRESS6") == 0) /* of Icinga 1 */
        return or_name(
            nagios_get(host, nagios_get(host, "address6") != NULL ? "address6" : "address"), host);
    if (strcmp(macro, "HOSTNAME") == 0)
        return host == c->host && strcmp(host->slug, or_name(NULL, host)) == 0
                   ? node_sign
                   : or_name(NULL, host);
    if (strcmp(macro, "HOSTALIAS") == 0)
        return or_name(nagios_get(host, "alias"), host);
    if (strcmp(macro, "HOSTDISPLAYNAME") == 0)
        return or_name(nagios_get(host, "display_name"), host);
    return strncmp(macro, "_HOST", 5) == 0 ? custom_value(host, macro + 5) : NULL;
}

static const char *service_macro(const struct command *c, const char *name)
{
    if (c->service == NULL)
        return NULL;
    if (strcmp(name, "SERVICEDESC") == 0)
        return nagios_get(c->service, "service_description");
    if (strcmp(name, "SERVICEDISPLAYNAME") == 0) {
        const char *value = nagios_get(c->service, "display_name");
        return value != NULL ? value : nagios_get(c->service, "service_description");
    }
    return strncmp(name, "_SERVICE", 8) == 0 ? custom_value(c->service, name + 8) : NULL;
}

/* Ephor replaces those of messages when it sends one. */
static const char *notice_macro(const struct command *c, const char *name)
{
    if (strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != strlen(name))
        return strncmp(name, "_CONTACT", 8) == 0 ? custom_value(c->contact, name + 8) : NULL;
    return conf_arena_format(&c->nagios->arena, "%c%s%c", SIGN_MACRO, name, SIGN_MACRO);
}

static const char *date_macro(const struct command *c, const char *name)
{
    const char *format = c->nagios->date_format;
    int size = strcmp(name, "DATE") == 0 ? 8 : (int)strlen(format);
    if (strcmp(name, "TIMET") == 0)
        format = "%s";
    else if (strcmp(name, "TIME") == 0)
        format = "%H:%M:%S";
    else if (strcmp(name, "LONGDATETIME") == 0)
        format = "%a\\ %b\\ %d\\ %H:%M:%S\\ %Z\\ %Y";
    else if (strcmp(name, "DATE") != 0 && strcmp(name, "SHORTDATETIME") != 0)
        return NULL;
    return conf_arena_format(&c->nagios->arena, "%c%.*s%c", SIGN_DATE,
                             format == c->nagios->date_format ? size : (int)strlen(format), format,
                             SIGN_DATE);
}

/* Of Nagios, and with a value that only a running one has, or that nobody puts into a check. */
static bool is_macro(const char *name)
{
    static const char *const beginnings[] = {"ADMIN",
                                             "CONTACT",
                                             "EVENTSTARTTIME",
                                             "HOST",
                                             "ISVALIDTIME",
                                             "LAST",
                                             "LONG",
                                             "MAX",
                                             "NEXTVALIDTIME",
                                             "NOTIFICATION",
                                             "PROCESSSTARTTIME",
                                             "SERVICE",
                                             "TEMP",
                                             "TOTAL",
                                             NULL};
    static const char files[] = "MAINCONFIGFILE STATUSDATAFILE RETENTIONDATAFILE OBJECTCACHEFILE "
                                "LOGFILE RESOURCEFILE COMMANDFILE";
    size_t i = 0;
    while (beginnings[i] != NULL && !text_starts_with(name, beginnings[i]))
        i++;
    return beginnings[i] != NULL || text_has_word(files, name);
}

/* "$OTHER$" is a mistake, and Nagios runs the command with it: a shell then finds no variable of
 * that name. */
static const char *unknown_macro(struct command *c, const char *name)
{
    nagios_note(c->nagios, place_of(c), "'%.60s' contains $%.60s$, which is not a Nagios macro",
                c->args[0], name);
    return conf_arena_format(&c->nagios->arena, "$%s$", name);
}

/* The value of a macro; NULL: it is none, and the text stays. */
static const char *macro_value(struct command *c, const char *name)
{
    const char *value = NULL;
    if (name[0] == '\0')
        return "$";
    if (strncmp(name, "ARG", 3) == 0)
        value = arg_macro(c, name + 3);
    else if (strncmp(name, "USER", 4) == 0)
        value = user_macro(c, name + 4);
    if (value == NULL && c->contact != NULL)
        return notice_macro(c, name);
    if (value == NULL)
        value = host_macro(c, name);
    if (value == NULL)
        value = service_macro(c, name);
    if (value == NULL)
        value = date_macro(c, name);
    size_t size = strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
    if (value != NULL || size < 4 || strchr(":0123456789", name[size]) == NULL)
        return value;
    if (!is_macro(name))
        return unknown_macro(c, name);
    nagios_note(c->nagios, place_of(c),
                "left out: '%.60s' needs $%.60s$, which only a running Nagios has", c->args[0],
                name);
    c->is_impossible = true;
    return "";
}

static void expand(struct command *c, const char *text, struct buf *out)
{
    char name[128];
    while (*text != '\0') {
        size_t size = strcspn(text, "$");
        buf_append(out, text, size);
        text += size;
        if (*text == '\0')
            return;
        const char *end = strchr(text + 1, '$');
        const char *value = NULL;
        if (end != NULL && (size_t)(end - text) < sizeof(name)) {
            text_format(name, sizeof(name), "%.*s", (int)(end - text - 1), text + 1);
            value = macro_value(c, name);
        }
        if (value == NULL)
            nagios_hint(c->nagios, place_of(c), "a '$' without a macro is kept");
        buf_text(out, value == NULL ? "$" : value);
        text = value == NULL ? text + 1 : end + 1;
    }
}

/* ---------------------------------------------------------------- check_command */

/* "name!first!second", where "\!" does not end an argument. The name is in args[0]. */
static void split_args(struct command *c, const char *text)
{
    struct buf raw, value;
    buf_init(&raw, TEXT_MAX_BYTES);
    buf_init(&value, TEXT_MAX_BYTES);
    for (int n = 0; n <= NAGIOS_ARGS_MAX && text != NULL; n++) {
        buf_clear(&raw);
        buf_clear(&value);
        while (*text != '\0' && *text != '!') {
            text += text[0] == '\\' && text[1] == '!';
            buf_append(&raw, text++, 1);
        }
        text = *text == '!' ? text + 1 : NULL;
        if (n > 0)
            expand(c, buf_string(&raw), &value);
        if (raw.failed || value.failed)
            refuse_length(c);
        c->args[n] = conf_arena_text(&c->nagios->arena, buf_string(n > 0 ? &value : &raw));
    }
    buf_close(&raw);
    buf_close(&value);
}

static void report_unused(const struct command *c)
{
    for (int n = 1; n <= NAGIOS_ARGS_MAX; n++)
        if (c->args[n] != NULL && c->args[n][0] != '\0' && !c->is_used[n])
            nagios_hint(c->nagios, place_of(c), "$ARG%d$ is set, but '%.60s' does not use it", n,
                        c->args[0]);
}

/* ---------------------------------------------------------------- words */

static void put_quoted(struct buf *out, const char *text, size_t size)
{
    struct buf plain;
    buf_init(&plain, out->size_max);
    for (size_t i = 0; i < size; i++) {
        if (text[i] == SIGN_ADDRESS)
            buf_text(&plain, "$ADDRESS$");
        else if (text[i] == SIGN_NODE)
            buf_text(&plain, "$NODE$");
        else if (text[i] == SIGN_MACRO)
            buf_text(&plain, "$");
        else if (text[i] == '$')
            buf_text(&plain, "$$");
        else
            buf_append(&plain, text + i, 1);
    }
    buf_quote(out, buf_string(&plain));
    out->failed |= plain.failed;
    buf_close(&plain);
}

/* The next word, without its quotes. NULL: only a shell can tell what it is. */
static const char *next_word(const char *at, struct buf *word)
{
    static const char escaped[] = "\"\\$`";
    char quote = '\0';
    for (; *at != '\0' && (quote != '\0' || (*at != ' ' && *at != '\t')); at++) {
        if (quote == '\0' && (*at == '\'' || *at == '"')) {
            quote = *at;
            continue;
        }
        if (quote != '\0' && *at == quote) {
            quote = '\0';
            continue;
        }
        if (*at == SIGN_DATE)
            return NULL;
        if (quote == '\0' && (strchr("|&;<>()$`*?[", *at) != NULL ||
                              (word->size == 0 && strchr("#~!", *at) != NULL)))
            return NULL;
        if (quote == '"' && strchr("$`", *at) != NULL)
            return NULL;
        if (*at == '\\' && quote != '\'' && at[1] != '\0' &&
            (quote == '\0' || strchr(escaped, at[1]) != NULL))
            at++;
        buf_append(word, at, 1);
    }
    return quote == '\0' ? at : NULL;
}

static void put_program(struct command *c, const struct buf *word, struct buf *out)
{
    struct nagios *nagios = c->nagios;
    const char *name = buf_string(word), *path = name;
    if (name[0] == '\0' || strpbrk(name, "$\001\002\003") != NULL)
        path = NULL;
    else if (c->is_remote) /* Checks on nodes need a full path. */
        buf_text(out, name[0] == '/' ? "" : "\"/usr/bin/env\", ");
    else if (nagios->find_program != NULL)
        path = nagios->find_program(nagios, name);
    if (path != NULL) {
        put_quoted(out, path, strlen(path));
        if (name[0] == '/' && strcmp(name, path) != 0)
            nagios_note(nagios, place_of(c), "'%.100s' does not exist here; using '%.100s'", name,
                        path);
        if (!c->is_remote && nagios->needs_privileges != NULL && nagios->needs_privileges(path))
            nagios_note(nagios, place_of(c),
                        "'%.100s' is setuid or has file capabilities, but plugins get no more than "
                        "raw sockets: if it fails, set new_privileges = true, see ephor.conf(5)",
                        path);
        return;
    }
    nagios_note(nagios, place_of(c),
                "left out: there is no program '%.100s' here; install it, and import again", name);
    c->is_impossible = true;
}

static void put_word(struct command *c, const char *text, size_t size, struct buf *out)
{
    size_t before = out->size;
    buf_text(out, ", ");
    put_quoted(out, text, size);
    if (out->size - before > WORD_MAX_BYTES || out->failed)
        refuse_length(c);
}

/* False: only a shell can run it. */
static bool put_words(struct command *c, const char *text, struct buf *out)
{
    struct buf word;
    buf_init(&word, TEXT_MAX_BYTES);
    for (uint32_t count = 1; text != NULL && !c->is_impossible; count++) {
        text += strspn(text, " \t");
        if (*text == '\0' && count > 1)
            break;
        buf_clear(&word);
        text = next_word(text, &word);
        if (text == NULL || ++c->word_count > WORDS_MAX)
            text = NULL;
        else if (count > 1)
            put_word(c, buf_string(&word), word.size, out);
        else if (strchr(buf_string(&word), '=') != NULL) /* a variable for the program */
            text = NULL;
        else
            put_program(c, &word, out);
    }
    buf_close(&word);
    return text != NULL;
}

/* For a shell, which replaces nothing within single quotes. */
static void put_dates(const char *text, struct buf *out)
{
    bool is_date = false, is_double = false, is_single = false;
    for (; *text != '\0'; text++) {
        if (*text == SIGN_DATE) {
            is_date = !is_date;
            buf_text(out, is_single && is_date ? "'\"" : "");
            buf_text(out, is_date ? "$(date +" : ")");
            buf_text(out, is_single && !is_date ? "\"'" : "");
            continue;
        }
        is_single ^= *text == '\'' && !is_double;
        is_double ^= *text == '"' && !is_single;
        if (*text == '\\' && !is_single && text[1] != '\0')
            buf_append(out, text++, 1);
        buf_append(out, text, 1);
    }
}

static void put_command(struct command *c, const char *text, struct buf *out)
{
    struct buf words, line;
    buf_init(&words, TEXT_MAX_BYTES);
    buf_init(&line, TEXT_MAX_BYTES);
    if (c->environment != NULL) {
        expand(c, c->environment, &line);
        words.failed |= !put_words(c, buf_string(&line), &words);
        buf_text(&words, ", ");
        buf_clear(&line);
    }
    size_t start = words.size;
    if (!put_words(c, text, &words) && !words.failed) {
        buf_cut(&words, start);
        buf_text(&words, "\"/bin/sh\", \"-c\"");
        put_dates(text, &line);
        put_word(c, buf_string(&line), line.size, &words);
        nagios_hint(c->nagios, place_of(c), "'%.60s' needs a shell: its check runs one",
                    c->args[0]);
    }
    if (words.failed || line.failed)
        refuse_length(c);
    buf_format(out, "%scommand = [ %s ];", c->is_remote ? "via = \"ssh\"; " : "",
               buf_string(&words));
    if (conf_reports_once(buf_string(&words)))
        buf_text(out, " vantage = 1;");
    if (c->service == NULL && conf_resource_condition(buf_string(&words)) != NULL) {
        buf_text(out, " failover = false;");
        nagios_hint(c->nagios, place_of(c),
                    "'%.60s' measures disks, load or memory: it does not mark its node as down",
                    c->args[0]);
    }
    buf_close(&line);
    buf_close(&words);
}

/* ---------------------------------------------------------------- sudo */

/* Also behind variables and env. */
static bool begins_with_sudo(const char *text)
{
    for (size_t size = 1; size > 0; text += size) {
        text += strspn(text, " \t'");
        size = strcspn(text, " \t'");
        const char *name = text + size;
        while (name > text && name[-1] != '/')
            name--;
        if (text_starts_with(name, "sudo") && name + 4 == text + size)
            return true;
        if (memchr(text, '=', size) == NULL &&
            !(text_starts_with(name, "env") && name + 3 == text + size))
            return false;
    }
    return false;
}

static void put_privileges(const struct command *c, const char *text, struct buf *out)
{
    if (begins_with_sudo(text)) {
        buf_text(out, " new_privileges = true;");
        nagios_note(
            c->nagios, place_of(c),
            "'%.60s' runs sudo: its check has new_privileges = true; allow it in sudoers(5) "
            "to the user ephor-plugins",
            c->args[0]);
    } else if (text_has_word(text, "sudo")) {
        nagios_note(c->nagios, place_of(c),
                    "'%.60s' mentions sudo, which does not work in a plugin: if it runs it, set "
                    "new_privileges = true, see ephor.conf(5)",
                    c->args[0]);
    }
}

const char *nagios_command_line(const struct nagios *nagios, const struct nagios_definition *of,
                                const char *command)
{
    const struct nagios_entry *entry = nagios_find(&nagios->by_name[NAGIOS_COMMAND], command);
    return nagios_get(entry != NULL ? entry->value : of, "command_line");
}

bool nagios_command(struct nagios *nagios, const struct nagios_definition *host,
                    const struct nagios_definition *service, struct buf *out)
{
    const struct nagios_definition *of = service != NULL ? service : host;
    struct command c = {.nagios = nagios,
                        .host = host,
                        .service = service,
                        .environment = nagios_get(of, "environment"),
                        .is_remote = nagios_is_set(of, "via_ssh")};
    struct buf text;
    const char *check = nagios_get(of, "check_command");
    if (check == NULL) {
        nagios_note(nagios, place_of(&c), "left out: '%.100s' has no check_command",
                    nagios_get(of, service != NULL ? "service_description" : "host_name"));
        return false;
    }
    split_args(&c, check);
    const char *line = nagios_command_line(nagios, of, c.args[0]);
    if (line == NULL) {
        nagios_note(nagios, place_of(&c), "left out: there is no command '%.60s'", c.args[0]);
        return false;
    }
    buf_init(&text, TEXT_MAX_BYTES);
    expand(&c, line, &text);
    if (text.failed)
        refuse_length(&c);
    report_unused(&c);
    if (!c.is_impossible)
        put_command(&c, buf_string(&text), out);
    if (!c.is_impossible && !c.is_remote)
        put_privileges(&c, buf_string(&text), out);
    buf_close(&text);
    return !c.is_impossible;
}

bool nagios_notice_command(struct nagios *nagios, const struct nagios_definition *contact,
                           const char *command, struct buf *out)
{
    struct command c = {.nagios = nagios, .contact = contact};
    const struct nagios_entry *entry = nagios_find(&nagios->by_name[NAGIOS_COMMAND], command);
    const char *line = entry == NULL ? NULL : nagios_get(entry->value, "command_line");
    struct buf text;
    if (line == NULL)
        return false;
    c.args[0] = entry->key;
    buf_init(&text, TEXT_MAX_BYTES);
    expand(&c, line, &text);
    if (!c.is_impossible && !put_words(&c, buf_string(&text), out)) {
        nagios_note(nagios, place_of(&c),
                    "left out: '%.60s' needs a shell; write a script that reads the message from "
                    "NAGIOS_... in its environment",
                    command);
        c.is_impossible = true;
    }
    buf_close(&text);
    return !c.is_impossible;
}
