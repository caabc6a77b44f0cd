/* Deployments and failures of discovered members in virtual time, judged by what the load balancer
 * and the receiver get. Each instance has one letter as its name. */
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/machine/discovery/comparison.h"
#include "orchestrator/status/agent.h"
#include "orchestrator/status/api/balancer_state.h"
#include "orchestrator/status/metrics/metrics.h"
#include "orchestrator/status/notify/notify_message.h"
#include "tests/harness/harness.h"
#include "tests/unit/fleet_fixture.h"
#include "tests/unit/view_fixture.h"

enum { LETTERS = 26, STEP_S = 5 };
enum claim { ABSENT, LISTED, UNREADY, DRAINED, LEAVING, UNLABELLED, BILLING };

static const char *const minimums[] = {"", "active_min = \"80%\";", "active_min = 2;"};

static struct fleet fleet, restored;
static struct machine *const machine = &fleet.machine;
static struct play play; /* Its feed borrows the machine of the fleet. */
static struct notify_problems problems;
static struct world {
    enum claim claims[LETTERS];
    bool runs[LETTERS];
    bool is_source_slow, are_dead_silent;
    char messages[LINE_SIZE];
} world;

static const char *configure(const char *network, const char *after, const char *settings)
{
    static char text[2000];
    text_format(
        text, sizeof(text),
        "name = \"fleet\"; checks : { port : { type = \"tcp\"; }; };"
        "discover : { web : { type = \"file\"; path = \"/l\"; networks = [ \"%s\" ]; }; };"
        "receivers : { r : { type = \"command\"; command = [ \"/bin/true\" ]; after = \"%s\";"
        "group_wait = \"0s\"; }; };"
        "services : { shop : { members = ( { select = [ \"job=shop\" ]; } ); active = \"all\";"
        "checks = [ \"port\" ]; %s };"
        "toll : { members = ( { select = [ \"job=billing\" ]; } ); active = \"all\";"
        "checks = [ \"port\" ]; allow_empty = true; }; };",
        network, after, settings);
    return text;
}

/* The fact also goes to a controller that has just started from a snapshot. */
static void apply(Ephor__Fact__BodyCase kind, void *body)
{
    struct errbuf e;
    size_t size, other_size;
    uint8_t *one = machine_snapshot(machine, &size);
    ck_assert_int_eq(machine_restore(&restored.machine, machine->index, 1, one, size, &e), ERR_OK);
    free(one);
    restored.at_ms = fleet.at_ms;
    fleet_apply(&fleet, kind, body);
    fleet_apply(&restored, kind, body);
    one = machine_snapshot(machine, &size);
    uint8_t *other = machine_snapshot(&restored.machine, &other_size);
    ck_assert(size == other_size && memcmp(one, other, size) == 0);
    free(one);
    free(other);
}

/* The instance z has the address of a. */
static void read_source(void)
{
    Ephor__SourceAnswer answer = EPHOR__SOURCE_ANSWER__INIT;
    Ephor__Target targets[LETTERS], *pointers[LETTERS];
    char names[LETTERS][8], addresses[LETTERS][16];
    char *labels[] = {FLEET_TEXT("job=shop"), FLEET_TEXT("job=billing")};
    answer.targets = pointers;
    answer.read_ms = fleet.at_ms;
    for (int i = 0; i < LETTERS; i++) {
        enum claim claim = world.claims[i];
        Ephor__Target *t = pointers[answer.n_targets] = &targets[i];
        ephor__target__init(t);
        text_format(t->name = names[i], sizeof(names[i]), "web-%c", 'a' + i);
        text_format(t->address = addresses[i], sizeof(addresses[i]), "10.0.0.%d",
                    1 + i % (LETTERS - 1));
        t->port = 80;
        t->labels = &labels[claim == BILLING];
        t->n_labels = claim != UNLABELLED;
        t->leaving = claim == LEAVING;
        if (claim == UNREADY || claim == DRAINED)
            t->condition = claim == UNREADY ? EPHOR__TARGET_CONDITION__TARGET_UNREADY
                                            : EPHOR__TARGET_CONDITION__TARGET_MAINTENANCE;
        answer.n_targets += claim != ABSENT;
    }
    for (int i = 0; i < 4; i++) {
        Ephor__SourceChange *change =
            discovery_compare(machine, machine->policy->sources[0], &answer, 1, fleet.at_ms);
        if (change == NULL)
            return;
        apply(EPHOR__FACT__BODY_SOURCE_CHANGE, change);
        ephor__source_change__free_unpacked(change, NULL);
    }
    ck_abort_msg("the same answer is proposed again and again");
}

static char letter_of(int32_t member)
{
    return core_node_of(machine->core, member)->name[strlen("web-")];
}

static void run_checks(void)
{
    for (int32_t i = 0; i < core_check_count(machine->core); i++) {
        const struct check *check = core_check(machine->core, i);
        Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
        Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT, *changes[] = {&change};
        change.check = (uint32_t)i;
        if (!world.runs[letter_of(check->target) - 'a']) {
            change.state = EPHOR__STATE__STATE_CRITICAL;
            change.cause = (Ephor__Cause)(world.are_dead_silent ? CAUSE_SILENT : CAUSE_REFUSED);
        }
        opinions.n_changes = opinions.controller = 1;
        opinions.policy_index = machine->policy_index;
        opinions.changes = changes;
        if (check->verdict != change.state)
            fleet_apply(&fleet, EPHOR__FACT__BODY_OPINIONS, &opinions);
    }
}

/* Appends a text like "[shop critical]" for a message that is due. */
static void notify(void)
{
    struct view view;
    struct notify_problems before = problems;
    struct notify_due due = {.items = (uint32_t[8 * LETTERS]){0}};
    const Ephor__Receiver *receiver = machine->policy->receivers[0];
    play.feed.machine = *machine;
    ck_assert(view_init(&view, &play.feed, fleet.at_ms) == ERR_OK &&
              notify_problems_init(&problems, &view, &before));
    notify_problems_close(&before);
    if (notify_next(receiver, notifications_receiver(&machine->notifications, "r"), problems.list,
                    problems.count, (struct notify_time){.wall_ms = fleet.at_ms}, &due)) {
        const struct notify_problem *first = &problems.list[due.items[0]];
        size_t used = strlen(world.messages);
        text_format(world.messages + used, LINE_SIZE - used, "[%s %s]", first->object,
                    state_name(first->state));
        Ephor__Notification *record =
            notify_message_record(&(struct notify_message){&view, &problems, receiver, &due});
        apply(EPHOR__FACT__BODY_NOTIFICATION, record);
        ephor__notification__free_unpacked(record, NULL);
    }
    view_close(&view);
    play.feed.machine = *machine;
}

static void pass(int seconds)
{
    for (int step; seconds > 0; seconds -= step) {
        Ephor__Tick tick = EPHOR__TICK__INIT;
        run_checks();
        if (!world.is_source_slow)
            read_source();
        run_checks();
        step = seconds < STEP_S ? 1 : seconds < 100 ? STEP_S : 4 * STEP_S;
        fleet.at_ms += (int64_t)step * 1000;
        if (core_next_deadline(machine->core) <= fleet.at_ms)
            apply(EPHOR__FACT__BODY_TICK, &tick);
        notify();
    }
}

static void set(const char *letters, enum claim claim, bool runs, int seconds)
{
    for (; *letters != '\0'; letters++) {
        world.claims[*letters - 'a'] = claim;
        world.runs[*letters - 'a'] = runs;
    }
    pass(seconds);
}

static const char *one(int letter)
{
    static char text[2];
    text[0] = (char)letter;
    return text;
}

static const char *traffic_of(int32_t service)
{
    static char text[LETTERS + 1];
    memset(text, 0, sizeof(text));
    for (int32_t i = 0; i < core_member_count(machine->core); i++)
        if (core_member(machine->core, i)->service == service &&
            balancer_is_up(machine->core, i, false))
            text[strlen(text)] = letter_of(i);
    return text;
}

#define EXPECT(traffic, expected)                   \
    do {                                            \
        ck_assert_str_eq(traffic_of(0), traffic);   \
        ck_assert_str_eq(world.messages, expected); \
        world.messages[0] = '\0';                   \
    } while (0)

static void start(const char *after, const char *settings, const char *letters)
{
    play_open_well(&play);
    machine_close(&play.feed.machine);
    world = (struct world){.is_source_slow = false};
    fleet.at_ms = 1000000;
    fleet_open(&fleet, configure("10.0.0.0/8", after, settings), core_rules_max);
    set(letters, LISTED, true, 10);
}

/* Each minimum is tried with instances that refuse connections, and with silent ones. */
static void start_row(int row, const char *after, const char *letters)
{
    start(after, minimums[row % 3], letters);
    world.are_dead_silent = row >= 3;
}

static void accept_one(const char *name)
{
    Ephor__AcceptAbsence accept = EPHOR__ACCEPT_ABSENCE__INIT;
    accept.source = FLEET_TEXT("web");
    accept.nodes = (char *[]){FLEET_TEXT(name)};
    accept.n_nodes = name != NULL;
    apply(EPHOR__FACT__BODY_ACCEPT_ABSENCE, &accept);
    ck_assert(fleet.effects.is_accepted);
}

static void tear_down(void)
{
    notify_problems_close(&problems);
    machine_close(&restored.machine);
    play.feed.machine = *machine;
    feed_close(&play.feed);
}

/* ---------------------------------------------------------------- deployments */

TEST(rollouts_and_scaling_send_nothing_and_are_no_incident, .rows = 6)
{
    start_row(_i, "0s", "abc");
    uint32_t events = machine->timeline.count;
    for (int i = 0; i < 3; i++) {
        set(one('d' + i), i == 0 ? LISTED : UNREADY, false, 60);
        set(one('d' + i), LISTED, true, 1);
        set(one('a' + i), i == 0 ? ABSENT : LEAVING, true, 1);
        set(one('a' + i), ABSENT, false, 1);
    }
    set("ghijk", UNREADY, false, 75);
    set("ghijk", UNREADY, true, 5);
    EXPECT("def", "");
    set("ghijk", LISTED, true, 5);
    set("defghi", ABSENT, true, 20);
    EXPECT("jk", "");
    set("defghi", ABSENT, false, 200);
    EXPECT("jk", "");
    ck_assert_uint_eq(machine->timeline.count, events);
}

TEST(blue_serves_until_green_does, .rows = 6)
{
    start_row(_i, "0s", "abc");
    set("abc", _i < 3 ? ABSENT : UNLABELLED, true, 0);
    set("def", LISTED, false, 70);
    EXPECT("abc", "");
    set("def", LISTED, true, 300);
    EXPECT("def", "");
    set("abc", LISTED, true, 0);
    set("def", ABSENT, true, 300);
    EXPECT("abc", "");
}

TEST(a_canary_does_not_explain_the_absence_of_all_others)
{
    start_row(1, "0s", "abcdefghij");
    set("k", LISTED, true, 30);
    set("abcdefghij", ABSENT, true, 90);
    EXPECT("k", "[targets of web warning]");
}

TEST(zero_can_be_allowed_but_not_by_dying)
{
    start("0s", "allow_empty = true; active_min = 2;", "ab");
    set("ab", LEAVING, true, 200);
    set("cd", UNREADY, false, 60);
    ck_assert_int_eq(core_service(machine->core, 0)->verdict, STATE_UNKNOWN);
    set("c", LISTED, true, 20);
    set("d", LISTED, true, 20);
    EXPECT("cd", "");
    set("cd", LISTED, false, 1);
    set("cd", ABSENT, false, 200);
    EXPECT("", "[shop critical]");
}

TEST(an_instance_may_stop_just_before_its_registry_drops_it, .rows = 6)
{
    start_row(_i, "0s", "abcdef");
    set("a", LISTED, false, 4);
    set("a", ABSENT, false, 60);
    EXPECT("bcdef", "");
    ck_assert_uint_eq(pool_count(machine->core, core_service(machine->core, 0)).expected, 5);
}

TEST(a_slow_source_is_awaited_but_not_for_ever, .rows = 6)
{
    start_row(_i, "0s", "abcdef");
    world.is_source_slow = true;
    set("abcd", ABSENT, false, 20);
    read_source();
    pass(60);
    EXPECT("ef", "");
    set("ef", LISTED, false, 35);
    EXPECT("", "[shop critical]");
}

TEST(readiness_and_maintenance_at_the_source_are_respected)
{
    char answer[LINE_SERVER_ANSWER_SIZE];
    start("0s", "", "abcd");
    set("a", DRAINED, true, 0);
    set("b", UNREADY, true, 0);
    set("c", LEAVING, true, 60);
    EXPECT("d", "");
    agent_answer(&play.feed, "", "shop/web-a", answer);
    ck_assert_str_eq(answer, "up 0%");
    agent_answer(&play.feed, "", "shop/web-c", answer);
    ck_assert(text_starts_with(answer, "down"));
    ck_assert(page_says(&play, "/services/shop", "2 withdrawn"));
    set("b", LISTED, true, 0);
    set("a", DRAINED, false, 300);
    set("a", LISTED, false, 60);
    set("a", LISTED, true, 5);
    EXPECT("abd", "");
    set("b", UNREADY, true, 150);
    EXPECT("ad", "[shop warning]");
}

/* ---------------------------------------------------------------- failures */

TEST(mass_death_is_one_message_until_it_is_repaired, .rows = 12)
{
    struct buf out = {.size_max = 1 << 20};
    start_row(_i % 6, "30s", "abcdefghij");
    set("bcdefghij", LISTED, false, _i < 6 ? 1 : 70);
    set("bcdefghij", ABSENT, false, 300);
    EXPECT("a", _i % 3 == 0 ? "[shop warning]" : "[shop critical]");
    ck_assert(page_says(&play, "/services/shop", "1 of 10 members work, 9 lost"));
    struct view view;
    ck_assert_int_eq(view_init(&view, &play.feed, fleet.at_ms), ERR_OK);
    ck_assert_ptr_nonnull(strstr(view.problems[0].diagnosis.next, "discover accept web shop"));
    metrics_write(&(struct metrics){.view = &view, .http = &(struct http_counts){0}}, METRICS_TEXT,
                  &out);
    ck_assert_ptr_nonnull(strstr(buf_string(&out), "{service=\"shop\",membership=\"lost\"} 9\n"));
    view_close(&view);
    buf_close(&out);
    if (_i < 6)
        accept_one("shop");
    set(_i < 6 ? "k" : "bcdklmnop", LISTED, true, 60);
    ck_assert_str_eq(world.messages, "[shop ok]");
}

TEST(checks_may_notice_the_rest_of_a_crash_after_the_registry)
{
    start_row(1, "30s", "abcdefghij");
    set("bcd", LISTED, false, 1);
    set("bcd", ABSENT, false, 0);
    set("efghij", ABSENT, true, 1);
    set("efghi", ABSENT, false, 40);
    set("j", ABSENT, false, 5);
    EXPECT("a", "[shop critical]");
    ck_assert_uint_eq(pool_of(machine->core, core_service(machine->core, 0))->vacant, 8);
}

TEST(unready_members_that_are_dropped_stay_lost, .rows = 2)
{
    start("30s", "allow_empty = true;", "abc");
    set("abc", UNREADY, true, _i == 0 ? 60 : 10);
    set("abc", ABSENT, true, 5);
    ck_assert_str_eq(traffic_of(0), "abc");
    set("abc", ABSENT, false, 300);
    /* They still served when the first message was sent. */
    EXPECT("", _i == 0 ? "[shop critical][shop critical]" : "");
}

TEST(readiness_that_comes_and_goes_is_one_message)
{
    start_row(1, "30s", "abc");
    pass(600);
    for (int i = 0; i < 20; i++) {
        set("abc", UNREADY, true, 25);
        set("abc", LISTED, true, 5);
    }
    EXPECT("abc", "[shop critical]");
}

TEST(replacing_all_members_by_broken_ones_is_no_scaling_from_zero)
{
    start("30s", "allow_empty = true;", "abc");
    set("abc", LEAVING, true, 0);
    set("def", UNREADY, false, 45);
    EXPECT("", "[shop critical]");
}

TEST(maintenance_at_the_source_ends_no_outage)
{
    start("30s", "allow_empty = true;", "abc");
    set("abc", LISTED, false, 60);
    set("abc", DRAINED, false, 300);
    EXPECT("", "[shop critical]");
    set("abc", LISTED, true, 60);
    EXPECT("abc", "[shop ok]");
}

TEST(scaling_down_accepts_a_tolerated_loss)
{
    start_row(1, "30s", "abcde");
    set("a", LISTED, false, 60);
    set("a", ABSENT, false, 300);
    set("b", LEAVING, true, 300);
    EXPECT("cde", "");
}

TEST(a_replacement_may_come_first)
{
    start("30s", "", "abc");
    set("a", LISTED, false, 60);
    set("d", LISTED, true, 5);
    set("a", LEAVING, false, 60);
    EXPECT("bcd", "[shop warning][shop ok]");
}

TEST(the_loss_of_the_last_member_is_news)
{
    start_row(1, "30s", "abc");
    set("c", LISTED, false, 300);
    EXPECT("ab", "[shop critical]");
    set("ab", LISTED, false, 300);
    ck_assert_str_eq(world.messages, "[shop critical]");
}

TEST(a_crash_loop_is_one_message, .rows = 18)
{
    bool has_new_names = _i >= 12;
    start_row(_i % 6, "30s", "abc");
    for (int i = 0, name = 'c'; i < 8; i++) {
        set(one(name), UNREADY, false, _i < 6 ? 10 : 60);
        if (has_new_names)
            set(one(name++), ABSENT, false, 0);
        set(one(name), LISTED, true, 15);
    }
    ck_assert_str_eq(world.messages, _i % 3 == 1 ? "[shop critical]" : "[shop warning]");
    world.messages[0] = '\0';
    pass(310);
    ck_assert_str_eq(world.messages, "[shop ok]");
}

TEST(a_rollout_that_never_becomes_ready_is_one_message, .rows = 6)
{
    start_row(_i, "30s", "abc");
    set("d", UNREADY, false, 600);
    EXPECT("abc", "[shop warning]");
    set("d", LEAVING, false, 60);
    EXPECT("abc", "[shop ok]");
}

TEST(new_names_do_not_renew_the_time_to_start, .rows = 2)
{
    start_row(_i, "30s", "abc");
    for (int name = 'c'; name < 'p'; name++) {
        set(one(name), LEAVING, false, 0);
        set(one(name + 1), LISTED, false, 25);
    }
    EXPECT("ab", _i == 0 ? "[shop warning]" : "[shop critical]");
}

TEST(the_first_list_gets_no_time_to_start)
{
    start("0s", "", "");
    machine_close(machine);
    fleet_open(&fleet, configure("10.0.0.0/8", "0s", ""), core_rules_max);
    world.messages[0] = '\0';
    set("a", LISTED, false, 15);
    EXPECT("", "[shop critical]");
}

/* ---------------------------------------------------------------- wrong lists and policies */

TEST(no_lie_empties_the_balancer, .rows = 5)
{
    static const enum claim lies[] = {ABSENT, UNREADY, DRAINED, UNLABELLED, BILLING};
    start("30s", "allow_empty = true;", "abc");
    set("abc", lies[_i], true, 300);
    ck_assert_str_eq(traffic_of(0), "abc");
    ck_assert(lies[_i] == DRAINED || world.messages[0] != '\0');
    set("abc", LISTED, true, 5);
    ck_assert_int_eq(core_service(machine->core, 0)->verdict, STATE_OK);
}

/* The instances a and b always work, and never announce a departure. */
TEST(random_lists_and_crashes_leave_a_member_and_no_trace, .rows = 3)
{
    unsigned seed = (unsigned)_i;
    start_row(2 * _i, "30s", "abcdef");
    for (int i = 0; i < 150; i++) {
        int name = 'a' + rand_r(&seed) % 6;
        enum claim claim = (enum claim)(rand_r(&seed) % (BILLING + 1));
        bool runs = name <= 'b' || rand_r(&seed) % 2 == 0;
        if (name <= 'b' && (claim == LEAVING || claim == BILLING))
            claim = LISTED;
        set(one(name), claim, runs, rand_r(&seed) % 3 * STEP_S);
        ck_assert_str_ne(traffic_of(0), "");
    }
    set("abcdef", LISTED, true, 5);
    accept_one(NULL);
    pass(400);
    ck_assert_uint_eq(strlen(traffic_of(0)), 6);
    ck_assert_uint_eq(machine->notifications.told_count, 0);
}

TEST(labels_are_lost_as_nodes_are)
{
    start("0s", "", "abcd");
    set("ab", UNLABELLED, true, 0);
    set("c", BILLING, true, 5);
    ck_assert_str_eq(traffic_of(1), "c");
    ck_assert_int_eq(core_service(machine->core, 0)->member_count, 3);
    accept_one("web-a");
    set("b", UNLABELLED, false, 5);
    ck_assert_int_eq(core_service(machine->core, 0)->member_count, 1);
    ck_assert_int_eq(core_node_count(machine->core), 4);
    set("c", LISTED, true, 0);
    set("d", BILLING, true, 5);
    ck_assert_str_eq(traffic_of(0), "c");
}

TEST(only_a_newcomer_takes_an_address_from_another_service, .rows = 2)
{
    start("0s", "", "a");
    set("z", BILLING, true, _i == 0 ? 0 : 300);
    set("a", ABSENT, true, 5);
    ck_assert_str_eq(traffic_of(0), _i == 0 ? "" : "a");
}

TEST(a_rollback_keeps_maintenance_and_downtimes)
{
    Ephor__Request request = EPHOR__REQUEST__INIT;
    Ephor__SilenceRequest downtime = EPHOR__SILENCE_REQUEST__INIT;
    start("30s", "", "abc");
    request.verb = EPHOR__VERB__MAINTENANCE_ON;
    request.node = FLEET_TEXT("web-a");
    apply(EPHOR__FACT__BODY_REQUEST, &request);
    downtime.kind = EPHOR__SILENCE_KIND__DOWNTIME;
    downtime.object = FLEET_TEXT("web-b");
    downtime.for_ms = 3600000;
    apply(EPHOR__FACT__BODY_SILENCE_REQUEST, &downtime);
    ck_assert(fleet_adopt(&fleet, configure("11.0.0.0/8", "30s", "")));
    pass(5);
    ck_assert(fleet_adopt(&fleet, configure("10.0.0.0/8", "30s", "")));
    pass(5);
    EXPECT("bc", "");
    set("b", LISTED, false, 100);
    EXPECT("c", "");
}

SUITE(.teardown = tear_down);
