#include "orchestrator/status/view/ssh_errors.h"

#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

void ssh_errors_close(struct ssh_errors *errors)
{
    free(errors->list);
    *errors = (struct ssh_errors){.list = NULL};
}

static struct ssh_error *find(const struct ssh_errors *errors, const char *node, uint32_t seat)
{
    for (uint32_t i = 0; i < errors->count; i++)
        if (errors->list[i].seat == seat && strcmp(errors->list[i].node, node) == 0)
            return &errors->list[i];
    return NULL;
}

void ssh_errors_note(struct ssh_errors *errors, const Ephor__Reach *reach)
{
    struct ssh_error *error = find(errors, reach->node, reach->controller);
    if (error != NULL)
        *error = errors->list[--errors->count];
    if (reach->reachable || errors->count == SSH_ERRORS_MAX)
        return;
    struct ssh_error *list = realloc(errors->list, (errors->count + 1) * sizeof(*list));
    if (list == NULL)
        return;
    errors->list = list;
    error = &list[errors->count++];
    error->seat = reach->controller;
    text_copy(error->node, sizeof(error->node), reach->node);
    text_copy_words(error->text, sizeof(error->text), reach->text);
}

const char *ssh_errors_find(const struct ssh_errors *errors, const char *node, uint32_t seat)
{
    const struct ssh_error *error = find(errors, node, seat);
    return error == NULL ? NULL : error->text;
}
