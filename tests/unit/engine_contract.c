#include "tests/harness/wait.h"
#include "tests/unit/engine_world.h"

#include "orchestrator/base/text.h"
#include "orchestrator/consensus/store/store_tools.h"
#include "tests/harness/harness.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static struct controller *const first = &world.controllers[1];

static struct answer read_at_leader(struct controller *c)
{
    struct answer answer = {.is_there = false};
    engine_read(c->engine, world_on_answer, &answer);
    AWAIT(answer.is_there);
    return answer;
}

static void restart_all(uint32_t count)
{
    for (uint32_t id = 1; id <= count; id++)
        world_stop(id);
    for (uint32_t id = 1; id <= count; id++)
        world_start(id);
}

static void move_state_away(const struct controller *c)
{
    char away[160];
    text_format(away, sizeof(away), "%s.away", c->dir);
    ck_assert_int_eq(rename(c->dir, away), 0);
}

/* ---------------------------------------------------------------- the contract */

TEST(entries_come_in_the_order_of_their_proposals)
{
    enum { COUNT = 2000 };
    static struct answer answers[COUNT];
    struct controller *c = world_start(1);
    world_await_leader();
    for (size_t i = 0; i < COUNT; i++)
        world_propose(c, i % 300, &answers[i]);
    AWAIT(answers[COUNT - 1].is_there);
    for (size_t i = 0; i < COUNT; i++) {
        ck_assert(answers[i].is_there && answers[i].err == ERR_OK);
        ck_assert(i == 0 || answers[i].index == answers[i - 1].index + 1);
    }
    ck_assert_uint_eq(c->entries, COUNT);
    ck_assert_uint_eq(engine_commit_index(c->engine), answers[COUNT - 1].index);
}

TEST(every_run_gets_every_entry_once)
{
    first->state_size = 0;
    world_start(1);
    world_commit(5, 10);
    uint64_t hash = first->hash, incarnation = engine_incarnation(first->engine);
    restart_all(1);
    world_await_leader();
    ck_assert_uint_eq(first->entries, 5);
    ck_assert_uint_eq(first->hash, hash);
    ck_assert_uint_eq(engine_incarnation(first->engine), incarnation);
}

TEST(a_restart_begins_with_the_snapshot)
{
    world_start(1);
    world_commit(3 * WORLD_TRAILING + 3, 10);
    uint64_t hash = first->hash;
    ck_assert_uint_ge(first->snapshots_taken, 2);
    restart_all(1);
    world_await_leader();
    ck_assert_uint_ge(first->snapshots_restored, 1);
    ck_assert_uint_eq(first->hash, hash);
}

/* In the second row the log has a snapshot, too, and the members have changed since. */
TEST(a_start_continues_from_the_snapshot_of_the_stop, .rows = 2)
{
    world_start(1);
    world_commit(_i == 0 ? 1 : WORLD_TRAILING + 1, 10);
    world_start(2);
    ck_assert_int_eq(world_change(2, 1), ERR_OK);
    uint64_t index = world_commit(1, 10), hash = first->hash;
    AWAIT(world_agrees());
    world_stop_with_snapshot(2);
    world_stop_with_snapshot(1);
    struct controller *second = world_start(2);
    AWAIT(second->index != 0);
    ck_assert_uint_eq(second->snapshots_restored, 1);
    ck_assert(second->index == index && second->hash == hash);

    /* The next snapshots of the log need the members of the entries that were passed over. */
    world_start(1);
    world_commit(3 * WORLD_TRAILING, 10);
    AWAIT(world_agrees());
    restart_all(2);
    world_commit(1, 10);
    AWAIT(world_agrees());
    ck_assert(first->members == 2 && second->members == 2);
}

TEST(a_controller_catches_up_behind_the_snapshot_of_its_stop, .rows = 2)
{
    world_grow(3);
    world_commit(1, 10);
    AWAIT(world_agrees());
    uint32_t id = world_other(world_leader())->id;
    world_stop_with_snapshot(id);
    world_commit(_i == 0 ? 1 : 3 * WORLD_TRAILING, 10);
    struct controller *back = world_start(id);
    AWAIT(world_agrees());
    ck_assert_uint_ge(back->snapshots_restored, 1);
}

TEST(large_entries_and_snapshots_reach_all)
{
    for (uint32_t id = 1; id <= WORLD_SIZE; id++)
        world.controllers[id].state_size = 1700 << 10;
    world.election_ms = 2000;
    world_grow(2);
    world_commit(1, 1700 << 10);
    AWAIT(world_agrees());
    while (first->snapshots_taken == 0)
        world_commit(1, 10);
    world_commit(2 * WORLD_TRAILING, 10);
    if (world.kind->count_records != NULL)
        AWAIT(world.kind->count_records() <
              2 * WORLD_TRAILING + 8 + (1700 << 10) / world.kind->backend->record_max);
    struct controller *late = world_start(3);
    ck_assert_int_eq(world_change(3, 2), ERR_OK);
    AWAIT(world_agrees());
    ck_assert(late->snapshots_restored == 1 || world.kind->count_records == NULL);
}

TEST(an_entry_may_be_too_large)
{
    struct answer answer = {.is_there = false};
    char *bytes = calloc(1, ENGINE_ENTRY_MAX + 1);
    world_start(1);
    engine_propose(world_await_leader()->engine, bytes, ENGINE_ENTRY_MAX + 1, world_on_answer,
                   &answer);
    free(bytes);
    AWAIT(answer.is_there);
    ck_assert_int_eq(answer.err, ERR_LIMIT);
}

TEST(only_the_leader_proposes_reads_and_is_fresh)
{
    struct answer answer;
    struct engine_status status;
    struct engine_peer peer;
    world_grow(3);
    struct controller *leader = world_leader(), *follower = world_other(leader);
    world_propose(follower, 1, &answer);
    AWAIT(answer.is_there);
    ck_assert_int_eq(answer.err, ERR_AGAIN);
    ck_assert_int_eq(read_at_leader(follower).err, ERR_AGAIN);
    ck_assert_int_eq(engine_transfer(follower->engine, 0), ERR_AGAIN);
    ck_assert_int_eq(engine_fresh_since(follower->engine), 0);
    ck_assert(!engine_peer(follower->engine, leader->id, &peer));
    ck_assert_uint_eq(follower->members, 3);
    engine_status(follower->engine, &status);
    ck_assert_str_eq(status.role, "follower");
    ck_assert(!status.is_working && status.term == leader->term);

    int64_t now_ms = now_mono_ms();
    AWAIT(engine_fresh_since(world_await_leader()->engine) > now_ms);
    leader = world_leader();
    AWAIT(engine_peer(leader->engine, world_other(leader)->id, &peer) &&
          peer.answered_ms > now_ms && peer.match_index >= leader->index);
}

TEST(a_read_sees_all_that_anybody_has_seen)
{
    world.election_ms = 2000;
    world_grow(3);
    struct controller *leader = world_leader(), *follower = world_other(leader);
    for (int i = 0; i < 10; i++) {
        struct answer written, at = {.is_there = false};
        uint64_t entries = follower->entries;
        world_propose(leader, 1, &written);
        AWAIT(follower->entries > entries);
        struct answer read = read_at_leader(leader);
        ck_assert_int_eq(read.err, ERR_OK);
        ck_assert(read.index >= follower->index && leader->index >= follower->index);
        engine_read_at(follower->engine, read.index + 1, world_on_answer, &at);
        world_commit(1, 1);
        AWAIT(at.is_there);
        ck_assert(at.err == ERR_OK && follower->index > read.index);
    }
}

TEST(reads_are_limited_in_number_and_time)
{
    static struct answer answers[257];
    world_start(1);
    world_await_leader();
    for (size_t i = 0; i < 257; i++)
        engine_read_at(first->engine, 1000, world_on_answer, &answers[i]);
    AWAIT(answers[255].is_there && answers[256].is_there);
    ck_assert_int_eq(answers[0].err, ERR_TIMEOUT);
    ck_assert_int_eq(answers[256].err, ERR_LIMIT);
}

TEST(closing_answers_all_that_wait)
{
    struct answer proposed, read = {.is_there = false};
    world_start(1);
    world_propose(world_await_leader(), 1, &proposed);
    engine_read_at(first->engine, 1000, world_on_answer, &read);
    world_stop(1);
    ck_assert(proposed.is_there && (proposed.err == ERR_OK || proposed.err == ERR_CANCELED));
    ck_assert(read.is_there && read.err == ERR_CANCELED);
    world_start(1);
    world_await_leader();
    ck_assert(proposed.err != ERR_OK || first->entries == 1);
}

static void on_row(void *data, const struct journal_row *row)
{
    char *texts = data;
    text_format(texts + strlen(texts), 8, "%s", row->text);
}

TEST(the_journal_is_kept_and_has_each_row_once)
{
    static const char *const texts[] = {"a", "b", "c"};
    char found[64] = "";
    for (int run = 0; run < 2; run++) {
        world_start(1);
        world_commit(1, 1);
        for (uint32_t line = 0; line < 3; line++)
            engine_journal(
                first->engine,
                &(struct journal_row){
                    .index = 2, .line = line, .event = "e", .object = "o", .text = texts[line]});
        ck_assert_int_eq(engine_journal_read(first->engine, 2, on_row, found), ERR_OK);
        world_stop(1);
    }
    ck_assert_int_eq(engine_journal_read(world_start(1)->engine, 9, on_row, found), ERR_OK);
    ck_assert_str_eq(found, "bcbcabc");
}

TEST(leadership_goes_to_the_one_that_is_named)
{
    world.election_ms = 2000;
    world_grow(3);
    for (uint32_t to = 3; to >= 1; to--) {
        struct controller *leader = world_leader();
        ck_assert_int_eq(engine_transfer(leader->engine, 7), ERR_NOT_FOUND);
        AWAIT(engine_transfer(leader->engine, to) == ERR_OK);
        AWAIT(!leader->is_leading);
        ck_assert_uint_eq(world_await_leader()->id, to);
        world_commit(1, 1);
        AWAIT(world_agrees());
    }
}

TEST(a_learner_does_not_lead_and_a_removed_leader_stops)
{
    world_grow(3);
    ck_assert_int_eq(world_change(3, 0), ERR_INVALID);
    AWAIT(world.controllers[3].is_leading ||
          (engine_transfer(world_await_leader()->engine, 3), false));
    ck_assert_int_eq(world_change(2, 2), ERR_OK);
    AWAIT(!world.controllers[3].is_leading);
    ck_assert_uint_ne(world_await_leader()->id, 3);
    ck_assert_int_eq(world_change(3, 2), ERR_OK);
    AWAIT(world_agrees());
    ck_assert_int_eq(engine_transfer(world_leader()->engine, 3), ERR_NOT_FOUND);
}

TEST(a_directory_is_used_by_one_at_a_time)
{
    struct errbuf e;
    world_start(1);
    text_copy(world.controllers[2].dir, sizeof(first->dir), first->dir);
    ck_assert_int_eq(world_try_start(2, &e), ERR_AGAIN);
}

/* ---------------------------------------------------------------- faults */

/* With an external engine, a leader that only hears nothing keeps the lock alive until it gives up.
 */
TEST(a_leader_that_is_cut_off_is_replaced, .first = CUT_OUT, .rows = CUT_BOTH + 1 - CUT_OUT,
     .tags = "long")
{
    struct answer lost, read = {.is_there = false};
    world_grow(3);
    struct controller *old = world_leader();
    old->cut = (enum cut)_i;
    int64_t cut_ms = now_mono_ms();
    world_propose(old, 1, &lost);
    engine_read(old->engine, world_on_answer, &read);
    AWAIT(!old->is_leading && lost.is_there && read.is_there);
    ck_assert(lost.err == ERR_CANCELED || lost.err == ERR_AGAIN || old->cut == CUT_OUT);
    ck_assert_int_ne(read.err, ERR_OK);
    ck_assert_int_le(engine_fresh_since(old->engine), cut_ms);
    world_commit(3, 1);
    old->cut = CUT_NONE;
    AWAIT(world_agrees());
}

TEST(a_follower_that_was_cut_off_catches_up, .tags = "long")
{
    world_grow(3);
    struct controller *behind = world_other(world_leader());
    behind->cut = CUT_BOTH;
    world_commit(4 * WORLD_TRAILING, 10);
    behind->cut = CUT_NONE;
    AWAIT(world_agrees());
    ck_assert_uint_ge(behind->snapshots_restored, 1);
    restart_all(3);
    world_commit(1, 1);
    AWAIT(world_agrees());
}

static int count_storms(void)
{
    int64_t storms = 1;
    if (getenv("STORMS") != NULL)
        text_parse_int(getenv("STORMS"), 1, 100000, &storms);
    return (int)storms;
}

/* Random cuts, restarts and ends of the hold, under load. */
TEST(nothing_acknowledged_is_lost_in_a_storm, .rows = count_storms())
{
    enum { COUNT = 600 };
    static struct answer answers[COUNT];
    unsigned seed = (unsigned)_i;
    world_grow(3);
    for (size_t i = 0; i < COUNT; i++) {
        struct controller *c = &world.controllers[1 + rand_r(&seed) % 3];
        int what = rand_r(&seed) % 100;
        if (what < 4) {
            c->cut = (enum cut)what;
        } else if (what < 20) {
            c->cut = CUT_NONE;
        } else if (what == 20) {
            world_stop(c->id);
            world_start(c->id);
        } else if (what == 21 && world.kind->end_hold != NULL) {
            world.kind->end_hold();
        }
        for (uint32_t id = 1; id <= WORLD_SIZE; id++) /* also one that is cut off */
            if (world.controllers[id].is_leading && (!c->is_leading || id == c->id))
                c = &world.controllers[id];
        world_propose(c, what > 97 ? 200 << 10 : 10, &answers[i]);
        world_turn(INT64_MAX, "");
    }
    for (uint32_t id = 1; id <= WORLD_SIZE; id++)
        world.controllers[id].cut = CUT_NONE;
    for (size_t i = 0; i < COUNT; i++)
        AWAIT(answers[i].is_there);
    world_commit(1, 1);
    AWAIT(world_agrees());
    uint64_t acknowledged = 0, unknown = 0;
    for (size_t i = 0; i < COUNT; i++) {
        ck_assert(answers[i].err != ERR_OK || world_has(&answers[i]));
        acknowledged += answers[i].err == ERR_OK;
        unknown += answers[i].err == ERR_CANCELED;
    }
    ck_assert_uint_gt(acknowledged, 0);
    ck_assert_uint_ge(first->entries, acknowledged + 2);
    ck_assert_uint_le(first->entries, acknowledged + unknown + 4); /* the two above may repeat */
}

/* ---------------------------------------------------------------- external engines */

TEST(one_survivor_is_enough, .tags = "long", .omit = engine_kind.backend == NULL)
{
    world_grow(3);
    struct controller *leader = world_leader(), *survivor = world_other(leader);
    for (uint32_t id = 1; id <= WORLD_SIZE; id++)
        world.controllers[id].cut = id == survivor->id ? CUT_NONE : CUT_BOTH;
    world_commit(2, 1);
    ck_assert(survivor->is_leading);
    ck_assert_int_eq(read_at_leader(survivor).err, ERR_OK);
}

TEST(a_leader_that_hears_nobody_lets_anybody_go_first, .rows = 2, .tags = "long",
     .omit = engine_kind.backend == NULL)
{
    struct engine_peer peer;
    world.election_ms = 1000;
    world_grow(2);
    struct controller *old = world_leader(), *other = world_other(old);
    other->is_unlinked = true;
    if (_i == 1)
        world_stop(other->id);
    AWAIT(engine_peer(old->engine, other->id, &peer) &&
          now_mono_ms() - peer.answered_ms > 2 * world.election_ms);
    ck_assert_int_eq(engine_transfer(old->engine, other->id), ERR_NOT_FOUND);
    ck_assert_int_eq(engine_transfer(old->engine, 0), ERR_OK);
    AWAIT(!old->is_leading);
    ck_assert_ptr_eq(world_await_leader(), _i == 0 ? other : old);
}

TEST(an_entry_whose_answer_was_lost_is_written_once, .omit = engine_kind.backend == NULL)
{
    struct answer answer, read = {.is_there = false};
    world_grow(2);
    struct controller *leader = world_leader(), *follower = world_other(leader);
    uint64_t entries = leader->entries;
    leader->cut = CUT_APPENDED;
    world_propose(leader, 1, &answer);
    AWAIT(follower->entries > entries);
    engine_read(leader->engine, world_on_answer, &read);
    int64_t read_ms = now_mono_ms();
    AWAIT(engine_fresh_since(leader->engine) > read_ms || !leader->is_leading);
    /* The follower has seen the entry, so the read must, too. */
    ck_assert(!read.is_there || read.err != ERR_OK || leader->entries > entries);
    leader->cut = CUT_NONE;
    AWAIT(answer.is_there && read.is_there && world_agrees());
    ck_assert(answer.err == ERR_OK || !leader->is_leading || leader->term > 1);
    world_commit(1, 1);
    ck_assert_uint_eq(world_leader()->entries, entries + 2);
}

/* The old leader has heard nothing when the next one begins. The fixture sees to its freshness. */
TEST(a_hold_that_ends_early_fences_its_leader, .rows = 2, .omit = engine_kind.end_hold == NULL)
{
    struct answer late;
    world_grow(2);
    struct controller *old = world_leader();
    old->cut = CUT_BOTH;
    if (_i == 1)
        world_propose(old, 1, &late);
    world.kind->end_hold();
    world_await_leader();
    uint64_t entries = world_leader()->entries;
    old->cut = CUT_NONE;
    AWAIT(!old->is_leading && world_agrees());
    ck_assert(_i == 0 || (late.is_there && late.err == ERR_CANCELED));
    ck_assert_uint_eq(old->entries, entries);
}

TEST(a_late_confirmation_counts_from_when_it_was_asked_for, .omit = engine_kind.end_hold == NULL)
{
    struct answer read = {.is_there = false};
    world_grow(2);
    struct controller *old = world_leader();
    old->delays_confirmation = true;
    AWAIT(old->has_delayed);
    world.kind->end_hold();
    AWAIT(world.term > old->term || !old->is_leading);
    AWAIT(now_mono_ms() > world.led_ms);
    engine_read(old->engine, world_on_answer, &read);
    old->delays_confirmation = false;
    AWAIT(read.is_there && !old->has_delayed);
    ck_assert_int_eq(read.err, ERR_AGAIN);
}

TEST(an_old_backup_catches_up_from_the_engine, .tags = "long", .omit = engine_kind.backend == NULL)
{
    char backup[160];
    struct errbuf e;
    text_format(backup, sizeof(backup), "%s/backup", world.dir);
    world_start(1);
    world_commit(1, 1);
    restart_all(1);
    ck_assert_int_eq(store_backup(first->dir, backup, &e), ERR_OK);
    world_commit(2 * WORLD_TRAILING, 1);
    uint64_t entries = first->entries;
    world_stop(1);
    move_state_away(first);
    mkdir(first->dir, 0700);
    ck_assert_int_eq(store_restore(first->dir, backup, &e), ERR_OK);
    if (world.after_restore != NULL)
        world.after_restore(1);
    world_start(1);
    world_commit(1, 1);
    ck_assert_uint_eq(first->entries, entries + 1);
}

TEST(an_unreachable_engine_is_told_and_survived, .tags = "long",
     .omit = engine_kind.set_down == NULL)
{
    world_grow(2);
    uint64_t hash = first->hash;
    struct controller *second = &world.controllers[2];
    world.kind->set_down(true);
    int64_t down_ms = now_mono_ms();
    AWAIT(first->storage_err == ERR_UNREACHABLE && second->storage_err == ERR_UNREACHABLE);
    ck_assert_ptr_nonnull(strstr(first->storage_text, world.kind->backend->name));
    ck_assert_int_le(engine_fresh_since(first->engine), down_ms);
    AWAIT(!first->is_leading && engine_leader(second->engine) == 0);
    restart_all(2);
    AWAIT(first->storage_err == ERR_UNREACHABLE);
    ck_assert(first->hash == hash && first->members == 2); /* from the local copy */
    world.kind->set_down(false);
    world_commit(1, 1);
    AWAIT(world_agrees() && first->storage_err == ERR_OK && second->storage_err == ERR_OK);
}

TEST(a_leader_stays_fresh_while_the_engine_is_full, .tags = "long",
     .omit = engine_kind.set_full == NULL)
{
    struct answer answer;
    world_start(1);
    world_commit(1, 1);
    world.kind->set_full(true);
    world_propose(first, 1, &answer);
    AWAIT(first->storage_err == ERR_NO_SPACE);
    int64_t until_ms = now_mono_ms() + world.kind->session_ms;
    AWAIT(engine_fresh_since(first->engine) > until_ms);
    ck_assert(!answer.is_there);
    world.kind->set_full(false);
    AWAIT(answer.is_there && first->storage_err == ERR_OK);
    ck_assert_int_eq(answer.err, ERR_OK);
}

TEST(an_engine_that_lost_the_log_is_refused, .tags = "long", .omit = engine_kind.lose_data == NULL)
{
    struct errbuf e;
    Ephor__Membership *before;
    world_start(1);
    world_commit(3, 1);
    world.kind->lose_data();
    AWAIT(first->storage_err == ERR_INVALID && !first->is_leading);
    restart_all(1);
    AWAIT(first->storage_err == ERR_INVALID);
    ck_assert_ptr_nonnull(strstr(first->storage_text, "ephorctl cluster recover"));
    ck_assert(!first->is_leading && first->entries == 3);

    world_stop(1);
    ck_assert_int_eq(store_recover(first->dir, "test", 1, &before, &e), ERR_OK);
    if (before != NULL)
        ephor__membership__free_unpacked(before, NULL);
    first->lacks_setup = true;
    world_start(1);
    world_commit(1, 1);
    ck_assert_uint_eq(first->entries, 4);
}

TEST(the_log_of_another_cluster_is_left_alone, .tags = "long", .omit = engine_kind.backend == NULL)
{
    world_start(1);
    world_commit(1, 1);
    world_stop(1);
    move_state_away(first);
    world_start(1);
    struct controller *joiner = world_start(2);
    AWAIT(first->storage_err == ERR_INVALID);
    ck_assert_ptr_nonnull(strstr(first->storage_text, "another cluster"));
    ck_assert(!first->is_leading && first->entries == 0 && joiner->entries == 0);
}

TEST(a_copy_of_its_log_is_not_opened_with_raft, .tags = "long", .omit = engine_kind.backend == NULL)
{
    struct errbuf e;
    world_start(1);
    world_commit(2, 1);
    world_stop(1);
    first->lacks_setup = true;
    ck_assert_int_eq(world_try_start(1, &e), ERR_INVALID);
    ck_assert_ptr_nonnull(strstr(e.text, "quorum.engine"));
    first->lacks_setup = false;
    world_start(1);
    world_await_leader();
    ck_assert_uint_eq(first->entries, 2);
}

/* ---------------------------------------------------------------- switching */

static bool is_external(uint32_t id)
{
    struct engine_status status;
    engine_status(world.controllers[id].engine, &status);
    return status.external != NULL;
}

static struct {
    bool is_there;
    int err;
    char text[ERR_TEXT_SIZE];
} outcome;

static void on_switched(void *data, int err, const char *text)
{
    (void)data;
    ck_assert(!outcome.is_there);
    outcome.is_there = true;
    outcome.err = err;
    text_copy(outcome.text, sizeof(outcome.text), text);
}

static struct controller *begin_switch(const char *name)
{
    outcome.is_there = false;
    AWAIT(world_agrees());
    struct controller *leader = world_leader();
    ck_assert_int_eq(engine_switch(leader->engine, name, on_switched, NULL), ERR_OK);
    return leader;
}

static void expect_refusal(const char *name, const char *words)
{
    uint64_t term = world_await_leader()->term;
    begin_switch(name);
    AWAIT(outcome.is_there);
    ck_assert_msg(outcome.err != ERR_OK && strstr(outcome.text, words) != NULL, "%s", outcome.text);
    world_commit(1, 1);
    ck_assert_uint_eq(world_leader()->term, term);
}

/* A cluster that runs Raft, and whose files name the engine. */
static void grow_with_raft(uint32_t count, uint32_t entries)
{
    world.election_ms = 500;
    for (uint32_t id = 1; id <= count; id++)
        world.controllers[id].lacks_setup = true;
    world_grow(count);
    world_commit(entries, 10);
    AWAIT(world_agrees());
    for (uint32_t id = 1; id <= count; id++)
        world.controllers[id].lacks_setup = false;
    restart_all(count);
    world_commit(1, 1);
    AWAIT(world_agrees());
}

/* Proposals come all the time, to whoever leads or has just led. */
static void switch_under_load(const char *name, uint32_t count)
{
    enum { COUNT = 20000 };
    static struct answer answers[2][COUNT];
    struct answer *mine = answers[strcmp(name, "raft") == 0];
    struct controller *c = begin_switch(name);
    uint64_t entries = c->entries, acknowledged = 0, unknown = 0;
    size_t proposed = 0;
    for (; !outcome.is_there && proposed < COUNT; world_turn(INT64_MAX, "")) {
        c = world_leader() != NULL ? world_leader() : c;
        world_propose(c, 1, &mine[proposed++]);
    }
    ck_assert_msg(outcome.is_there && outcome.err == ERR_OK, "%s%s",
                  outcome.err == ERR_TIMEOUT ? MISSED_DEADLINE : "", outcome.text);
    for (size_t i = 0; i < proposed; i++) {
        AWAIT(mine[i].is_there);
        ck_assert(mine[i].err != ERR_OK || world_has(&mine[i]));
        acknowledged += mine[i].err == ERR_OK;
        unknown += mine[i].err == ERR_CANCELED;
    }
    world_commit(1, 1);
    AWAIT(world_agrees());
    ck_assert_uint_ge(first->entries, entries + acknowledged + 1);
    ck_assert_uint_le(first->entries, entries + acknowledged + unknown + 1);
    for (uint32_t id = 1; id <= count; id++)
        ck_assert(is_external(id) == (strcmp(name, "raft") != 0));
}

/* Alone and without a snapshot; three with one. */
TEST(a_cluster_switches_and_switches_back, .rows = 2, .tags = "long",
     .omit = engine_kind.backend == NULL)
{
    uint32_t count = _i == 0 ? 1 : 3;
    struct engine_status status;
    first->state_size = _i == 0 ? 0 : 300 << 10;
    grow_with_raft(count, 2 * WORLD_TRAILING);
    engine_status(first->engine, &status);
    ck_assert(status.external == NULL && strcmp(status.unused, world.setup.name) == 0);
    switch_under_load(world.setup.name, count);
    restart_all(count);
    world_commit(1, 1);
    expect_refusal(world.setup.name, "already runs on");
    switch_under_load("raft", count);
    expect_refusal(world.setup.name, "already holds a log");
    for (uint32_t id = 1; id <= count; id++)
        world.controllers[id].lacks_setup = true;
    restart_all(count);
    world_commit(1, 1);
    AWAIT(world_agrees());
}

TEST(a_switch_needs_every_controller, .tags = "long", .omit = engine_kind.backend == NULL)
{
    grow_with_raft(3, 1);
    expect_refusal("other", "quorum.engine is not \"other\"");
    struct controller *c = world_other(world_leader());
    world_stop(c->id);
    expect_refusal(world.setup.name, "does not answer");
    c->lacks_setup = true;
    world_start(c->id);
    expect_refusal(world.setup.name, "restart them");
    ck_assert(!is_external(1));
}

/* Each would find its place empty, and lead. */
TEST(a_switch_needs_the_same_place_for_all, .tags = "long", .omit = !engine_kind.has_prefixes)
{
    grow_with_raft(3, 1);
    uint32_t id = world_other(world_leader())->id;
    world_stop(id);
    world.setup.prefix = (char *)(uintptr_t)"/elsewhere";
    world_start(id);
    expect_refusal(world.setup.name, "does not see the leader's lock");
}

/* Cut off or stopped as the leader freezes: a follower, or the leader itself with its seal sent. */
TEST(whoever_misses_a_switch_follows_later, .rows = 3, .tags = "long",
     .omit = engine_kind.backend == NULL)
{
    bool is_leader = (_i & 1) != 0, is_back = (_i & 2) != 0;
    grow_with_raft(3, WORLD_TRAILING + 1);
    if (is_back)
        switch_under_load(world.setup.name, 3);
    struct controller *leader = begin_switch(is_back ? "raft" : world.setup.name);
    struct controller *away = is_leader ? leader : world_other(leader);
    leader->cuts_at_end = away;
    leader->cut_at_end = !is_leader ? CUT_BOTH : is_back ? CUT_APPENDED : CUT_IN;
    AWAIT(away->cut != CUT_NONE);
    for (uint32_t id = 1; id <= 3; id++)
        AWAIT(id == away->id || is_external(id) != is_back);
    world_commit(3, 1);
    ck_assert(is_external(away->id) == is_back);
    if (!is_leader) {
        world_stop(away->id);
        world_start(away->id);
    }
    away->cut = CUT_NONE;
    AWAIT(world_agrees() && is_external(away->id) != is_back && outcome.is_there);
}
TEST_VARIANT(a_missed_switch_is_safe, whoever_misses_a_switch_follows_later, .first = 3,
             .omit = engine_kind.backend == NULL);

SUITE(ENGINE_SUITE);
