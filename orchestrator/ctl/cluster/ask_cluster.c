/* ephorctl cluster remove, promote, transfer and others: change the members, or the leader. */
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/ctl/setup/tie_breaker.h"

#include <stdio.h>
#include <string.h>

static int post(const struct ctl *ctl, enum handler handler, const char *name)
{
    json_t *body = json_object();
    if (name != NULL)
        json_object_set_new(body, "name", json_string(name));
    return ctl_request(ctl, handler, body);
}

int ask_cluster_remove(const struct ctl *ctl)
{
    if (!ctl->is_json)
        printf("%s will leave the cluster; its disk is not changed.\nTo return, it has to be added "
               "again with an empty state directory.\n",
               ctl->operands[1]);
    if (!ask_yes(ctl, "Remove it?"))
        return CTL_FAILED;
    struct ctl patient = *ctl;
    patient.patience_ms = ELECTION_MS; /* it may have been the leader, stopped a moment ago */
    return post(&patient, HANDLER_CLUSTER_REMOVE, ctl->operands[1]);
}

int ask_cluster_promote(const struct ctl *ctl)
{
    return post(ctl, HANDLER_CLUSTER_PROMOTE, ctl->operands[1]);
}

int ask_cluster_engine(const struct ctl *ctl)
{
    if (!ctl->is_json)
        printf("If all controllers are ready for it, the log moves to %s and a new leader is "
               "chosen.\nAddresses stay where they are.\n",
               ctl->operands[1]);
    if (!ask_yes(ctl, "Switch?"))
        return CTL_FAILED;
    return post(ctl, HANDLER_CLUSTER_ENGINE, ctl->operands[1]);
}

int ask_cluster_transfer(const struct ctl *ctl)
{
    return post(ctl, HANDLER_CLUSTER_TRANSFER, ctl->operand_count > 1 ? ctl->operands[1] : NULL);
}

/* A takeover is urgent, so it goes on without an answer. */
static void warn_of_running_partner(const struct ctl *ctl)
{
    enum { ANSWER_MS = 2000 };
    struct errbuf e;
    json_t *cluster = ctl_ask(ctl, "/api/v1/cluster", ANSWER_MS, &e);
    if (json_flag(json_object_get(cluster, "pair"), "blocked"))
        puts("The other machine is NOT off: its controller is heard, but the two cannot connect.");
    json_decref(cluster);
}

int ask_cluster_takeover(const struct ctl *ctl)
{
    if (!ctl->is_json)
        warn_of_running_partner(ctl);
    if (!ctl->is_json)
        puts("A takeover lets this controller go on without the other one, which rejoins later.\n"
             "Make sure that the other machine is off or disconnected from all clients:\n"
             "otherwise both machines will answer for the addresses.");
    if (!ctl->is_json && ctl->accepts_loss)
        puts("Services with data will go on from what this controller knows. Clients will miss\n"
             "all writes that only the other machine has.");
    if (!ask_yes(ctl, "Take over?"))
        return CTL_FAILED;
    return ctl_request(ctl, HANDLER_CLUSTER_TAKEOVER,
                       json_pack("{s:o*, s:o*}", "accept_loss",
                                 ctl->accepts_loss ? json_true() : NULL, "force",
                                 ctl->forces ? json_true() : NULL));
}

int ask_cluster_clear_dropped(const struct ctl *ctl)
{
    return post(ctl, HANDLER_CLUSTER_CLEAR_DROPPED, NULL);
}

int ask_cluster_tie_breaker(const struct ctl *ctl)
{
    char bare[ADDRESS_SIZE];
    json_t *body = json_object();
    if (strcmp(ctl->operands[1], "fence") == 0)
        json_object_set_new(body, "fence", json_true());
    else if (strcmp(ctl->operands[1], "none") != 0)
        json_object_set_new(body, "gateway",
                            json_string(tie_breaker_drop_zone(ctl->operands[1], bare)));
    if (ctl->setup.is_strict)
        json_object_set_new(body, "strict", json_true());
    return ctl_request(ctl, HANDLER_CLUSTER_TIE_BREAKER, body);
}
