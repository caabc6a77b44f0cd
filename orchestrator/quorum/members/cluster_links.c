/* The links to the other controllers and to observers: opened, and what comes over them. */
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/peers/passive.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/leader_change.h"
#include "orchestrator/quorum/members/saved_controllers.h"
#include "orchestrator/quorum/members/votes.h"
#include "orchestrator/quorum/pair/resignation.h"
#include "orchestrator/quorum/peers/relay.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"

enum { UNHEARD_MAX_MS = 1000, UNLINK_MS = 1000 };

static void on_talk(struct quorum *q, uint32_t from, const uint8_t *bytes, size_t size)
{
    Ephor__Talk *talk = ephor__talk__unpack(NULL, size, bytes);
    if (talk == NULL) {
        log_warning("peer", "controller %u sent an invalid message", from);
        return;
    }
    if (talk->body_case == EPHOR__TALK__BODY_FORWARD)
        proposals_on_forward(q, from, talk->forward);
    else if (talk->body_case == EPHOR__TALK__BODY_FORWARD_REFUSED)
        policy_proposals_on_refused(q, from, talk->forward_refused);
    else if (talk->body_case == EPHOR__TALK__BODY_REQUEST)
        cluster_on_request(q, from, talk->request);
    else if (talk->body_case == EPHOR__TALK__BODY_REPLY)
        cluster_reply(q, 0, talk->reply);
    else if (talk->body_case == EPHOR__TALK__BODY_READ_QUESTION)
        linearizable_reads_on_question(q, from, talk->read_question);
    else if (talk->body_case == EPHOR__TALK__BODY_READ_ANSWER)
        linearizable_reads_on_answer(q, from, talk->read_answer);
    else if (talk->body_case == EPHOR__TALK__BODY_PASSIVE_RESULTS)
        passive_give(q, talk->passive_results);
    else if (talk->body_case == EPHOR__TALK__BODY_RELAYED_RESULTS)
        relay_receive(q, cluster_seat_of(q, from), talk->relayed_results);
    else if (talk->body_case == EPHOR__TALK__BODY_LOGIN_TEST)
        login_tests_on_request(q, from, talk->login_test);
    else if (talk->body_case == EPHOR__TALK__BODY_LOGIN_RESULT)
        login_tests_on_result(q, from, talk->login_result);
    else if (talk->body_case == EPHOR__TALK__BODY_FILE_DIGEST)
        policy_proposals_on_file_digest(q, from, talk->file_digest);
    else if (talk->body_case == EPHOR__TALK__BODY_RESIGNATION)
        resignation_on_talk(q, from, talk->resignation);
    else if (talk->body_case == EPHOR__TALK__BODY_AWAITS_PARTNER)
        q->left_out = (struct left_out){from, talk->awaits_partner, now_mono_ms()};
    else if (talk->body_case == EPHOR__TALK__BODY_SELF_TEST)
        self_test_receive(q, from, talk->self_test);
    else if (talk->body_case == EPHOR__TALK__BODY_REVOCATION)
        tokens_on_correction(q, talk->revocation);
    ephor__talk__free_unpacked(talk, NULL);
}

static void note_heard(struct quorum *q, uint32_t id)
{
    uint32_t seat = cluster_seat_of(q, id);
    if (seat <= CONTROLLERS_MAX)
        q->heard_ms[seat] = now_mono_ms();
}

void cluster_receive_log(struct quorum *q, uint32_t from, const uint8_t *bytes, size_t size)
{
    if (!votes_may_exchange(q, from))
        return;
    note_heard(q, from);
    engine_receive(q->engine, from, bytes, size);
}

static void on_frame(void *data, uint32_t from, enum mesh_channel channel, const uint8_t *bytes,
                     size_t size)
{
    struct quorum *q = data;
    if (channel == MESH_WATCH) {
        observers_on_frame(q->observers, from, bytes, size);
    } else if (channel == MESH_LOG) {
        cluster_receive_log(q, from, bytes, size);
        leader_change_look(q);
    } else {
        on_talk(q, from, bytes, size);
    }
}

static void on_connected(void *data, uint32_t id, enum mesh_channel channel)
{
    struct quorum *q = data;
    if (channel == MESH_WATCH) {
        observers_on_linked(q->observers, id);
    } else if (channel == MESH_LOG) {
        note_heard(q, id);
        engine_connected(q->engine, id);
    } else if (id == q->leader) {
        proposals_restart(q);
        linearizable_reads_restart(q);
    }
}

static void on_unmet(void *data, uint32_t id, uint64_t incarnation)
{
    struct quorum *q = data;
    q->unmet_id = id;
    q->unmet_incarnation = incarnation;
    cluster_work(q);
}

static bool is_observer_key(void *data, const uint8_t fingerprint[TLS_FINGERPRINT_SIZE])
{
    const struct quorum *q = data;
    return observers_is_key(q->observers, fingerprint);
}

static const char *judge_observer(void *data, const Ephor__Hello *hello,
                                  const uint8_t fingerprint[TLS_FINGERPRINT_SIZE])
{
    const struct quorum *q = data;
    return observers_judge(q->observers, hello, fingerprint);
}

static void on_lost(void *data, uint32_t observer)
{
    struct quorum *q = data;
    observers_on_lost(q->observers, observer);
}

/* A controller that has abandoned its log has saved the members, which a founder has in no file. */
static Ephor__Membership *contacts_of(const Ephor__Setup *setup)
{
    Ephor__Membership m = EPHOR__MEMBERSHIP__INIT;
    Ephor__Membership *saved = saved_controllers_load(setup->state_dir, 0);
    if (saved != NULL)
        return saved;
    m.members = setup->contacts;
    m.n_members = setup->n_contacts;
    return message_copy(&m);
}

int cluster_open(struct quorum *q, const Ephor__Setup *setup, struct errbuf *e)
{
    static const struct mesh_ops ops = {on_frame,        on_connected,   on_unmet,
                                        is_observer_key, judge_observer, on_lost};
    q->cluster = setup->cluster;
    text_copy(q->address, sizeof(q->address), setup->address);
    if (q->cluster == 0)
        return ERR_OK;
    certificate_take(&q->certificate, setup);
    struct mesh_params params = {
        .id = q->controller,
        .cluster = q->cluster,
        .incarnation = engine_incarnation(q->engine),
        .run = q->proposals.run,
        .boot = q->roll.boot,
        .identity = q->certificate.identity,
        .unheard_max_ms = 3 * q->fresh_ms > UNHEARD_MAX_MS ? 3 * q->fresh_ms : UNHEARD_MAX_MS};
    q->mesh = mesh_new(q->loop, &params, &ops, q);
    q->contacts = contacts_of(setup);
    if (q->mesh == NULL || q->contacts == NULL)
        return err_set(e, ERR_NOMEM, "out of memory");
    cluster_on_members(q, engine_members(q->engine));
    return ERR_OK;
}

void cluster_close(struct quorum *q)
{
    cluster_drop_waiting(q);
    self_test_close(q);
    tokens_close(q);
    mesh_free(q->mesh);
    certificate_close(&q->certificate);
    ephor__membership__free_unpacked(q->contacts, NULL);
    q->mesh = NULL;
    q->contacts = NULL;
}

int cluster_listen(struct quorum *q, int fd, struct errbuf *e)
{
    return mesh_listen(q->mesh, fd, e);
}

void cluster_reload(struct quorum *q, const Ephor__Setup *setup)
{
    engine_reload(q->engine, setup->engine);
    if (q->mesh != NULL && certificate_take(&q->certificate, setup))
        mesh_use(q->mesh, q->certificate.identity);
}

static void link_members(struct quorum *q, const Ephor__Membership *members)
{
    bool is_hint = members->n_members == 0;
    q->linked_count = members->n_members;
    q->unlink_ms = 0;
    mesh_set_members(q->mesh, is_hint ? q->contacts : members, is_hint);
}

void cluster_watch(struct quorum *q)
{
    tokens_work(q);
    self_test_run(q);
    if (q->unlink_ms != 0 && now_mono_ms() >= q->unlink_ms)
        link_members(q, engine_members(q->engine));
    if (q->mesh != NULL && certificate_watch(&q->certificate, now_mono_ms(), now_wall_ms() / 1000))
        mesh_use(q->mesh, q->certificate.identity);
}

void cluster_on_members(struct quorum *q, const Ephor__Membership *members)
{
    uint32_t seat = cluster_seat_of(q, q->controller);
    q->seat = seat == 0 || seat > CONTROLLERS_MAX ? 1 : seat;
    if (q->mesh == NULL)
        return;
    if (members->cluster != 0 || q->contacts->cluster != 0)
        mesh_set_cluster(q->mesh, members->cluster != 0 ? members->cluster : q->contacts->cluster);
    /* A removal applies as soon as it is appended. Its links are needed a moment longer: a leader
     * has to commit its own removal and transfer leadership, and the operator awaits the reply. */
    if (members->n_members > 0 && members->n_members < q->linked_count) {
        struct engine_status status;
        engine_status(q->engine, &status);
        q->removal_index = status.members_index;
        q->unlink_ms = now_mono_ms() + UNLINK_MS;
    } else {
        link_members(q, members);
    }
}
