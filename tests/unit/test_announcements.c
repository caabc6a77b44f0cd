/* Announcements in the state machine, and what the public page makes of the state. */
#include "orchestrator/base/availability.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/status/public/public_status.h"
#include "tests/harness/harness.h"
#include "tests/unit/feed_fixture.h"

#define TEXT(literal) ((char *)(uintptr_t)(literal))

static struct play play;
static const struct announcements *const all = &play.feed.machine.announcements;

static void open_shop(void)
{
    stage_use_policy(stage_shop_complete(0));
    play_open(&play);
    play.feed.machine.core->rules = RULES_SAFE;
}

static void close_shop(void)
{
    feed_close(&play.feed);
    stage_use_policy(NULL);
}

/* Was it accepted? */
static bool announce(uint64_t number, const char *text, Ephor__AnnouncedPhase phase, int64_t for_ms)
{
    static char *services[] = {TEXT("web")};
    Ephor__Announce m = EPHOR__ANNOUNCE__INIT;
    Ephor__Fact fact = EPHOR__FACT__INIT;
    m.number = number;
    m.title = TEXT("title");
    m.text = TEXT(text);
    m.phase = phase;
    m.for_ms = for_ms;
    m.services = services;
    m.n_services = 1;
    fact.body_case = EPHOR__FACT__BODY_ANNOUNCE;
    fact.announce = &m;
    play_fact(&play, &fact);
    const struct reply *reply = feed_reply(&play.feed, play.index);
    return reply != NULL && reply->is_accepted;
}

static enum public_state state_of_web(void)
{
    static struct public_status status;
    public_status_read(&status, &play.feed, NULL, NOW_WALL_MS + play.at_ms);
    return status.services[0].state;
}

TEST(older_rules_ignore_them_as_older_controllers_do)
{
    play.feed.machine.core->rules = RULES_SAFE - 1;
    ck_assert(!announce(0, "text", 0, 0));
    ck_assert_uint_eq(all->count, 0);
    ck_assert_uint_eq(all->last_number, 0);
}

TEST(only_ended_ones_make_room)
{
    for (int i = 0; i < ANNOUNCEMENTS_MAX; i++)
        ck_assert(announce(0, "text", 0, 0));
    ck_assert(!announce(0, "one more", 0, 0));
    ck_assert(announce(7, "over", EPHOR__ANNOUNCED_PHASE__ANNOUNCED_RESOLVED, 0));
    ck_assert(announce(0, "one more", 0, 0));
    ck_assert_uint_eq(all->list[6]->number, 8);
    ck_assert_uint_eq(all->list[ANNOUNCEMENTS_MAX - 1]->number, ANNOUNCEMENTS_MAX + 1);
}

TEST(the_first_and_the_newest_updates_are_kept)
{
    ck_assert(announce(0, "first", 0, 0));
    for (int i = 0; i < 2 * ANNOUNCEMENT_UPDATES_MAX; i++)
        ck_assert(announce(1, "later", 0, 0));
    ck_assert(!announce(1, "", 0, 0));
    ck_assert(!announce(1, "text", (Ephor__AnnouncedPhase)9, 0));
    const Ephor__Announcement *a = all->list[0];
    ck_assert_uint_eq(a->n_updates, ANNOUNCEMENT_UPDATES_MAX);
    ck_assert_str_eq(a->updates[0]->text, "first");
    ck_assert_uint_eq(a->updates[a->n_updates - 1]->number, 2 * ANNOUNCEMENT_UPDATES_MAX + 1);
}

TEST(a_snapshot_has_them)
{
    struct machine copy;
    struct errbuf e;
    size_t size;
    ck_assert(announce(0, "incident", 0, 0));
    ck_assert(announce(0, "maintenance", 0, 60000));
    uint8_t *bytes = machine_snapshot(&play.feed.machine, &size);
    machine_init(&copy);
    ck_assert_int_eq(machine_restore(&copy, play.index, 1, bytes, size, &e), ERR_OK);
    ck_assert_uint_eq(copy.announcements.last_number, 2);
    ck_assert_str_eq(copy.announcements.list[1]->updates[0]->text, "maintenance");
    Ephor__Snapshot *damaged = ephor__snapshot__unpack(NULL, size, bytes);
    damaged->announcements[0]->n_updates = 0;
    ck_assert_int_eq(machine_become(&copy, play.index, 1, damaged, &e), ERR_CORRUPT);
    damaged->announcements[0]->n_updates = 1;
    ephor__snapshot__free_unpacked(damaged, NULL);
    machine_close(&copy);
    free(bytes);
}

TEST(a_snapshot_also_has_the_spent_tickets)
{
    Ephor__SilenceRequest silence = EPHOR__SILENCE_REQUEST__INIT;
    Ephor__Logout logout = EPHOR__LOGOUT__INIT;
    struct machine copy;
    struct errbuf e;
    size_t size;
    for (logout.ticket = RULES_TICKETS - 1; logout.ticket <= RULES_TICKETS; logout.ticket++) {
        play.feed.machine.core->rules = (uint32_t)logout.ticket;
        play_fact(&play, FACT_OF(LOGOUT, logout, &logout));
    }
    silence.ticket = 1;
    play_fact(&play, FACT_OF(SILENCE_REQUEST, silence_request, &silence));
    play_fact(&play, FACT_OF(SILENCE_REQUEST, silence_request, &silence));
    ck_assert_str_eq(feed_reply(&play.feed, play.index)->text, "this link has already been used");
    uint8_t *bytes = machine_snapshot(&play.feed.machine, &size);
    machine_init(&copy);
    ck_assert_int_eq(machine_restore(&copy, play.index, 1, bytes, size, &e), ERR_OK);
    for (uint64_t id = 0; id <= RULES_TICKETS; id++)
        ck_assert(spent_tickets_have(&copy.spent_tickets, id) == (id == 1 || id == RULES_TICKETS));
    machine_close(&copy);
    free(bytes);
}

TEST(customers_see_outages_but_no_warnings_and_no_frozen_state)
{
    struct service *web = core_service(play.feed.machine.core, 0);
    ck_assert(announce(0, "maintenance", 0, 60000));
    web->verdict = STATE_CRITICAL;
    ck_assert_int_eq(state_of_web(), PUBLIC_MAINTENANCE);
    play.at_ms += 60000;
    ck_assert_int_eq(state_of_web(), PUBLIC_OUTAGE);
    web->verdict = STATE_WARNING;
    ck_assert_int_eq(state_of_web(), PUBLIC_OPERATIONAL);
    play_quorum_loss(&play, 60000);
    ck_assert_int_eq(state_of_web(), PUBLIC_UNKNOWN);
}

TEST(targets_are_exact)
{
    static const char *const invalid[] = {"", "99", "0%", "100.1%", "99.%", "99.99999%", "9,9%"};
    uint32_t ppm;
    for (size_t i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++)
        ck_assert_msg(!availability_parse_target(invalid[i], &ppm), "%s", invalid[i]);
    ck_assert(availability_parse_target("99.05%", &ppm));
    ck_assert_uint_eq(ppm, 990500);
    ck_assert_int_eq(availability_budget_ms(999000, 999000, 1000), 0);
    ck_assert_int_eq(availability_budget_ms(999000, 998999, 1001), -1);
}

SUITE(.setup = open_shop, .teardown = close_shop);
