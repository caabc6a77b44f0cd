#include "orchestrator/actor/upkeep.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/remote_check.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

enum { UPKEEP_MS = 30000 };

/* One failure is normal while a server restarts. */
static void on_done(void *data, const Ephor__RemoteCheckDone *done)
{
    struct upkeep *upkeep = data;
    const char *message = done->err.len > 1 ? (const char *)done->err.data : "it gives no reason";
    bool has_failed = done->unasked[0] != '\0' || done->timed_out || done->status != 0;
    char said[TEXT_SIZE];
    if (done->unasked[0] != '\0' || done->timed_out)
        message = done->timed_out ? "no answer in time" : done->unasked;
    mask_sanitize(said, sizeof(said), message, strcspn(message, "\n"));
    upkeep->failure[0] = '\0';
    if (has_failed && upkeep->has_failed)
        text_format(upkeep->failure, TEXT_SIZE, "maintain fails: %s", said);
    upkeep->has_failed = has_failed;
    upkeep->is_open = false;
}

static void compose(Ephor__Check *check, const Ephor__Action *command, char *const nodes[],
                    size_t count, size_t own)
{
    ephor__check__init(check);
    check->kind = EPHOR__CHECK_KIND__NODE_PLUGIN;
    check->timeout_ms = command->timeout_ms;
    check->argv = calloc(command->n_argv + count, sizeof(check->argv[0]));
    PRE(check->argv != NULL);
    for (size_t i = 0; i < command->n_argv; i++)
        check->argv[check->n_argv++] = command->argv[i];
    check->argv[check->n_argv++] = nodes[own];
    for (size_t i = 0; i < count; i++)
        if (i != own)
            check->argv[check->n_argv++] = nodes[i];
}

void upkeep_run(struct upkeep *upkeep, struct actor *actor, const Ephor__Action *command,
                char *const nodes[], size_t count, size_t own)
{
    Ephor__Check *check = &upkeep->check;
    if (!upkeep->is_allowed || upkeep->is_open || now_mono_ms() < upkeep->due_ms)
        return;
    struct actor_node *node = actor_find_node(actor, nodes[own]);
    if (node == NULL)
        return;
    if (check->argv == NULL)
        compose(check, command, nodes, count, own);
    uint64_t question = 0;
    for (size_t i = 0; i < check->n_argv; i++)
        question = XXH3_64bits_withSeed(check->argv[i], strlen(check->argv[i]), question);
    upkeep->is_open = true;
    upkeep->due_ms = now_mono_ms() + UPKEEP_MS;
    remote_checks_ask(node, check, question, on_done, upkeep);
}

void upkeep_close(struct upkeep *upkeep)
{
    free(upkeep->check.argv);
    upkeep->check.argv = NULL;
}
