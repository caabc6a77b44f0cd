#include "orchestrator/quorum/members/cluster.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/members/engine_request.h"
#include "orchestrator/quorum/members/votes.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/raft/raft.h"
#include "orchestrator/sys/net/neighbour_packet.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

enum { WAITING_MAX = 8 };

/* ---------------------------------------------------------------- answers */

static void reply_no_leader(struct quorum *q, uint32_t to, uint64_t sequence)
{
    Ephor__ClusterReply answer = EPHOR__CLUSTER_REPLY__INIT;
    answer.sequence = sequence;
    answer.no_leader = true;
    answer.text = (char *)(uintptr_t)"no leader can be reached; try again in a moment";
    cluster_reply(q, to, &answer);
}

/* ---------------------------------------------------------------- changes */

struct change { /* proposed and not yet decided; one at a time */
    struct quorum *quorum;
    bool is_asked; /* somebody waits for the answer */
    uint32_t from;
    uint64_t sequence;
    char text[VOTES_TEXT_SIZE]; /* of success */
};

struct waiting_change {
    struct waiting_change *next;
    uint32_t from;
    Ephor__ClusterRequest *request;
};

/* Kept until the change under way is decided; a handful, for there are few operators. */
static bool keep_waiting(struct quorum *q, uint32_t from, const Ephor__ClusterRequest *r)
{
    struct waiting_change **at = &q->waiting_changes;
    int count = 0;
    for (; *at != NULL; at = &(*at)->next)
        count++;
    if (count == WAITING_MAX)
        return false;
    *at = malloc(sizeof(**at));
    PRE(*at != NULL);
    **at = (struct waiting_change){.from = from, .request = message_copy(r)};
    return true;
}

static struct waiting_change *take_waiting(struct quorum *q)
{
    struct waiting_change *waiting = q->waiting_changes;
    if (waiting != NULL)
        q->waiting_changes = waiting->next;
    return waiting;
}

static void free_waiting(struct waiting_change *waiting)
{
    ephor__cluster_request__free_unpacked(waiting->request, NULL);
    free(waiting);
}

/* Such a leader steps down when its removal is committed, which cancels all its proposals. */
static bool has_removed_itself(const struct quorum *q)
{
    return roster_find(engine_members(q->engine), q->controller) == NULL && q->removal_index > 0 &&
           engine_commit_index(q->engine) >= q->removal_index;
}

/* The request would only ask for the same suspension of the pair again, without a pause. */
static void refuse_waiting(struct quorum *q)
{
    struct waiting_change *waiting = take_waiting(q);
    if (waiting == NULL)
        return;
    cluster_answer(q, waiting->from, waiting->request->sequence, false,
                   "the pair cannot be suspended for this change now; try again in a moment");
    free_waiting(waiting);
}

static void on_changed(void *data, int err, uint64_t index)
{
    struct change *change = data;
    struct quorum *q = change->quorum;
    (void)index;
    q->change_is_pending = false;
    if (err == ERR_CANCELED && has_removed_itself(q))
        err = ERR_OK;
    if (err == ERR_OK)
        log_info("cluster", "%s", change->text);
    if (change->is_asked)
        cluster_answer(
            q, change->from, change->sequence, err == ERR_OK,
            err == ERR_OK      ? change->text
            : err == ERR_AGAIN ? "another change of the members is in progress, or the leader is "
                                 "changing; try again in a moment"
            : err == ERR_CANCELED ? "the leader changed in the meantime; the result is unknown: "
                                    "see 'ephorctl cluster status'"
                                  : err_text(err));
    else if (err != ERR_OK && err != ERR_CANCELED && q->is_leading &&
             engine_members(q->engine)->is_pair)
        refuse_waiting(q);
    /* A duty that has failed would fail again at once; it is repeated with the next beat. */
    bool goes_on = err == ERR_OK || change->is_asked || q->waiting_changes != NULL;
    free(change);
    if (goes_on)
        cluster_go_on(q);
}

/* `members` is taken. */
static void propose(struct quorum *q, Ephor__Membership *members, struct change how)
{
    struct change *change = malloc(sizeof(*change));
    PRE(change != NULL);
    *change = how;
    change->quorum = q;
    q->change_is_pending = true;
    takeover_stamp(q, members, EPHOR__ORIGIN__ORIGIN_AGREED);
    engine_change(q->engine, members, on_changed, change);
    ephor__membership__free_unpacked(members, NULL);
}

static Ephor__ClusterMember *member_of(Ephor__Membership *m, uint32_t id)
{
    return (Ephor__ClusterMember *)(uintptr_t)roster_find(m, id);
}

static void set_bytes(ProtobufCBinaryData *to, const void *bytes, size_t size)
{
    free(to->data);
    to->data = malloc(size + 1);
    PRE(to->data != NULL);
    memcpy(to->data, bytes, size);
    to->len = size;
}

/* ---------------------------------------------------------------- a leader's duties */

static bool is_as_set_up(const struct quorum *q, const Ephor__ClusterMember *self)
{
    if (self->seat == 0 || self->incarnation != engine_incarnation(q->engine) ||
        strcmp(self->name, q->controller_name) != 0)
        return false;
    if (q->certificate.identity == NULL)
        return true;
    return strcmp(self->address, q->address) == 0 &&
           self->fingerprint.len == TLS_FINGERPRINT_SIZE &&
           memcmp(self->fingerprint.data, tls_identity_fingerprint(q->certificate.identity),
                  TLS_FINGERPRINT_SIZE) == 0;
}

/* What the log says of this controller is what its own files say. */
static bool introduce_self(struct quorum *q, const Ephor__Membership *now)
{
    const Ephor__ClusterMember *self = roster_find(now, q->controller);
    uint64_t cluster = q->cluster;
    if (self == NULL || (now->cluster != 0 && is_as_set_up(q, self)))
        return false;
    Ephor__Membership *m = message_copy(now);
    Ephor__ClusterMember *to = member_of(m, q->controller);
    if (cluster == 0 && getrandom(&cluster, sizeof(cluster), 0) != (ssize_t)sizeof(cluster))
        cluster = (uint64_t)now_wall_ms();
    if (m->cluster == 0)
        m->cluster = cluster;
    to->seat = to->seat == 0 ? to->id : to->seat;
    to->incarnation = engine_incarnation(q->engine);
    message_set_text(&to->name, q->controller_name);
    if (q->certificate.identity != NULL) {
        message_set_text(&to->address, q->address);
        set_bytes(&to->fingerprint, tls_identity_fingerprint(q->certificate.identity),
                  TLS_FINGERPRINT_SIZE);
    }
    propose(q, m, (struct change){.text = "this controller has introduced itself to the others"});
    return true;
}

static bool admit_unmet(struct quorum *q, const Ephor__Membership *now)
{
    const Ephor__ClusterMember *member = roster_find(now, q->unmet_id);
    uint64_t incarnation = q->unmet_incarnation;
    q->unmet_id = 0;
    if (member == NULL || member->incarnation != 0)
        return false;
    Ephor__Membership *m = message_copy(now);
    struct change how = {0};
    member_of(m, member->id)->incarnation = incarnation;
    text_format(how.text, sizeof(how.text), "controller %s has connected for the first time",
                member->name);
    propose(q, m, how);
    return true;
}

void cluster_work(struct quorum *q)
{
    const Ephor__Membership *now = engine_members(q->engine);
    if (!q->is_leading || q->change_is_pending || q->waiting_changes != NULL)
        return;
    if (introduce_self(q, now) || admit_unmet(q, now))
        return;
    struct change how = {0};
    Ephor__Membership *m = votes_next_change(q, how.text);
    if (m != NULL)
        propose(q, m, how);
}

/* ---------------------------------------------------------------- operators */

static bool has_external_engine(const struct quorum *q)
{
    struct engine_status status;
    engine_status(q->engine, &status);
    return status.external != NULL;
}

static uint32_t free_seat(const Ephor__Membership *m)
{
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        bool is_taken = false;
        for (size_t i = 0; i < m->n_members; i++)
            is_taken |= m->members[i]->seat == seat;
        if (!is_taken)
            return seat;
    }
    return 0;
}

static const char *judge_add(const struct quorum *q, const Ephor__Membership *now,
                             const Ephor__ClusterRequest *r)
{
    if (q->mesh == NULL)
        return "this controller has no certificates yet; run ephorctl cluster init first and "
               "restart ephord";
    if (!text_is_name(r->name))
        return "a controller's name is a letter and then up to 46 letters, digits, '_' and '-'";
    if (roster_find_name(now, r->name) != NULL)
        return "a controller of that name is already a member; remove it first";
    if (strrchr(r->address, ':') == NULL || strlen(r->address) > 127)
        return "the address must be HOST:PORT";
    if (r->fingerprint.len != TLS_FINGERPRINT_SIZE)
        return "the fingerprint of its key is missing";
    if (r->wanted < EPHOR__MEMBER_KIND__VOTER || r->wanted > EPHOR__MEMBER_KIND__WITNESS)
        return "a member is a voter, a learner or a witness";
    if (r->wanted == EPHOR__MEMBER_KIND__WITNESS && has_external_engine(q))
        return "a witness has no use with an external engine: one controller is enough to go on";
    for (size_t i = 0; i < now->n_members; i++) {
        if (strcmp(now->members[i]->address, r->address) == 0)
            return "another controller has that address";
        if (now->members[i]->fingerprint.len == r->fingerprint.len &&
            memcmp(now->members[i]->fingerprint.data, r->fingerprint.data, r->fingerprint.len) == 0)
            return "another controller has that key";
    }
    if (registry_work_clash(q, r) != NULL)
        return registry_work_clash(q, r);
    return now->n_members >= CONTROLLERS_MAX || free_seat(now) == 0
               ? "a cluster has at most 9 controllers"
               : NULL;
}

static const char *prepare_add(struct quorum *q, const Ephor__ClusterRequest *r,
                               Ephor__Membership *m, struct change *how)
{
    const char *refusal = judge_add(q, m, r);
    if (refusal != NULL)
        return refusal;
    uint32_t seat = free_seat(m);
    Ephor__ClusterMember *member = malloc(sizeof(*member));
    Ephor__ClusterMember **members =
        realloc(m->members, (m->n_members + 1) * sizeof(m->members[0]));
    PRE(member != NULL && members != NULL);
    m->members = members;
    ephor__cluster_member__init(member);
    member->id = m->next_id++;
    member->seat = seat;
    member->kind = EPHOR__MEMBER_KIND__LEARNER;
    member->wanted = r->wanted;
    message_set_text(&member->name, r->name);
    message_set_text(&member->address, r->address);
    set_bytes(&member->fingerprint, r->fingerprint.data, r->fingerprint.len);
    m->members[m->n_members++] = member;
    text_format(how->text, sizeof(how->text), "controller %s was added with id %u", r->name,
                member->id);
    return NULL;
}

/* Would the voters that are left and can be reached be a majority of those that are left? */
static bool leaves_a_quorum(const struct quorum *q, const Ephor__Membership *m)
{
    uint32_t voters = 0, reached = 0;
    for (size_t i = 0; i < m->n_members; i++) {
        const Ephor__ClusterMember *member = m->members[i];
        struct engine_peer peer;
        if (member->kind == EPHOR__MEMBER_KIND__LEARNER)
            continue;
        voters++;
        reached +=
            member->id == q->controller || (engine_peer(q->engine, member->id, &peer) &&
                                            now_mono_ms() - peer.answered_ms < 2 * q->fresh_ms);
    }
    return voters > 0 && reached > (has_external_engine(q) ? 0 : voters / 2);
}

static const char *prepare_remove(struct quorum *q, const Ephor__ClusterRequest *r,
                                  Ephor__Membership *m, struct change *how)
{
    const Ephor__ClusterMember *gone = roster_find_name(m, r->name);
    if (gone == NULL)
        return "there is no controller and no observer of that name; see ephorctl cluster status";
    size_t kept = 0, entitled = 0;
    for (size_t i = 0; i < m->n_members; i++) {
        Ephor__ClusterMember *member = m->members[i];
        if (member == gone)
            continue;
        m->members[kept++] = member;
        entitled += votes_is_entitled(member);
    }
    m->n_members = kept;
    if (entitled == 1) /* There is no controller left that could rejoin. */
        m->alone_wall_ms = 0;
    for (size_t i = 0; i < kept && entitled == 1; i++)
        m->members[i]->is_set_aside = false;
    ephor__cluster_member__free_unpacked((Ephor__ClusterMember *)(uintptr_t)gone, NULL);
    text_format(how->text, sizeof(how->text), "controller %s was removed", r->name);
    return leaves_a_quorum(q, m)
               ? NULL
               : "no majority of the remaining voters is reachable: the cluster would stop working";
}

static const char *prepare_promote(const Ephor__ClusterRequest *r, Ephor__Membership *m,
                                   struct change *how)
{
    Ephor__ClusterMember *member = (Ephor__ClusterMember *)(uintptr_t)roster_find_name(m, r->name);
    if (member == NULL)
        return "there is no controller of that name; see ephorctl cluster status";
    if (member->kind != EPHOR__MEMBER_KIND__LEARNER)
        return "it already has a vote";
    if (member->wanted ==
        EPHOR__MEMBER_KIND__WITNESS) /* its log has holes where others have state */
        return "it is a witness and gets its vote automatically; to make it a full controller, "
               "remove it, delete its state and add it again";
    member->wanted = EPHOR__MEMBER_KIND__VOTER;
    text_format(how->text, sizeof(how->text),
                "controller %s gets its vote as soon as its log has caught up", r->name);
    return NULL;
}

/* A cluster that has just been founded follows the newest rules only a moment later. */
static bool has_rules_for_beacons(const struct quorum *q, const Ephor__Membership *m)
{
    bool is_new = core_rules_max >= RULES_ALONE;
    for (size_t i = 0; i < m->n_members; i++)
        is_new &= m->members[i]->id == q->controller || m->members[i]->incarnation == 0;
    return is_new || (q->machine.core != NULL && q->machine.core->rules >= RULES_ALONE);
}

/* The rule compares the addresses of the controllers with that of the gateway by ARP or NDP. */
static const char *judge_gateway(const Ephor__Membership *m, const char *gateway)
{
    struct ip_address address;
    char host[TEXT_SIZE];
    uint16_t port;
    if (!neighbour_parse_address(gateway, &address))
        return "the gateway must be an IP address";
    for (size_t i = 0; i < m->n_members; i++)
        if (!text_split_port(m->members[i]->address, host, sizeof(host), &port) ||
            !neighbour_parse_address(host, &address) || strcmp(host, gateway) == 0)
            return "the controllers need IP addresses, not names, and the gateway must be a third "
                   "machine";
    return NULL;
}

static const char *judge_tie_breaker(const struct quorum *q, const Ephor__ClusterRequest *r,
                                     const Ephor__Membership *m)
{
    bool has_gateway = r->address[0] != '\0', has_witness = false;
    size_t voters = 0; /* Some may still have to join. */
    for (size_t i = 0; i < m->n_members; i++) {
        voters += m->members[i]->wanted != EPHOR__MEMBER_KIND__LEARNER;
        has_witness |= m->members[i]->wanted == EPHOR__MEMBER_KIND__WITNESS;
    }
    bool needs_one = (voters == 2 || (voters == 3 && !has_witness)) && !has_external_engine(q);
    if (has_gateway && r->fences)
        return "a pair has one tie-breaker: the gateway or the fence devices";
    if (r->strict && !has_gateway)
        return "only a gateway can be strict";
    if ((has_gateway || r->fences) && !needs_one)
        return "only two or three controllers with Raft and without a witness can have a "
               "tie-breaker; see 'ephorctl cluster status'";
    /* The other controller would miss the beacons when it returns, and serve too. */
    if (m->uses_beacons && m->alone_wall_ms != 0 &&
        (r->strict || strcmp(r->address, m->gateway) != 0))
        return "the other controller relies on the present gateway; start or remove it first";
    return has_gateway ? judge_gateway(m, r->address) : NULL;
}

static const char *prepare_tie_breaker(const struct quorum *q, const Ephor__ClusterRequest *r,
                                       Ephor__Membership *m, struct change *how)
{
    const char *refusal = judge_tie_breaker(q, r, m);
    if (refusal != NULL)
        return refusal;
    message_set_text(&m->gateway, r->address);
    message_set_text(&m->failed_gateway, "");
    m->fences = r->fences;
    m->uses_beacons = r->address[0] != '\0' && !r->strict && has_rules_for_beacons(q, m);
    if (r->fences)
        text_copy(how->text, sizeof(how->text), "the fence devices are the tie-breaker");
    else if (r->address[0] == '\0')
        text_copy(how->text, sizeof(how->text), "there is no tie-breaker");
    else
        text_format(
            how->text, sizeof(how->text), "the tie-breaker is the gateway %s%s", r->address,
            m->uses_beacons ? ""
            : r->strict
                ? " (strict)"
                : " (strict until all controllers are upgraded and this command is repeated)");
    return NULL;
}

static void transfer(struct quorum *q, uint32_t from, const Ephor__ClusterRequest *r)
{
    char text[256];
    const Ephor__ClusterMember *member =
        r->name[0] == '\0' ? NULL : roster_find_name(engine_members(q->engine), r->name);
    int err = ERR_NOT_FOUND;
    if (member != NULL && member->kind == EPHOR__MEMBER_KIND__VOTER &&
        member->id != q->controller && presence_silence_ms(q, member) > 2 * q->fresh_ms) {
        text_format(text, sizeof(text),
                    "%s does not answer the leader: name another controller, or none",
                    member->name);
        cluster_answer(q, from, r->sequence, false, text);
        return;
    }
    if (r->name[0] == '\0')
        err = leader_handover_to_any(q);
    else if (member != NULL)
        err = engine_transfer(q->engine, member->id);
    if (err == ERR_OK)
        text_format(text, sizeof(text), "transferring leadership to %s",
                    member == NULL ? "the best prepared voter" : member->name);
    else
        text_copy(text, sizeof(text),
                  err == ERR_NOT_FOUND ? "there is no voter of that name to transfer leadership to"
                                       : "leadership is already being transferred");
    cluster_answer(q, from, r->sequence, err == ERR_OK, text);
}

static void change_members(struct quorum *q, uint32_t from, const Ephor__ClusterRequest *r)
{
    Ephor__Membership *m = message_copy(engine_members(q->engine));
    struct change how = {.is_asked = true, .from = from, .sequence = r->sequence};
    const char *refusal;
    PRE(m != NULL);
    if (r->verb == EPHOR__CLUSTER_VERB__CLUSTER_ADD)
        refusal = prepare_add(q, r, m, &how);
    else if (r->verb == EPHOR__CLUSTER_VERB__CLUSTER_REMOVE)
        refusal = prepare_remove(q, r, m, &how);
    else if (r->verb == EPHOR__CLUSTER_VERB__CLUSTER_TIE_BREAKER)
        refusal = prepare_tie_breaker(q, r, m, &how);
    else
        refusal = prepare_promote(r, m, &how);
    if (refusal == NULL) {
        log_info("cluster", "%s asks: %s", r->author, how.text);
        propose(q, m, how);
        return;
    }
    ephor__membership__free_unpacked(m, NULL);
    cluster_answer(q, from, r->sequence, false, refusal);
}

void cluster_on_request(struct quorum *q, uint32_t from, const Ephor__ClusterRequest *r)
{
    if (r->verb == EPHOR__CLUSTER_VERB__CLUSTER_TAKE_OVER ||
        r->verb == EPHOR__CLUSTER_VERB__CLUSTER_CLEAR_DROPPED) {
        if (from == 0)
            takeover_on_request(q, r);
    } else if (q->is_leading && r->verb == EPHOR__CLUSTER_VERB__CLUSTER_TRANSFER) {
        transfer(q, from, r);
    } else if (q->is_leading && !q->change_is_pending && engine_members(q->engine)->is_pair &&
               !registry_work_is_for(q, r) && keep_waiting(q, from, r)) {
        struct change how = {0};
        Ephor__Membership *m = votes_suspend_pair(q, how.text);
        propose(q, m, how);
    } else if (q->is_leading && !q->change_is_pending) {
        if (r->verb == EPHOR__CLUSTER_VERB__CLUSTER_ENGINE)
            engine_request_start(q, from, r, cluster_go_on);
        else if (registry_work_is_for(q, r))
            registry_work_start(q, from, r, cluster_go_on);
        else
            change_members(q, from, r);
    } else if (q->is_leading) {
        if (!keep_waiting(q, from, r))
            cluster_answer(q, from, r->sequence, false,
                           "other changes of the members are in progress; try again in a moment");
    } else {
        Ephor__Talk *talk = TALK_OF(REQUEST, request, (Ephor__ClusterRequest *)(uintptr_t)r);
        if (from != 0 || q->leader == 0 || cluster_talk(q, q->leader, talk) != ERR_OK)
            reply_no_leader(q, from, r->sequence);
    }
}

void cluster_go_on(struct quorum *q)
{
    while (!q->change_is_pending) {
        struct waiting_change *waiting = take_waiting(q);
        if (waiting == NULL)
            break;
        cluster_on_request(q, waiting->from, waiting->request);
        free_waiting(waiting);
    }
    cluster_work(q);
}

void cluster_drop_waiting(struct quorum *q)
{
    for (struct waiting_change *w = take_waiting(q); w != NULL; w = take_waiting(q))
        free_waiting(w);
}
