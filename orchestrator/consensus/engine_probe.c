#include "orchestrator/consensus/engine_probe.h"

#include <stdlib.h>

struct engine_probe {
    const struct backend_ops *ops;
    void *backend;
    uint32_t leader;
    bool is_leader, is_asking;
    enum backend_request next;
    int err;
    struct errbuf text;
};

static int judge_read(struct engine_probe *probe, const struct backend_answer *answer)
{
    if (answer->count > 0 || answer->has_more || answer->last > 0)
        return err_set(&probe->text, ERR_EXISTS,
                       "%s already holds a log; delete it there if no cluster uses it, or choose "
                       "another quorum.prefix",
                       probe->ops->name);
    if (probe->is_leader)
        probe->next = BACKEND_ACQUIRE;
    else if (answer->holder == probe->leader)
        return ERR_OK;
    return err_set(&probe->text, ERR_AGAIN, "%s",
                   probe->is_leader ? "it has not got the lock yet"
                                    : "it does not see the leader's lock: all controllers need the "
                                      "same servers and the same quorum.prefix");
}

static void on_answer(void *data, enum backend_request request, const struct backend_answer *answer)
{
    struct engine_probe *probe = data;
    bool is_final = answer->err == ERR_DENIED || answer->err == ERR_INVALID;
    probe->is_asking = false;
    probe->next = answer->err == ERR_OK && request != BACKEND_READ ? BACKEND_CONFIRM : BACKEND_READ;
    if (answer->err == ERR_AGAIN)
        probe->err = err_set(&probe->text, ERR_AGAIN, "another controller has the lock in %s",
                             probe->ops->name);
    else if (answer->err != ERR_OK)
        probe->err = err_set(&probe->text, is_final ? answer->err : ERR_AGAIN, "%s: %s",
                             probe->ops->name, answer->text);
    else
        probe->err = request == BACKEND_READ ? judge_read(probe, answer) : ERR_OK;
}

int engine_probe_look(struct engine_probe *probe, struct errbuf *e)
{
    *e = probe->text;
    if (probe->is_asking || (probe->err != ERR_OK && probe->err != ERR_AGAIN))
        return probe->err;
    probe->is_asking = true;
    if (probe->next == BACKEND_READ)
        probe->ops->read(probe->backend, 1);
    else if (probe->next == BACKEND_ACQUIRE)
        probe->ops->acquire(probe->backend);
    else
        probe->ops->confirm(probe->backend);
    return probe->err;
}

struct engine_probe *engine_probe_new(struct loop *loop, const struct backend_ops *ops,
                                      const struct backend_params *params, uint32_t leader,
                                      struct errbuf *e)
{
    struct engine_probe *probe = malloc(sizeof(*probe));
    struct backend_params own = *params;
    if (probe == NULL) {
        err_set(e, ERR_NOMEM, "out of memory");
        return NULL;
    }
    *probe = (struct engine_probe){.ops = ops,
                                   .leader = leader,
                                   .is_leader = leader == params->controller,
                                   .next = BACKEND_READ};
    probe->err = err_set(&probe->text, ERR_AGAIN, "%s does not answer", ops->name);
    own.on_answer = on_answer;
    own.data = probe;
    if (ops->open(loop, &own, &probe->backend, e) == ERR_OK)
        return probe;
    free(probe);
    return NULL;
}

void engine_probe_free(struct engine_probe *probe)
{
    if (probe != NULL)
        probe->ops->close(probe->backend);
    free(probe);
}
