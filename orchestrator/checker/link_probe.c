#include "orchestrator/checker/link_probe.h"

#include "orchestrator/base/err.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum { GATEWAY, PEER, FIRST_VIP, QUESTIONS_MAX = FIRST_VIP + 8 };
enum {
    CLUSTER_SIZE = 4, /* A beacon begins with its cluster. */
    BEACONS_MAX = 64, /* So many are passed on between two probes. */
};

struct target {
    Ephor__VipAnswer *answer;
    uint8_t own_mac[MAC_SIZE]; /* only if this machine has the address */
};

struct link_probe {
    struct neighbours *neighbours;
    link_probe_cb *cb;
    void *data;
    struct timer *end;
    struct question questions[QUESTIONS_MAX];
    struct target targets[QUESTIONS_MAX];
    Ephor__VipAnswer answers[QUESTIONS_MAX];
    Ephor__LinkProbed result; /* asked_ms is 0 between probes. */
    char problem[TEXT_SIZE];
    uint8_t beacon[BEACON_SIZE];
    uint32_t beacon_count;
    struct ip_address peer;
    bool has_peer;
};

static void on_answer(void *data, const uint8_t mac[MAC_SIZE])
{
    struct target *target = data;
    if (memcmp(mac, target->own_mac, MAC_SIZE) != 0) /* IPv6 answers its own question. */
        *target->answer = EPHOR__VIP_ANSWER__VIP_ELSEWHERE;
}

static void on_gateway(void *data, const uint8_t mac[MAC_SIZE])
{
    struct link_probe *probe = data;
    (void)mac;
    probe->result.gateway_answers = true;
}

static void on_beacon(void *data, const uint8_t beacon[BEACON_SIZE])
{
    struct link_probe *probe = data;
    Ephor__LinkProbed received = EPHOR__LINK_PROBED__INIT;
    uint8_t copy[BEACON_SIZE];
    if (memcmp(beacon, probe->beacon, CLUSTER_SIZE) != 0 || probe->beacon_count == BEACONS_MAX)
        return;
    probe->beacon_count++;
    received.beacon.data = memcpy(copy, beacon, sizeof(copy));
    received.beacon.len = sizeof(copy);
    probe->cb(probe->data, &received);
}

static void end_questions(struct link_probe *probe, size_t first)
{
    for (size_t i = first; i < QUESTIONS_MAX; i++)
        neighbours_end(probe->neighbours, &probe->questions[i]);
}

/* The question for the gateway stays open, because beacons also arrive between probes. */
static void on_end(void *data)
{
    struct link_probe *probe = data;
    end_questions(probe, PEER);
    for (size_t i = PEER; i < FIRST_VIP + probe->result.n_vips; i++)
        probe->result.peer_answers |= probe->answers[i] == EPHOR__VIP_ANSWER__VIP_ELSEWHERE;
    probe->result.vips = &probe->answers[FIRST_VIP];
    probe->result.ended_ms = now_mono_ms();
    probe->result.problem = probe->problem;
    probe->cb(probe->data, &probe->result);
    probe->result.asked_ms = 0;
}

/* The gateway is asked first, and determines the link on which the others have to be. */
static int ask(struct link_probe *probe, size_t i, const char *address)
{
    struct question *question = &probe->questions[i];
    struct segment segment = {.index = probe->questions[GATEWAY].segment};
    *question =
        (struct question){.names_us = i == PEER, .cb = on_answer, .data = &probe->targets[i]};
    if (i == GATEWAY)
        *question = (struct question){.names_us = true,
                                      .cb = on_gateway,
                                      .beacon = probe->result.beacon.data,
                                      .on_beacon = on_beacon,
                                      .data = probe};
    if (!neighbour_parse_address(address, &question->address))
        return ERR_NOT_FOUND;
    int err = i == GATEWAY ? segment_find_gateway(&question->address,
                                                  probe->has_peer ? &probe->peer : NULL, &segment)
                           : segment_find(&question->address, &segment);
    if (err != ERR_OK)
        return err;
    if ((i < FIRST_VIP && segment.has_address) ||
        (i != GATEWAY && segment.index != probe->questions[GATEWAY].segment))
        return ERR_NOT_FOUND;
    if (segment.has_address && probe->result.beacon.len == 0) /* The strict rule has one holder. */
        return ERR_OK;
    probe->targets[i] = (struct target){.answer = &probe->answers[i]};
    if (segment.has_address)
        memcpy(probe->targets[i].own_mac, segment.mac, MAC_SIZE);
    err = neighbours_ask(probe->neighbours, question, &segment);
    if (err == ERR_OK)
        probe->answers[i] =
            segment.has_address ? EPHOR__VIP_ANSWER__VIP_HERE : EPHOR__VIP_ANSWER__VIP_SILENT;
    return err;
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
    probe->beacon_count = 0;
    memset(probe->answers, 0, sizeof(probe->answers));
    end_questions(probe, GATEWAY);
    if (request->beacon.len == BEACON_SIZE) {
        probe->result.beacon.data = memcpy(probe->beacon, request->beacon.data, BEACON_SIZE);
        probe->result.beacon.len = BEACON_SIZE;
    }
    probe->has_peer = neighbour_parse_address(request->peer, &probe->peer);
    timer_start(probe->end, request->wait_ms, 0);
    if (!ask_required(probe, GATEWAY, request->gateway) ||
        (request->asks_peer && request->peer[0] != '\0' &&
         !ask_required(probe, PEER, request->peer)))
        return;
    for (size_t i = 0; i < request->n_vips && FIRST_VIP + i < QUESTIONS_MAX; i++)
        ask(probe, FIRST_VIP + probe->result.n_vips++, request->vips[i]);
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
    end_questions(probe, GATEWAY);
    timer_free(probe->end);
    free(probe);
}
