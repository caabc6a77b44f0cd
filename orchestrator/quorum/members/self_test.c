#include "orchestrator/quorum/members/self_test.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/mesh/mesh_probe.h"
#include "orchestrator/quorum/quorum.h"

#include <stdlib.h>
#include <string.h>

enum {
    ROUND_MS = 4500, /* That is every fifth call. */
    OUTDATED_MS = 30000,
    FULL_BYTES = 1 << 20,
    /* Both must apply, so that neither a large disk nor a small one warns early. */
    SHORT_BYTES = 512 << 20,
    SHORT_PERCENT = 5,
    SHORT_INODES = 100,
};

const char *self_test_judge_disk(const struct statvfs *fs, bool was_short)
{
    uint64_t free_bytes = (uint64_t)fs->f_bavail * fs->f_frsize;
    uint64_t share = (uint64_t)fs->f_blocks * fs->f_frsize / 100 * SHORT_PERCENT;
    uint64_t limit = share < SHORT_BYTES ? share : SHORT_BYTES;
    uint64_t percent = was_short ? 125 : 100; /* A disk at the limit must not flap. */
    if (fs->f_blocks > 0 && free_bytes < FULL_BYTES)
        return "is full";
    if (free_bytes < limit * percent / 100)
        return "is almost full";
    if (fs->f_files > 0 && fs->f_favail < SHORT_INODES * percent / 100)
        return "is running out of inodes";
    return NULL;
}

static void keep(struct self_test *test, const Ephor__SelfTest *result)
{
    Ephor__SelfTest *copy = result == NULL ? NULL : message_copy(result);
    ephor__self_test__free_unpacked(test->result, NULL);
    test->result = copy;
}

static void test_disk(const struct quorum *q, char text[LINE_SIZE])
{
    const Ephor__SelfTest *last = q->self_tests.by_seat[0].result;
    const char *before = last == NULL ? "" : last->disk;
    struct statvfs fs;
    const char *lack =
        statvfs(q->pair.state_dir, &fs) == 0 ? self_test_judge_disk(&fs, before[0] != '\0') : NULL;
    if (lack == NULL)
        return;
    text_format(text, LINE_SIZE, "the file system of %.120s %s", q->pair.state_dir, lack);
    if (strcmp(text, before) != 0)
        log_warning("storage", "%s: free some space there", text);
}

/* A full disk may be the reason why a controller does not return, so that finding stays. */
static void expire(struct quorum *q, uint32_t seat)
{
    struct self_test *test = &q->self_tests.by_seat[seat];
    const char *reason;
    if (test->result == NULL || now_mono_ms() - test->received_ms < OUTDATED_MS)
        return;
    Ephor__SelfTest rest = *test->result;
    rest.n_closed_ports = 0;
    keep(test, mesh_is_connected(q->mesh, rest.id, &reason) ? NULL : &rest);
}

static void publish(struct quorum *q, Ephor__SelfTest own)
{
    const Ephor__Membership *members = engine_members(q->engine);
    own.access = q->mesh == NULL ? NULL : tokens_report(q);
    for (size_t i = 0; i < members->n_members; i++)
        if (members->members[i]->id != q->controller)
            cluster_talk(q, members->members[i]->id, TALK_OF(SELF_TEST, self_test, &own));
    keep(&q->self_tests.by_seat[0], &own);
}

/* Changed tokens and new links do not wait for the next round. An additional round would distort
 * the probes of ports, which count rounds. */
static void publish_news(struct quorum *q)
{
    const Ephor__Membership *members = engine_members(q->engine);
    const Ephor__SelfTest *last = q->self_tests.by_seat[0].result;
    const char *reason;
    uint32_t links = 0;
    if (q->mesh == NULL || last == NULL)
        return;
    for (size_t i = 0; i < members->n_members; i++)
        links += members->members[i]->id != q->controller &&
                 mesh_is_connected(q->mesh, members->members[i]->id, &reason);
    if (q->tokens.report == NULL || links > q->self_tests.links)
        publish(q, *last);
    q->self_tests.links = links;
}

void self_test_run(struct quorum *q)
{
    const Ephor__Membership *members = engine_members(q->engine);
    Ephor__SelfTest own = EPHOR__SELF_TEST__INIT;
    Ephor__ClosedPort ports[CONTROLLERS_MAX], *pointers[CONTROLLERS_MAX];
    char disk[LINE_SIZE] = "";
    if (now_mono_ms() < q->self_tests.due_ms) {
        publish_news(q);
        return;
    }
    q->self_tests.due_ms = now_mono_ms() + ROUND_MS;
    test_disk(q, disk);
    own.id = q->controller;
    own.disk = disk;
    own.lacks_gateway = gateway_test_has_failed(q);
    own.closed_ports = pointers;
    for (size_t i = 0; q->mesh != NULL && i < members->n_members && i < CONTROLLERS_MAX; i++) {
        int error = mesh_probe_port(q->mesh, members->members[i]->id);
        if (error == 0)
            continue;
        ephor__closed_port__init(&ports[i]);
        ports[i].id = members->members[i]->id;
        ports[i].reason = strerror(error);
        pointers[own.n_closed_ports++] = &ports[i];
    }
    publish(q, own);
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        expire(q, seat);
}

void self_test_receive(struct quorum *q, uint32_t from, const Ephor__SelfTest *result)
{
    enum { RESULT_MAX_BYTES = 32768 };
    uint32_t seat = cluster_seat_of(q, from);
    if (seat == 0 || seat > CONTROLLERS_MAX || result->id != from ||
        ephor__self_test__get_packed_size(result) > RESULT_MAX_BYTES)
        return;
    keep(&q->self_tests.by_seat[seat], result);
    q->self_tests.by_seat[seat].received_ms = now_mono_ms();
    tokens_correct_peer(q, from, result->access);
}

void self_test_feed(const struct quorum *q, Ephor__FeedState *feed)
{
    feed->self_tests = calloc(CONTROLLERS_MAX + 1, sizeof(Ephor__SelfTest *));
    PRE(feed->self_tests != NULL);
    for (uint32_t seat = 0; seat <= CONTROLLERS_MAX; seat++) {
        Ephor__SelfTest *result = q->self_tests.by_seat[seat].result;
        if (result != NULL &&
            (result->disk[0] != '\0' || result->n_closed_ports > 0 || result->access != NULL))
            feed->self_tests[feed->n_self_tests++] = result;
    }
}

void self_test_close(struct quorum *q)
{
    for (uint32_t seat = 0; seat <= CONTROLLERS_MAX; seat++)
        keep(&q->self_tests.by_seat[seat], NULL);
}
