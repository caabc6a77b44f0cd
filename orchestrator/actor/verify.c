#include "orchestrator/actor/verify.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/readiness.h"
#include "orchestrator/actor/remote_check.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_replication.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

struct verify {
    struct actor_node *node;
    Ephor__Action *action; /* This is a copy, because discovery may replace the policy. */
    Ephor__Check check;
    char synchronous[12];
    bool is_done;
    char result[LINE_SIZE];
    char *argv[];
};

static unsigned count_more_lines(const char *text)
{
    unsigned count = 0;
    for (; (text = strchr(text, '\n')) != NULL; text++)
        count += text[1] != '\0' && text[1] != '\n';
    return count;
}

static void write_findings(const Ephor__RemoteCheckDone *done, char result[LINE_SIZE])
{
    const ProtobufCBinaryData *output = done->out.len > 1 ? &done->out : &done->err;
    const char *text = output->len == 0 ? "" : (const char *)output->data;
    char worst[TEXT_SIZE];
    unsigned more = count_more_lines(text);
    mask_sanitize(worst, sizeof(worst), text, strcspn(text, "\n"));
    if (worst[0] == '\0')
        text_format(result, LINE_SIZE, "verify ended with exit status %u", done->status);
    else if (more > 0)
        text_format(result, LINE_SIZE, "%s (and %u more: run verify on the node)", worst, more);
    else
        text_copy(result, LINE_SIZE, worst);
}

static void on_done(void *data, const Ephor__RemoteCheckDone *done)
{
    struct verify *verify = data;
    verify->is_done = true;
    if (done->unasked[0] != '\0')
        text_format(verify->result, LINE_SIZE, "verify was not run: %s", done->unasked);
    else if (done->timed_out)
        text_copy(verify->result, LINE_SIZE, "verify did not end in time");
    else if (done->status != 0)
        write_findings(done, verify->result);
}

struct verify *verify_begin(struct actor_node *node, size_t member)
{
    const struct actor *actor = node->actor;
    const Ephor__Replication *r =
        policy_replication_of(actor->policy, actor->findings[member].service);
    if (r == NULL || r->verify == NULL || r->verify->n_argv == 0)
        return NULL;
    size_t count = r->verify->n_argv;
    struct verify *verify = calloc(1, sizeof(*verify) + (count + 1) * sizeof(char *));
    PRE(verify != NULL);
    verify->node = node;
    verify->action = message_copy(r->verify);
    text_format(verify->synchronous, sizeof(verify->synchronous), "%u", r->synchronous);
    for (size_t i = 0; i < count; i++)
        verify->argv[i] = verify->action->argv[i];
    verify->argv[count] = verify->synchronous;
    ephor__check__init(&verify->check);
    verify->check.kind = EPHOR__CHECK_KIND__NODE_PLUGIN;
    verify->check.argv = verify->argv;
    verify->check.n_argv = count + 1;
    verify->check.timeout_ms = r->verify->timeout_ms;
    remote_checks_ask(node, &verify->check, XXH3_64bits(&r->service, sizeof(r->service)), on_done,
                      verify);
    return verify;
}

const char *verify_result(const struct verify *verify)
{
    return verify->is_done ? verify->result : NULL;
}

void verify_end(struct verify *verify)
{
    if (verify == NULL)
        return;
    remote_checks_abandon(verify->node, verify);
    ephor__action__free_unpacked(verify->action, NULL);
    free(verify);
}
