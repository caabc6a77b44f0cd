#include "orchestrator/ctl/config/cluster_state.h"

#include "orchestrator/base/text.h"
#include "orchestrator/proto/compressed.h"

enum { FETCH_MS = 2000 };

static int fetch(const struct ctl *ctl, const char *path, struct api_answer *answer,
                 struct errbuf *e)
{
    int err = api_call_server(&ctl->server, path, NULL, FETCH_MS, answer, e);
    if (err != ERR_OK || answer->status == 200)
        return err;
    if (answer->status == 401 || answer->status == 403)
        return err_set(e, ERR_DENIED, "only operators may read the state of the cluster");
    return err_set(e, ERR_REFUSED, "ephord does not provide its state (HTTP status %u)",
                   answer->status);
}

int cluster_state_fetch(const struct ctl *ctl, struct cluster_state *c, struct errbuf *e)
{
    char path[80];
    int err = fetch(ctl, "/api/v1/config/state", &c->state, e);
    if (err != ERR_OK)
        return err;
    c->snapshot = ephor__snapshot__unpack(NULL, c->state.body.size,
                                          (const uint8_t *)buf_string(&c->state.body));
    if (c->snapshot == NULL)
        return err_set(e, ERR_PROTOCOL, "the state that ephord sent cannot be read");
    if (c->snapshot->policy.len > 0) /* It has the discovered nodes. */
        return ERR_OK;
    text_format(path, sizeof(path), "/api/v1/config/policy?number=%llu",
                (unsigned long long)c->snapshot->policy_index);
    return fetch(ctl, path, &c->policy, e);
}

int cluster_state_restore(const struct cluster_state *c, struct machine *machine, struct errbuf *e)
{
    const ProtobufCBinaryData policy = bytes_of_buf(&c->policy.body);
    machine->at_hand = policy.len == 0 ? NULL : shared_bytes_take(&policy, -1);
    int err = machine_become(machine, 0, 0, c->snapshot, e);
    shared_bytes_drop(machine->at_hand);
    machine->at_hand = NULL;
    return err;
}

void cluster_state_close(struct cluster_state *c)
{
    ephor__snapshot__free_unpacked(c->snapshot, NULL);
    api_answer_close(&c->state);
    api_answer_close(&c->policy);
}
