/* A command of the users' own, without a shell: what it is about stands in its words, in its
 * environment and, as JSON, on its standard input. */
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/status/notify/nagios_macros.h"
#include "orchestrator/status/notify/notice_text.h"
#include "orchestrator/status/notify/parcel.h"
#include "orchestrator/sys/http/http_proxy.h"
#include "orchestrator/sys/process/exec.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum { SAID_MAX = 4096, WORD_MAX = 128 << 10, ENV_VALUE_MAX = DETAILS_MAX, QUOTE_SIZE = 300 };

struct run {
    struct parcel *parcel; /* NULL: nobody waits for it any more */
    struct exec *exec;
};

/* ---------------------------------------------------------------- words and environment */

static void free_words(char **words)
{
    for (size_t i = 0; words != NULL && words[i] != NULL; i++)
        free(words[i]);
    free(words);
}

/* NULL with e: something is wrong with a word. */
static char **expand_words(const Ephor__Receiver *receiver, const struct notice *notice,
                           struct errbuf *e)
{
    char **words = calloc(receiver->n_command + 1, sizeof(*words));
    err_set(e, ERR_NOMEM, "%s", err_text(ERR_NOMEM));
    for (size_t i = 0; words != NULL && i < receiver->n_command; i++) {
        struct buf word;
        buf_init(&word, WORD_MAX);
        if (nagios_expand(receiver, notice, receiver->command[i], &word, e) == ERR_OK)
            words[i] = strdup(buf_string(&word));
        buf_close(&word);
        if (words[i] == NULL) {
            free_words(words);
            return NULL;
        }
    }
    return words;
}

static void add_env(char **env, size_t *count, const char *prefix, const char *name,
                    const struct buf *value)
{
    struct buf line;
    buf_init(&line, ENV_VALUE_MAX + 100);
    buf_text(&line, prefix);
    for (const char *c = name; *c != '\0'; c++)
        buf_format(&line, "%c", toupper((unsigned char)*c));
    buf_text(&line, "=");
    buf_text(&line, buf_string(value));
    if (*count < EXEC_ENV_MAX - 4 && line.data != NULL && !line.failed)
        env[(*count)++] = strdup(line.data);
    buf_close(&line);
}

/* NAGIOS_*, EPHOR_* and the proxies; NULL: no memory. */
static char **environment(const Ephor__Receiver *receiver, const struct notice *notice)
{
    char **env = calloc(EXEC_ENV_MAX + 1, sizeof(*env));
    size_t count = 0;
    struct http_proxy_env proxies;
    struct buf value;
    if (env == NULL)
        return NULL;
    http_proxy_env_init(&proxies);
    for (; proxies.lines[count] != NULL; count++)
        env[count] = proxies.lines[count];
    buf_init(&value, ENV_VALUE_MAX);
    for (const char *const *name = notice_word_names(); *name != NULL; name++) {
        buf_clear(&value);
        notice_word(notice, NULL, *name, &value);
        add_env(env, &count, "EPHOR_", *name, &value);
    }
    for (const char *const *name = nagios_macro_names(); *name != NULL; name++) {
        buf_clear(&value);
        nagios_macro(receiver, notice, *name, &value);
        add_env(env, &count, "NAGIOS_", *name, &value);
    }
    buf_close(&value);
    return env;
}

int delivery_command_check(char *const *words, size_t count, struct errbuf *e)
{
    static const struct notice notice = {.kind = NOTICE_TEST};
    Ephor__Receiver receiver = EPHOR__RECEIVER__INIT;
    receiver.command = (char **)(uintptr_t)words;
    receiver.n_command = count;
    char **expanded = expand_words(&receiver, &notice, e);
    bool is_path = expanded != NULL && count > 0 && expanded[0][0] == '/';
    free_words(expanded);
    if (expanded != NULL && !is_path)
        return err_set(e, ERR_INVALID,
                       "'%s' is not a program: the first word must be an absolute path",
                       count > 0 ? words[0] : "");
    return expanded != NULL ? ERR_OK : ERR_INVALID;
}

/* ---------------------------------------------------------------- running */

/* The first line it said, of its errors if there are any. */
static void quote(const struct exec_result *result, char text[QUOTE_SIZE])
{
    const char *said = result->err_size > 0 ? result->err : result->out;
    mask_sanitize(text, QUOTE_SIZE, said, strcspn(said, "\r\n"));
}

static void on_done(void *data, const struct exec_result *result)
{
    struct run *run = data;
    struct parcel *parcel = run->parcel;
    char said[QUOTE_SIZE], limit[32];
    free(run);
    if (parcel == NULL)
        return;
    parcel->run = NULL;
    quote(result, said);
    text_from_duration(limit, sizeof(limit), parcel->receiver->timeout_ms);
    const char *colon = said[0] != '\0' ? ": " : "";
    if (result->end == EXEC_TIMEOUT)
        parcel_end(parcel, ERR_TIMEOUT, true, "the command took longer than %s and was ended%s%s",
                   limit, colon, said);
    else if (result->end != EXEC_EXITED)
        parcel_end(parcel, ERR_CANCELED, true, "the command was ended by signal %d%s%s",
                   result->code, colon, said);
    else if (result->code != 0)
        parcel_end(parcel, ERR_DENIED, true, "the command ended with status %d%s%s", result->code,
                   colon, said);
    else
        parcel_end(parcel, ERR_OK, false, "%s", said);
}

/* As many problems as a pipe may have to hold. */
static void write_input(struct parcel *parcel, struct exec *exec)
{
    uint32_t items = parcel->notice.item_count;
    notice_json(&parcel->notice, items, &parcel->text);
    while (parcel->text.size >= EXEC_INPUT_MAX && items > 0) {
        items /= 2;
        buf_clear(&parcel->text);
        notice_json(&parcel->notice, items, &parcel->text);
    }
    exec_write(exec, buf_string(&parcel->text), parcel->text.size);
    exec_close_input(exec);
}

static void drop(struct parcel *parcel)
{
    if (parcel->run == NULL)
        return;
    parcel->run->parcel = NULL;
    exec_cancel(parcel->run->exec);
}

void delivery_command(struct parcel *parcel)
{
    struct errbuf e = {.text = ""};
    struct run *run = calloc(1, sizeof(*run));
    char **words = expand_words(parcel->receiver, &parcel->notice, &e);
    char **env = words != NULL ? environment(parcel->receiver, &parcel->notice) : NULL;
    int err = words == NULL ? ERR_INVALID : ERR_NOMEM;
    if (run != NULL && env != NULL && words[0] != NULL) {
        run->parcel = parcel;
        struct exec_params params = {.argv = (const char *const *)words,
                                     .env = (const char *const *)env,
                                     .timeout_ms = parcel->receiver->timeout_ms,
                                     .out_max = SAID_MAX,
                                     .err_max = SAID_MAX,
                                     .has_input = true,
                                     .on_done = on_done,
                                     .data = run};
        err = exec_start(&run->exec, parcel_loop(parcel), &params, NULL, &e);
    }
    free_words(words);
    free_words(env);
    if (err == ERR_OK) {
        parcel->run = run;
        parcel->drop = drop;
        write_input(parcel, run->exec);
        return;
    }
    free(run);
    parcel_end(parcel, err, err != ERR_INVALID, "%s", e.text);
}
