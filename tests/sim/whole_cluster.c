/* The other controllers, as the quorum process of one sees them: what quorum/members/cluster.h
 * promises, over a network that is cut as that of the core is. What is lost on a link breaks the
 * link; once it is made anew, both ends know. */
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/outage_watch.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/quorum/members/engine_request.h"
#include "orchestrator/quorum/members/saved_controllers.h"
#include "orchestrator/quorum/pair/resignation.h"
#include "orchestrator/quorum/peers/relay.h"
#include "tests/sim/whole.h"

#include <stdio.h>
#include <string.h>

enum { MEND_MIN_US = 20000, MEND_MAX_US = 400000 };

struct talk_head { /* before the bytes of a message */
    uint32_t from;
};

static struct whole_controller *controller_of(const struct quorum *quorum)
{
    return quorum->process->controller;
}

static struct whole_controller *controller_at(struct whole *whole, uint32_t id)
{
    bool is_copied = whole->copy.server != NULL && whole->copy.id == id;
    return is_copied ? &whole->copy : &whole->controllers[id];
}

static bool is_cut(const struct whole_controller *c, uint32_t to)
{
    const struct sim_world *world = c->whole->world;
    return world->cut[c->id][to] || world->cut[to][c->id] || whole_controller_is_refused(c) ||
           whole_cable_separates(c, c->whole->controllers[to].host);
}

/* ---- links */

static void on_mend(struct whole_call *call)
{
    struct whole_controller *c = call->data;
    struct whole *whole = c->whole;
    uint32_t to;
    memcpy(&to, call->bytes, sizeof(to));
    struct whole_controller *other = controller_at(whole, to);
    if (!c->quorum.is_up || !c->is_talk_broken[to])
        return;
    if (is_cut(c, to) || !other->quorum.is_up || other->quorum.is_stopped) {
        int64_t delay_us = sim_between(&whole->world->random, MEND_MIN_US, MEND_MAX_US);
        whole_send_in(whole, delay_us, NULL, on_mend, c, &to, sizeof(to));
        return;
    }
    whole_talk_connected(c, to);
}

static void break_link(struct whole_controller *c, uint32_t to)
{
    struct whole *whole = c->whole;
    if (c->is_talk_broken[to])
        return;
    c->is_talk_broken[to] = true;
    int64_t delay_us = sim_between(&whole->world->random, MEND_MIN_US, MEND_MAX_US);
    whole_send_in(whole, delay_us, NULL, on_mend, c, &to, sizeof(to));
}

void whole_talk_break(struct whole_controller *controller)
{
    struct whole *whole = controller->whole;
    for (int32_t id = 1; id <= whole->controllers_count; id++) {
        if ((uint32_t)id == controller->id)
            continue;
        controller->is_talk_broken[id] = false;
        break_link(controller, (uint32_t)id);
        if (controller_at(whole, (uint32_t)id)->quorum.is_up)
            break_link(controller_at(whole, (uint32_t)id), controller->id);
    }
}

static void on_connected(struct whole_call *call)
{
    struct quorum *q = call->process->data;
    uint32_t peer;
    memcpy(&peer, call->bytes, sizeof(peer));
    call->process->controller->is_talk_broken[peer] = false; /* from now on */
    if (peer == q->leader) {
        proposals_restart(q);
        linearizable_reads_restart(q);
    }
}

void whole_talk_connected(struct whole_controller *controller, uint32_t peer)
{
    if (controller->quorum.is_up)
        whole_send_in(controller->whole, 0, &controller->quorum, on_connected, NULL, &peer,
                      sizeof(peer));
}

/* ---- messages beside the log */

static void on_talk(struct whole_call *call)
{
    struct talk_head head;
    memcpy(&head, call->bytes, sizeof(head));
    Ephor__Talk *talk =
        ephor__talk__unpack(NULL, call->size - sizeof(head), call->bytes + sizeof(head));
    if (talk->body_case == EPHOR__TALK__BODY_FORWARD)
        proposals_on_forward(call->process->data, head.from, talk->forward);
    else if (talk->body_case == EPHOR__TALK__BODY_FORWARD_REFUSED)
        policy_proposals_on_refused(call->process->data, head.from, talk->forward_refused);
    else if (talk->body_case == EPHOR__TALK__BODY_RELAYED_RESULTS)
        relay_receive(call->process->data, head.from, talk->relayed_results);
    else if (talk->body_case == EPHOR__TALK__BODY_RESIGNATION)
        resignation_on_talk(call->process->data, head.from, talk->resignation);
    ephor__talk__free_unpacked(talk, NULL);
}

int cluster_talk(struct quorum *quorum, uint32_t to, const Ephor__Talk *talk)
{
    struct whole_controller *c = controller_of(quorum);
    struct whole *whole = c->whole;
    struct sim_random *random = &whole->world->random;
    static uint8_t bytes[1 << 20];
    struct talk_head head = {c->id};
    if (quorum->process->is_dark || c->is_talk_broken[to])
        return ERR_AGAIN;
    if (is_cut(c, to) || !controller_at(whole, to)->quorum.is_up) {
        break_link(c, to);
        return sim_percent(random, 50) ? ERR_OK : ERR_AGAIN;
    }
    size_t size = ephor__talk__get_packed_size(talk);
    if (size + sizeof(head) > sizeof(bytes))
        return ERR_LIMIT;
    memcpy(bytes, &head, sizeof(head));
    ephor__talk__pack(talk, bytes + sizeof(head));
    const struct sim_profile *net = &whole->world->profile;
    int64_t at_us = whole->world->now_us + net->delay_us + sim_between(random, 0, net->jitter_us);
    if (at_us < c->talk_us[to])
        at_us = c->talk_us[to];
    c->talk_us[to] = at_us;
    whole_send_in(whole, at_us - whole->world->now_us, &controller_at(whole, to)->quorum, on_talk,
                  NULL, bytes, size + sizeof(head));
    return ERR_OK;
}

/* ---- the rest of the interface */

int cluster_open(struct quorum *quorum, const Ephor__Setup *setup, struct errbuf *e)
{
    (void)setup;
    (void)e;
    const struct whole_node *host = controller_of(quorum)->host;
    quorum->seat = quorum->controller;
    if (host != NULL)
        snprintf(quorum->address, sizeof(quorum->address), "%s", host->controller_address);
    return ERR_OK;
}

void cluster_close(struct quorum *quorum)
{
    cluster_drop_waiting(quorum);
}

int cluster_listen(struct quorum *quorum, int fd, struct errbuf *e)
{
    (void)quorum;
    (void)fd;
    (void)e;
    return ERR_OK;
}

void cluster_reload(struct quorum *quorum, const Ephor__Setup *setup)
{
    (void)quorum;
    (void)setup;
}

void cluster_watch(struct quorum *quorum)
{
    (void)quorum;
}

void cluster_on_members(struct quorum *quorum, const Ephor__Membership *members)
{
    (void)quorum;
    (void)members;
}

void cluster_reply(struct quorum *quorum, uint32_t to, const Ephor__ClusterReply *reply)
{
    (void)to;
    whole_trace(controller_of(quorum)->whole, "%u answers: %s", quorum->controller, reply->text);
}

bool cluster_is_alone(const struct quorum *quorum)
{
    return whole_members_is_alone(controller_of(quorum));
}

void cluster_count_peers(const struct quorum *quorum, uint32_t *peers, uint32_t *linked)
{
    const struct whole_controller *c = controller_of(quorum);
    *peers = (uint32_t)c->whole->controllers_count - 1;
    *linked = 0;
    for (int32_t id = 1; id <= c->whole->controllers_count; id++)
        *linked += (uint32_t)id != c->id && !c->is_talk_broken[id] && !is_cut(c, (uint32_t)id);
}

bool cluster_is_linked(const struct quorum *quorum, uint32_t id)
{
    const struct whole_controller *c = controller_of(quorum);
    return !c->is_talk_broken[id] && !is_cut(c, id);
}

bool cluster_is_witness(const struct quorum *quorum)
{
    return quorum->process->controller->server->is_witness;
}

uint32_t cluster_seat_of(const struct quorum *quorum, uint32_t id)
{
    (void)quorum;
    return id;
}

const char *cluster_name_of(const struct quorum *quorum, uint32_t id)
{
    static const char *const names[] = {"", "c1", "c2", "c3", "c4", "c5"};
    (void)quorum;
    return names[id];
}

void cluster_feed(const struct quorum *quorum, Ephor__FeedState *feed)
{
    (void)quorum;
    (void)feed;
}

void cluster_feed_free(Ephor__FeedState *feed)
{
    (void)feed;
}

int mesh_send(struct mesh *mesh, uint32_t id, enum mesh_channel channel, const void *bytes,
              size_t size)
{
    (void)mesh;
    (void)id;
    (void)channel;
    (void)bytes;
    (void)size;
    return ERR_AGAIN;
}

/* The simulated checker watches no hosts, so the back-offs alone have to end each outage. */
void outage_watch_work(struct quorum *q)
{
    (void)q;
}

void outage_watch_on_returned(struct quorum *q, Ephor__Hosts *returned)
{
    (void)q, (void)returned;
}

void outage_watch_on_beacon(struct quorum *q)
{
    (void)q;
}

const char *mesh_boot(const struct mesh *mesh, uint32_t id)
{
    (void)mesh, (void)id;
    return "";
}

size_t mesh_backlog(const struct mesh *mesh, uint32_t id, enum mesh_channel channel)
{
    (void)mesh, (void)id, (void)channel;
    return 0;
}

/* ---- what needs certificates, files or another engine: none here */

const uint8_t *tls_identity_fingerprint(const struct tls_identity *identity)
{
    (void)identity;
    NEVER("no controller has a certificate");
}

void engine_request_start(struct quorum *quorum, uint32_t from,
                          const Ephor__ClusterRequest *request, void (*done)(struct quorum *quorum))
{
    (void)quorum, (void)from, (void)request, (void)done;
}

void saved_controllers_save(const char *state_dir, const Ephor__Membership *members)
{
    (void)state_dir, (void)members;
}

/* ---- observers: none here */

bool registry_work_is_for(const struct quorum *quorum, const Ephor__ClusterRequest *request)
{
    (void)quorum, (void)request;
    return false;
}

void registry_work_start(struct quorum *quorum, uint32_t from, const Ephor__ClusterRequest *request,
                         registry_then *then)
{
    (void)quorum, (void)from, (void)request, (void)then;
}

const char *registry_work_clash(const struct quorum *quorum, const Ephor__ClusterRequest *request)
{
    (void)quorum, (void)request;
    return NULL;
}

struct observers *observers_new(struct quorum *quorum)
{
    return (struct observers *)(void *)quorum; /* not looked at */
}

void observers_free(struct observers *observers)
{
    (void)observers;
}

void observers_on_policy(struct observers *observers, bool is_graft)
{
    (void)is_graft;
    (void)observers;
}

void observers_on_members(struct observers *observers)
{
    (void)observers;
}

void observers_on_leader(struct observers *observers)
{
    (void)observers;
}

void observers_work(struct observers *observers)
{
    (void)observers;
}

void observers_send_verdicts(struct observers *observers, const Ephor__Verdicts *verdicts)
{
    (void)observers, (void)verdicts;
}
