#include "checks/plugin_names.h"

#include "checks/cause.h"
#include "orchestrator/base/text.h"
#include "orchestrator/base/url.h"
#include "orchestrator/sys/net/known_names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

struct named_run {
    struct check_run *run;
    observation_cb *cb;
    void *data;
    struct known_names *names;
    uint64_t command;
    bool has_address;
    char host[DNS_NAME_SIZE];
};

/* Returns where a word has the name of a node, or NULL. It knows "HOST", "HOST:PORT", URLs, and
 * these as the value of an option such as "--host=". */
static const char *find_node(const struct known_names *names, const char *word,
                             char host[DNS_NAME_SIZE])
{
    uint16_t port;
    const char *at = url_find_host(word, host, DNS_NAME_SIZE, &port);
    if (at == NULL) {
        const char *equals = strchr(word, '=');
        at = equals == NULL ? word : equals + 1;
        text_format(host, DNS_NAME_SIZE, "%.*s", (int)strcspn(at, ":"), at);
    }
    return known_names_has_expected(names, host) ? at : NULL;
}

/* Returns the word itself, or a new one with an address. */
static char *substitute(struct named_run *named, char *word)
{
    char host[DNS_NAME_SIZE], address[NAME_ADDRESS_SIZE], *fresh;
    const char *at = find_node(named->names, word, host);
    if (at == NULL)
        return word;
    known_names_use(named->names, host, 0); /* This lookup shows how that of the plugin fares. */
    if (!known_names_substitute(named->names, host, NAME_FRESH_MS, address))
        return word;
    const char *rest = at + strlen(host);
    bool has_brackets =
        strchr(address, ':') != NULL && (*rest == ':' || strstr(word, "://") != NULL);
    if (asprintf(&fresh, has_brackets ? "%.*s[%s]%s" : "%.*s%s%s", (int)(at - word), word, address,
                 rest) < 0)
        return word;
    named->has_address = true;
    text_copy(named->host, sizeof(named->host), host);
    return fresh;
}

static bool may_be_due_to_name(const struct named_run *named, const struct observation *o)
{
    char address[NAME_ADDRESS_SIZE];
    struct observation literal = *o;
    literal.has_known_words = true; /* A refusal of any plugin shows that it had an address. */
    Ephor__Cause cause = cause_of(&literal);
    if (cause == EPHOR__CAUSE__CAUSE_REFUSED || cause == EPHOR__CAUSE__CAUSE_UNREACHABLE ||
        cause == EPHOR__CAUSE__CAUSE_LOCAL)
        return false;
    if (named->has_address)
        return !known_names_has_proof(named->names, named->host, named->command);
    return known_names_substitute(named->names, named->host, NAME_PATIENCE_MS, address);
}

static void on_observation(void *data, const struct observation *o)
{
    const struct named_run named = *(struct named_run *)data;
    free(data);
    if (o->state == EPHOR__STATE__STATE_OK && named.has_address)
        known_names_add_proof(named.names, named.host, named.command);
    else if (o->state != EPHOR__STATE__STATE_OK && may_be_due_to_name(&named, o))
        check_set_result(named.run, EPHOR__STATE__STATE_UNKNOWN, "resolve",
                         "name '%s' does not resolve%s: %s", named.host,
                         named.has_address ? ", and the plugin fails with its last address" : "",
                         o->output);
    named.cb(named.data, &named.run->observation);
}

static int start_named(struct named_run *named, const Ephor__Check *check)
{
    Ephor__Check changed = *check;
    changed.argv = calloc(check->n_argv, sizeof(char *));
    if (changed.argv == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < check->n_argv; i++) {
        char *word = check->argv[i];
        named->command = XXH3_64bits_withSeed(word, strlen(word), named->command);
        changed.argv[i] = i == 0 ? word : substitute(named, word);
    }
    int err = named->run->ops->start(named->run, &changed);
    for (size_t i = 0; i < check->n_argv; i++)
        if (changed.argv[i] != check->argv[i])
            free(changed.argv[i]);
    free(changed.argv);
    return err;
}

int plugin_names_start(struct check_run *run, const Ephor__Check *check)
{
    struct named_run found = {
        .run = run, .cb = run->cb, .data = run->data, .names = loop_names(run->context->loop)};
    size_t i = 1;
    while (i < check->n_argv && find_node(found.names, check->argv[i], found.host) == NULL)
        i++;
    if (i >= check->n_argv)
        return run->ops->start(run, check);
    struct named_run *named = malloc(sizeof(*named));
    if (named == NULL)
        return ERR_NOMEM;
    *named = found;
    run->cb = on_observation;
    run->data = named;
    int err = start_named(named, check);
    if (err != ERR_OK)
        free(named);
    return err;
}
