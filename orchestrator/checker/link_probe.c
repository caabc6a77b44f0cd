#include "orchestrator/checker/link_probe.h"

#include "orchestrator/base/err.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>

enum { GATEWAY, PEER, FIRST_VIP, QUESTIONS_MAX = FIRST_VIP + 8 };

struct link_probe {
    struct neighbours *neighbours;
    link_probe_cb *cb;
    void *data;
    struct timer *end;
    struct question questions[QUESTIONS_MAX];
    Ephor__LinkProbed result; /* asked_ms is 0 between probes. */
    char problem[TEXT_SIZE];
};

static void on_answer(void *data, const uint8_t mac[MAC_SIZE])
{
    (void)mac;
    *(protobuf_c_boolean *)data = true;
}

static void end_questions(struct link_probe *probe)
{
    for (size_t i = 0; i < QUESTIONS_MAX; i++)
        neighbours_end(probe->neighbours, &probe->questions[i]);
}

static void on_end(void *data)
{
    struct link_probe *probe = data;
    end_questions(probe);
    probe->result.ended_ms = now_mono_ms();
    probe->result.problem = probe->problem;
    probe->cb(probe->data, &probe->result);
    probe->result.asked_ms = 0;
}

/* The gateway is asked first, and determines the link on which the others have to be. */
static int ask(struct link_probe *probe, size_t i, const char *address)
{
    struct question *question = &probe->questions[i];
    struct segment segment;
    *question = (struct question){.names_us = i < FIRST_VIP,
                                  .cb = on_answer,
                                  .data = i == GATEWAY ? &probe->result.gateway_answers
                                                       : &probe->result.peer_answers};
    if (!neighbour_parse_address(address, &question->address))
        return ERR_NOT_FOUND;
    int err = segment_find(&question->address, &segment);
    if (err == ERR_OK && (segment.has_address ||
                          (i != GATEWAY && segment.index != probe->questions[GATEWAY].segment)))
        err = ERR_NOT_FOUND;
    return err == ERR_OK ? neighbours_ask(probe->neighbours, question, &segment) : err;
}

static bool ask_required(struct link_probe *probe, size_t i, const char *address)
{
    int err = ask(probe, i, address);
    if (err == ERR_NOT_FOUND)
        text_format(probe->problem, sizeof(probe->problem), "%s is not a neighbour on %s", address,
                    i == GATEWAY ? "any link" : "the link of the gateway");
    else if (err != ERR_OK)
        text_format(probe->problem, sizeof(probe->problem), "cannot ask for %s: %s", address,
                    err == ERR_CLOSED ? "the link is down" : err_text(err));
    return err == ERR_OK;
}

void link_probe_start(struct link_probe *probe, const Ephor__LinkProbe *request)
{
    if (probe->result.asked_ms != 0)
        return;
    ephor__link_probed__init(&probe->result);
    probe->result.asked_ms = now_mono_ms();
    probe->problem[0] = '\0';
    timer_start(probe->end, request->wait_ms, 0);
    if (!ask_required(probe, GATEWAY, request->gateway) ||
        !ask_required(probe, PEER, request->peer))
        return;
    for (size_t i = 0; i < request->n_vips && FIRST_VIP + i < QUESTIONS_MAX; i++)
        ask(probe, FIRST_VIP + i, request->vips[i]); /* It may be here, or on another link. */
}

struct link_probe *link_probe_new(struct loop *loop, struct neighbours *neighbours,
                                  link_probe_cb *cb, void *data)
{
    struct link_probe *probe = calloc(1, sizeof(*probe));
    if (probe == NULL)
        return NULL;
    *probe = (struct link_probe){
        .neighbours = neighbours, .cb = cb, .data = data, .end = timer_new(loop, on_end, probe)};
    if (probe->end != NULL)
        return probe;
    free(probe);
    return NULL;
}

void link_probe_free(struct link_probe *probe)
{
    if (probe == NULL)
        return;
    end_questions(probe);
    timer_free(probe->end);
    free(probe);
}
