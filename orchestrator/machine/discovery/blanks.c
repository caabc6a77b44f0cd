#include "orchestrator/machine/discovery/blanks.h"

#include "orchestrator/base/selector.h"
#include "orchestrator/base/text.h"

#include <string.h>

static const char *find_in(char *const *labels, size_t count, const char *name)
{
    size_t size = strcspn(name, "=");
    for (size_t i = 0; i < count; i++)
        if (strncmp(labels[i], name, size) == 0 && labels[i][size] == '=')
            return labels[i] + size + 1;
    return NULL;
}

char *instance_next_label(const struct instance *instance, size_t *at)
{
    const Ephor__Source *source = instance->source;
    if (*at < source->n_labels)
        return source->labels[(*at)++];
    while (*at < source->n_labels + instance->target.n_labels) {
        char *label = instance->target.labels[(*at)++ - source->n_labels];
        if (find_in(source->labels, source->n_labels, label) == NULL)
            return label;
    }
    return NULL;
}

static const char *instance_label(const struct instance *instance, const char *name)
{
    const char *fixed = find_in(instance->source->labels, instance->source->n_labels, name);
    return fixed != NULL ? fixed
                         : find_in(instance->target.labels, instance->target.n_labels, name);
}

static void find_label(const void *instance, const char *name, char value[LABEL_SIZE])
{
    const char *found = instance_label(instance, name);
    if (found != NULL)
        text_copy(value, LABEL_SIZE, found);
}

static bool has_term(char *const *labels, size_t count, const char *term)
{
    for (size_t i = 0; i < count; i++) {
        size_t at = 0;
        while (labels[i][at] != '\0' && labels[i][at] == term[at])
            at++;
        if (labels[i][at] == '\0')
            return true;
    }
    return false;
}

/* Each node is tried against each service. Most selectors begin with a label that it does not have,
 * which is seen without parsing them. */
static bool may_match(const struct instance *instance, const char *selector)
{
    const char *sign = selector;
    while (*sign != '\0' && *sign != '=' && *sign != '!' && *sign != ' ')
        sign++;
    return *sign != '=' || has_term(instance->target.labels, instance->target.n_labels, selector) ||
           has_term(instance->source->labels, instance->source->n_labels, selector) ||
           (sign[1] == 'f' && text_starts_with(sign, "=false"));
}

bool instance_matches(const struct instance *instance, char *const *selectors, size_t count)
{
    struct selector selector;
    for (size_t i = 0; i < count; i++)
        if (may_match(instance, selectors[i]) && selector_read(selectors[i], &selector) &&
            selector_matches(&selector, find_label, instance))
            return true;
    return count == 0;
}

/* A source must not add an option to a command, or turn the host of a URL into its user. */
static const char *usable_label(const struct instance *instance, const char *name,
                                const char *fallback)
{
    const char *value = instance_label(instance, name);
    if (value == NULL)
        return fallback == NULL || fallback[0] == '\0' ? NULL : fallback;
    bool is_fixed = find_in(instance->source->labels, instance->source->n_labels, name) != NULL;
    return is_fixed || (strchr("-+.", value[0]) == NULL && strchr(value, '@') == NULL) ? value
                                                                                       : NULL;
}

static const char *value_of(const struct instance *instance, const char *name, const char *fallback,
                            char room[LABEL_SIZE])
{
    const Ephor__Target *target = &instance->target;
    if (strcmp(name, ":node") == 0)
        return target->name;
    if (strcmp(name, ":host") == 0 && strchr(target->address, ':') != NULL)
        text_format(room, LABEL_SIZE, "[%s]", target->address);
    else if (strcmp(name, "port") == 0 && target->port != 0)
        text_format(room, LABEL_SIZE, "%u", target->port);
    else
        return name[0] == ':' ? target->address : usable_label(instance, name, fallback);
    return room;
}

bool blanks_fill(const char *text, const struct instance *instance, struct buf *out,
                 char missing[NAME_SIZE])
{
    for (const char *begin; (begin = strstr(text, BLANK_BEGIN)) != NULL;) {
        char blank[2 * LABEL_SIZE] = "", room[LABEL_SIZE], *fallback = blank;
        const char *inside = begin + strlen(BLANK_BEGIN);
        size_t size = strcspn(inside, "}");
        if (inside[size] == '\0' || size >= sizeof(blank))
            break;
        memcpy(blank, inside, size);
        strsep(&fallback, "=");
        const char *value = value_of(instance, blank, fallback, room);
        if (value == NULL) {
            text_copy(missing, NAME_SIZE, blank);
            return false;
        }
        if (out != NULL) {
            buf_append(out, text, (size_t)(begin - text));
            buf_text(out, value);
        }
        text = inside + size + 1;
    }
    if (out != NULL)
        buf_text(out, text);
    return true;
}

char **blanks_place(Ephor__Check *check, size_t i)
{
    char **const single[] = {&check->id, &check->host, &check->url, &check->http_host};
    if (i < sizeof(single) / sizeof(single[0]))
        return single[i];
    i -= sizeof(single) / sizeof(single[0]);
    if (i < check->n_argv)
        return &check->argv[i];
    i -= check->n_argv;
    return i < check->n_params ? &check->params[i] : NULL;
}
