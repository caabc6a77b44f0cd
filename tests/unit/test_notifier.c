/* The notifier: what is owed is sent by the leader, written down when it has arrived, and sent
 * again if it has not. Clocks, delivery, answers and the way to the log are played. */
#include "tests/unit/feed_fixture.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/status/notify/delivery.h"
#include "orchestrator/status/notify/notifier.h"
#include "orchestrator/status/view/view.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/process/process.h"
#include "orchestrator/sys/results.h"
#include "tests/harness/harness.h"

#include <unistd.h>

enum { WEB_ON_N2 = 1, PING_OF_N1 = 4, ADDRESS = 5, SENT_MAX = 64, AFTER_S = 30 };

static struct play play;
static struct notifier *notifier;
static timer_cb *look;
static void *look_data;

static struct sent {
    char receiver[NAME_SIZE], node[NAME_SIZE];
    enum notice_kind kind;
    char key[NOTICE_KEY_SIZE], incident[NOTICE_KEY_SIZE];
    char object[ID_SIZE], text[LINE_SIZE], url[256];
    enum state state;
    uint64_t number;
} sent[SENT_MAX];
static uint32_t sent_count;
static bool is_n2_over; /* somebody was told that web on n2 is well */
static delivery_cb *done;
static void *done_data;
static Ephor__Fact *proposed;  /* the last one, but for those that say who sends */
static bool takes_senders;     /* these are in the log at once */
static const char *refusal;    /* of one of ops */
static int64_t asked_pause_ms; /* by Retry-After */
static uint32_t answered;      /* HTTP status */
static char answer[ERR_TEXT_SIZE];

/* ---------------------------------------------------------------- the played parts */

int64_t now_mono_ms(void)
{
    return play.at_ms;
}

int64_t now_wall_ms(void)
{
    return NOW_WALL_MS + play.at_ms;
}

int32_t now_offset_ms(int64_t wall_ms)
{
    (void)wall_ms;
    return 0;
}

/* The linker gives these to all who ask for the functions behind __wrap_. */
struct timer *__wrap_timer_new(struct loop *loop, timer_cb *cb, void *data);
void __wrap_timer_start(struct timer *timer, int64_t delay_ms, int64_t repeat_ms);
void __wrap_timer_free(struct timer *timer);
void __wrap_timer_set_slack(struct timer *timer, int64_t slack_ms);

struct timer *__wrap_timer_new(struct loop *loop, timer_cb *cb, void *data)
{
    (void)loop;
    look = cb;
    look_data = data;
    return (struct timer *)(void *)&play;
}

void __wrap_timer_start(struct timer *timer, int64_t delay_ms, int64_t repeat_ms)
{
    (void)timer;
    (void)delay_ms;
    (void)repeat_ms;
}

void __wrap_timer_set_slack(struct timer *timer, int64_t slack_ms)
{
    (void)timer, (void)slack_ms;
}

void __wrap_timer_free(struct timer *timer)
{
    (void)timer;
}

const char *process_role_name(Ephor__Role role)
{
    (void)role;
    return "process";
}

struct delivery *delivery_new(struct loop *loop, delivery_cb *cb, void *data)
{
    (void)loop;
    done = cb;
    done_data = data;
    return (struct delivery *)(void *)&sent;
}

void delivery_free(struct delivery *delivery)
{
    (void)delivery;
}

void delivery_set_secrets(struct delivery *delivery, Ephor__Secret *const *secrets, size_t count)
{
    (void)delivery;
    (void)secrets;
    (void)count;
}

void delivery_adopt(struct delivery *delivery, Ephor__Receiver *const *receivers, size_t count)
{
    (void)delivery;
    (void)receivers;
    (void)count;
}

const char *delivery_refusal(const struct delivery *delivery, const char *receiver)
{
    (void)delivery;
    return strcmp(receiver, "ops") == 0 ? refusal : "";
}

int64_t delivery_asked_pause_ms(const struct delivery *delivery)
{
    (void)delivery;
    return asked_pause_ms;
}

bool delivery_start(struct delivery *delivery, const Ephor__Receiver *receiver,
                    const struct notice *notice, uint64_t number)
{
    struct sent *s = &sent[sent_count++];
    (void)delivery;
    ck_assert_uint_le(sent_count, SENT_MAX);
    for (uint32_t i = 0; i < notice->item_count; i++)
        is_n2_over |=
            strcmp(notice->items[i].object, "web on n2") == 0 && notice->items[i].state == STATE_OK;
    *s = (struct sent){.kind = notice->kind, .state = notice->items[0].state, .number = number};
    text_copy(s->receiver, sizeof(s->receiver), receiver->name);
    text_copy(s->node, sizeof(s->node), notice->past.node);
    text_copy(s->key, sizeof(s->key), notice->key);
    text_copy(s->incident, sizeof(s->incident), notice->incident);
    text_copy(s->url, sizeof(s->url), notice->url);
    text_copy(s->object, sizeof(s->object), notice->items[0].object);
    text_copy(s->text, sizeof(s->text), notice->items[0].text);
    return true;
}

static void forget_proposed(void)
{
    if (proposed != NULL)
        ephor__fact__free_unpacked(proposed, NULL);
    proposed = NULL;
}

bool requests_report(struct requests *requests, const struct http_request *http, Ephor__Message *m)
{
    (void)requests;
    ck_assert_ptr_null(http); /* nobody asks for it */
    size_t size = ephor__fact__get_packed_size(m->propose->fact);
    uint8_t *bytes = malloc(size + 1);
    ephor__fact__pack(m->propose->fact, bytes);
    Ephor__Fact *fact = ephor__fact__unpack(NULL, size, bytes);
    free(bytes);
    if (fact->notification->sender[0] == '\0') {
        forget_proposed();
        proposed = fact;
        return true;
    }
    if (takes_senders) /* at once, as long as the log works */
        play_fact(&play, fact);
    ephor__fact__free_unpacked(fact, NULL);
    return true;
}

void reply_send(struct http_counts *counts, enum handler handler, struct http_request *request,
                uint32_t status, const char *type, bool is_lasting, const struct buf *body)
{
    (void)counts;
    (void)handler;
    (void)request;
    (void)type;
    (void)is_lasting;
    answered = status;
    text_copy(answer, sizeof(answer), buf_string(body));
}

void reply_error(struct http_counts *counts, enum handler handler, struct http_request *request,
                 uint32_t status, const char *code, const char *message)
{
    (void)counts;
    (void)handler;
    (void)request;
    (void)code;
    answered = status;
    text_copy(answer, sizeof(answer), message);
}

/* ---------------------------------------------------------------- the play */

static void add_receiver(const char *name)
{
    Ephor__Policy *policy = play.feed.machine.policy;
    Ephor__Receiver *receiver = calloc(1, sizeof(*receiver));
    ephor__receiver__init(receiver);
    receiver->name = strdup(name);
    receiver->severity = EPHOR__STATE__STATE_WARNING;
    receiver->after_ms = receiver->group_wait_ms = AFTER_S * 1000;
    policy->receivers =
        realloc(policy->receivers, (policy->n_receivers + 1) * sizeof(policy->receivers[0]));
    policy->receivers[policy->n_receivers++] = receiver;
}

static void begin(void)
{
    notifier = notifier_new(NULL, &play.feed, NULL, NULL);
    ck_assert_ptr_nonnull(notifier);
}

static void setup(void)
{
    play_open_well(&play);
    text_copy(play.feed.controller_name, sizeof(play.feed.controller_name), "c1");
    text_copy(play.feed.page_url, sizeof(play.feed.page_url), "https://status.example.org/");
    add_receiver("ops");
    sent_count = answered = 0;
    refusal = "";
    is_n2_over = false;
    takes_senders = true;
    begin();
}

static void teardown(void)
{
    notifier_free(notifier);
    forget_proposed();
    feed_close(&play.feed);
}

static void pass(int seconds)
{
    for (int i = 0; i < seconds; i++) {
        play.at_ms += 1000;
        look(look_data);
        notifier_settle(notifier);
    }
}

static const struct sent *last(void)
{
    ck_assert_uint_gt(sent_count, 0);
    return &sent[sent_count - 1];
}

static void arrive(int err)
{
    done(done_data, last()->number, err, true, err == ERR_OK ? "" : "nobody listens there");
}

/* The log takes what was proposed. */
static void commit(void)
{
    ck_assert_ptr_nonnull(proposed);
    play_fact(&play, proposed);
    forget_proposed();
}

/* Whatever is sent arrives. */
static void pass_and_deliver(int seconds)
{
    for (int i = 0; i < seconds; i++) {
        uint32_t before = sent_count;
        pass(1);
        if (sent_count == before)
            continue;
        arrive(ERR_OK);
        commit();
    }
}

/* web on n2 is broken for long enough. */
static void tell_problem(void)
{
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "it is <broken>");
    pass(AFTER_S + 1);
    ck_assert_uint_eq(sent_count, 1);
}

/* ---------------------------------------------------------------- tests */

TEST(the_leader_tells_once_and_when_it_is_over)
{
    pass(5);
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "it is <broken>");
    pass(AFTER_S - 1);
    ck_assert_uint_eq(sent_count, 0);
    pass(2);
    ck_assert_uint_eq(sent_count, 1);
    ck_assert_int_eq(last()->kind, NOTICE_PROBLEM);
    ck_assert_str_eq(last()->receiver, "ops");
    ck_assert_ptr_nonnull(strstr(last()->text, "it is <broken>"));
    ck_assert_str_eq(last()->url, "https://status.example.org/services/web");
    pass(60);
    ck_assert_ptr_null(proposed); /* it is still on its way */
    arrive(ERR_OK);
    pass(5);
    commit();
    pass(300);
    ck_assert_uint_eq(sent_count, 1);
    char incident[NOTICE_KEY_SIZE];
    text_copy(incident, sizeof(incident), last()->incident);
    play_opinion(&play, WEB_ON_N2, STATE_OK, "fine");
    pass(2);
    ck_assert_uint_eq(sent_count, 2);
    ck_assert_int_eq(last()->kind, NOTICE_RECOVERY);
    ck_assert_int_eq(last()->state, STATE_OK);
    ck_assert_str_eq(last()->incident, incident);
    arrive(ERR_OK);
    commit();
    pass(300);
    ck_assert_uint_eq(sent_count, 2);
}

/* The active member of web goes down and comes back, all within a moment. */
static void fall(void)
{
    struct core *core = play.feed.machine.core;
    struct member *active = core_member(core, core_service(core, 0)->active);
    play_reach(&play, "n2", true, ""); /* the core hears what time it is */
    budget_spend(&core_change_member(core, active)->falls, core->at_ms);
}

TEST(what_flaps_is_told_once_and_when_it_has_settled)
{
    struct service *web = core_service(play.feed.machine.core, 0);
    service_settings(web)->flaps_max = 3;
    service_settings(web)->flaps_window_ms = 600000;
    pass(5);
    for (int i = 0; i < 10; i++) {
        pass_and_deliver(100);
        fall();
        ck_assert_uint_eq(sent_count, i > 2);
    }
    ck_assert_int_eq(last()->kind, NOTICE_PROBLEM);
    ck_assert_str_eq(last()->object, "web");
    ck_assert_str_eq(last()->node, "n1");
    ck_assert_ptr_nonnull(strstr(last()->text, "it flaps: down 3 times in 10m"));
    pass_and_deliver(298);
    ck_assert_uint_eq(sent_count, 1);
    pass_and_deliver(20);
    ck_assert_uint_eq(sent_count, 2);
    ck_assert_int_eq(last()->kind, NOTICE_RECOVERY);
}

TEST(a_failure_long_after_that_of_a_dependency_is_notified)
{
    enum { BATCH_ON_N2 = 2 };
    struct core *core = play.feed.machine.core;
    core_change_service(core, core_service(core, 1))->ties[0] =
        (struct tie){DEPENDENCY_INHIBITED_BY, 0};
    core_service(core, 1)->can_restart = true;
    play_opinion(&play, 1, STATE_CRITICAL, "down");
    play_opinion(&play, 0, STATE_CRITICAL, "down");
    pass_and_deliver(AFTER_S + 60);
    ck_assert_str_eq(last()->object, "web");
    play_opinion(&play, BATCH_ON_N2, STATE_CRITICAL, "no queue");
    pass_and_deliver(AFTER_S + 60);
    ck_assert_ptr_nonnull(strstr(last()->object, "batch"));
}

/* And what was found before that was well again says nothing. */
TEST(what_inhibited_by_another_service_waits_for_it)
{
    enum { BATCH_ON_N2 = 2 };
    struct core *core = play.feed.machine.core;
    struct service *web = core_service(core, 0);
    struct result result = {.policy_index = core->policy_index, .state = STATE_CRITICAL, .runs = 1};
    int fd = results_create();
    play.feed.results = results_open(fd, true);
    close(fd);
    core_change_service(core, core_service(core, 1))->ties[0] =
        (struct tie){DEPENDENCY_INHIBITED_BY, 0};
    play_opinion(&play, BATCH_ON_N2, STATE_CRITICAL, "no queue");
    result.started_wall_ms = NOW_WALL_MS + play.at_ms;
    results_write(play.feed.results, BATCH_ON_N2, &result);
    web->verdict = STATE_CRITICAL;
    pass_and_deliver(AFTER_S + 60);
    ck_assert_uint_eq(sent_count, 1);
    ck_assert_str_eq(last()->object, "web");
    web->verdict = STATE_OK;
    web->state_since_ms = web->back_ms = core->at_ms = play.at_ms;
    core->wall_ms = NOW_WALL_MS + play.at_ms;
    pass_and_deliver(60);
    ck_assert_uint_eq(sent_count, 2);
    ck_assert_int_eq(last()->kind, NOTICE_RECOVERY);
    result.started_wall_ms = NOW_WALL_MS + play.at_ms;
    results_write(play.feed.results, BATCH_ON_N2, &result);
    pass_and_deliver(60);
    ck_assert_uint_eq(sent_count, 3);
    ck_assert_str_ne(last()->object, "web");
}

TEST(what_the_last_leader_sent_and_did_not_record_has_the_same_key)
{
    tell_problem();
    arrive(ERR_OK);
    notifier_free(notifier); /* before the log has it */
    begin();
    pass(20);
    ck_assert_uint_eq(sent_count, 2);
    ck_assert_str_eq(sent[0].key, sent[1].key);
    arrive(ERR_OK);
    commit();
    notifier_free(notifier);
    begin();
    pass(120);
    ck_assert_uint_eq(sent_count, 2);
}

static const struct notified_receiver *ops(void)
{
    return notifications_receiver(&play.feed.machine.notifications, "ops");
}

/* This process is another controller's from now on. */
static void change_to(const char *controller)
{
    notifier_free(notifier);
    text_copy(play.feed.controller_name, sizeof(play.feed.controller_name), controller);
    begin();
}

static void seat_two(void)
{
    struct controller_state *controllers = play.feed.machine.core->controllers;
    play.feed.machine.policy->receivers[0]->timeout_ms = 30000;
    text_copy(controllers[0].name, NAME_SIZE, "c1");
    text_copy(controllers[1].name, NAME_SIZE, "c2");
    controllers[0].presence = controllers[1].presence = PRESENCE_THERE;
}

TEST(the_next_leader_waits_for_what_the_last_one_sends)
{
    seat_two();
    tell_problem();
    ck_assert_str_eq(ops()->sender, "c1");
    arrive(ERR_OK); /* which the log has not yet */
    change_to("c2");
    pass(30);
    ck_assert_uint_eq(sent_count, 1);
    commit();
    pass(120);
    ck_assert_uint_eq(sent_count, 1);
    ck_assert_str_eq(ops()->sender, "");
}

TEST(nobody_waits_for_ever)
{
    seat_two();
    tell_problem();
    change_to("c2");
    pass(60); /* nothing was heard of it */
    ck_assert_uint_eq(sent_count, 2);
    ck_assert_str_eq(sent[0].key, sent[1].key);
    ck_assert_str_eq(ops()->sender, "c2");
    play.feed.machine.core->controllers[1].presence = PRESENCE_ABSENT;
    change_to("c1");
    pass(20);
    ck_assert_uint_eq(sent_count, 3);
}

TEST(others_learn_that_nothing_is_sent)
{
    Ephor__FeedState state = EPHOR__FEED_STATE__INIT;
    tell_problem();
    state.term = 1;
    state.leader = 2;
    state.storage_ok = state.calm = true;
    play_message(&play, EPHOR__MESSAGE__BODY_FEED_STATE, &state.base);
    pass(5);
    ck_assert_str_eq(ops()->sender, "c1"); /* it is still at it */
    done(done_data, last()->number, ERR_REFUSED, true, "nobody listens there");
    pass(1);
    ck_assert_str_eq(ops()->sender, "");
}

TEST(a_log_that_takes_nothing_keeps_no_message)
{
    takes_senders = false;
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "broken");
    pass(AFTER_S + 1);
    ck_assert_uint_eq(sent_count, 0);
    pass(3);
    ck_assert_uint_eq(sent_count, 1);
}

TEST(a_sick_member_that_becomes_active_is_not_well)
{
    tell_problem();
    arrive(ERR_OK);
    commit();
    struct service *web = core_service(play.feed.machine.core, 0);
    web->active = web->member_first + 1; /* on n2: from now on it is the problem of web */
    pass_and_deliver(3 * AFTER_S);
    ck_assert(!is_n2_over);
    play_opinion(&play, WEB_ON_N2, STATE_OK, "fine");
    pass_and_deliver(3 * AFTER_S);
    ck_assert(is_n2_over);
}

TEST(a_pause_that_the_receiver_asks_for_is_kept)
{
    tell_problem();
    asked_pause_ms = 45000;
    arrive(ERR_DENIED);
    asked_pause_ms = 0;
    pass(44);
    ck_assert_uint_eq(sent_count, 1);
    pass(3);
    ck_assert_uint_eq(sent_count, 2);
    ck_assert_str_eq(ops()->trouble, "");
}

TEST(a_receiver_that_was_corrected_is_tried_at_once)
{
    tell_problem();
    asked_pause_ms = 45000;
    arrive(ERR_DENIED);
    asked_pause_ms = 0;
    pass(10);
    play.feed.machine.policy->receivers[0]->timeout_ms += 1000;
    pass(2);
    ck_assert_uint_eq(sent_count, 2);
}

TEST(nobody_else_tells)
{
    Ephor__FeedState state = EPHOR__FEED_STATE__INIT;
    state.term = 1;
    state.leader = 2;
    state.storage_ok = state.calm = true;
    play_message(&play, EPHOR__MESSAGE__BODY_FEED_STATE, &state.base);
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "broken");
    pass(300);
    ck_assert_uint_eq(sent_count, 0);
    play_state(&play, true); /* now it leads */
    pass(20);
    ck_assert_uint_eq(sent_count, 1);
}

TEST(what_does_not_arrive_is_sent_again_and_told_to_others)
{
    add_receiver("boss");
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "broken");
    pass(AFTER_S + 1);
    ck_assert_uint_eq(sent_count, 2);
    arrive(ERR_OK); /* boss has it */
    commit();
    for (int tries = 1; tries <= 3; tries++) {
        const struct sent *to_ops = tries == 1 ? &sent[0] : last();
        ck_assert_str_eq(to_ops->receiver, "ops");
        done(done_data, to_ops->number, ERR_REFUSED, true, "nobody listens there");
        if (tries < 3)
            pass(5 << (tries - 1));
    }
    commit();
    ck_assert_str_eq(ops()->trouble, "nobody listens there");
    ck_assert_uint_eq(play.feed.notices[0].failed + play.feed.notices[1].failed, 3);
    uint32_t before = sent_count;
    pass(2 * AFTER_S + 5);
    bool is_told = false;
    for (uint32_t i = before; i < sent_count; i++)
        is_told |=
            strcmp(sent[i].receiver, "boss") == 0 && strcmp(sent[i].object, "receiver ops") == 0;
    ck_assert(is_told);
}

TEST(a_minority_says_only_that_it_is_one)
{
    Ephor__FeedState state = EPHOR__FEED_STATE__INIT;
    state.term = 1;
    state.storage_ok = state.calm = true;
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "broken");
    play_message(&play, EPHOR__MESSAGE__BODY_FEED_STATE, &state.base);
    pass(29);
    ck_assert_uint_eq(sent_count, 0);
    pass(2);
    ck_assert_uint_eq(sent_count, 1);
    ck_assert_int_eq(last()->kind, NOTICE_CUT_OFF);
    ck_assert_str_eq(last()->object, "c1");
    arrive(ERR_OK);
    pass(600);
    ck_assert_uint_eq(sent_count, 1);
    state.leader = 2;
    play_message(&play, EPHOR__MESSAGE__BODY_FEED_STATE, &state.base);
    pass(2);
    ck_assert_uint_eq(sent_count, 2);
    ck_assert_int_eq(last()->kind, NOTICE_RECOVERY);
    ck_assert_int_eq(last()->state, STATE_OK);
    ck_assert_str_eq(last()->incident, sent[0].incident);
    arrive(ERR_OK);
    pass(600);
    ck_assert_uint_eq(sent_count, 2);
}

static void observe(uint32_t check, enum state state)
{
    struct result result = {.policy_index = 1, .state = (uint8_t)state, .runs = 9};
    result.started_wall_ms = INT64_MAX;
    results_write(play.feed.results, check, &result);
}

TEST(without_a_quorum_it_says_what_works_and_what_fails_later)
{
    int fd = results_create();
    play.feed.results = results_open(fd, true);
    close(fd);
    for (uint32_t check = 0; check <= ADDRESS; check++)
        observe(check, STATE_OK);
    play_quorum_loss(&play, 0);
    pass(31);
    ck_assert(text_starts_with(last()->text, "all services still work; there is no quorum, so "
                                             "nothing would be restarted or moved; since "));
    arrive(ERR_OK);
    observe(ADDRESS, STATE_CRITICAL);
    pass(20);
    ck_assert_uint_eq(sent_count, 1);
    pass(20);
    ck_assert_uint_eq(sent_count, 2);
    ck_assert(text_starts_with(last()->text, "web is down; all other services still work; "));
    ck_assert_str_eq(last()->incident, sent[0].incident);
    ck_assert_str_ne(last()->key, sent[0].key);
    arrive(ERR_OK);
    pass(3600);
    ck_assert_uint_eq(sent_count, 2);
}

/* This controller has the id 3, and reaches _i of those with lower ones. */
TEST(survivors_take_turns, .rows = 3)
{
    play_quorum_loss(&play, 0);
    play.feed.controller = 3;
    for (int i = 0; i < 2; i++) {
        play.feed.state->peers[i]->id = (uint32_t)i + 1;
        play.feed.state->peers[i]->connected = i < _i;
        play.feed.state->members->members[i]->kind = EPHOR__MEMBER_KIND__VOTER;
    }
    pass(500);
    play.feed.state->peers[0]->connected = false; /* It restarts. */
    pass(20);
    ck_assert_uint_eq(sent_count, _i == 0);
    play.feed.state->peers[0]->connected = _i > 0;
    pass(3600);
    ck_assert_uint_eq(sent_count, _i <= 1);
}

static void restart_in(const char *dir)
{
    notifier_free(notifier);
    begin();
    notifier_set_dir(notifier, dir);
}

TEST(the_end_of_a_quorum_loss_is_sent_after_a_restart)
{
    char dir[] = "notifier-XXXXXX";
    ck_assert_ptr_nonnull(mkdtemp(dir));
    restart_in(dir);
    play_quorum_loss(&play, 0);
    pass(31);
    arrive(ERR_OK);
    restart_in(dir);
    play_state(&play, true);
    pass(2);
    ck_assert_int_eq(last()->kind, NOTICE_RECOVERY);
    arrive(ERR_OK);
    ck_assert_int_eq(rmdir(dir), 0);
}

TEST(a_relapse_is_told_when_it_lasts)
{
    struct service *web = core_service(play.feed.machine.core, 0);
    web->verdict = STATE_CRITICAL;
    pass_and_deliver(AFTER_S + 20);
    ck_assert_uint_eq(sent_count, 1);
    web->verdict = STATE_WARNING;
    pass_and_deliver(3600);
    web->verdict = STATE_CRITICAL;
    pass_and_deliver(AFTER_S - 1);
    ck_assert_uint_eq(sent_count, 1);
    pass_and_deliver(600);
    ck_assert_uint_eq(sent_count, 2);
    ck_assert_int_eq(last()->kind, NOTICE_PROBLEM);
    ck_assert_int_eq(last()->state, STATE_CRITICAL);
}

TEST(who_was_removed_is_not_cut_off)
{
    Ephor__FeedState state = EPHOR__FEED_STATE__INIT;
    Ephor__Membership members = EPHOR__MEMBERSHIP__INIT;
    Ephor__ClusterMember other = EPHOR__CLUSTER_MEMBER__INIT, *list[] = {&other};
    play.feed.controller = 1;
    other.id = 2;
    members.members = list;
    members.n_members = 1;
    members.next_id = 3;
    state.members = &members;
    state.term = 1;
    state.storage_ok = state.calm = true;
    play_message(&play, EPHOR__MESSAGE__BODY_FEED_STATE, &state.base);
    pass(60);
    ck_assert_uint_eq(sent_count, 0);
    other.id = 1;
    play_message(&play, EPHOR__MESSAGE__BODY_FEED_STATE, &state.base);
    pass(60);
    ck_assert_uint_eq(sent_count, 1);
}

/* Also when there are more than a page has room for. */
TEST(each_of_many_problems_has_its_name)
{
    notifier_free(notifier);
    feed_close(&play.feed);
    stage_use_policy(stage_shop(400));
    play_open_well(&play);
    begin();
    const struct core *core = play.feed.machine.core;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        core_service(core, i)->verdict = STATE_CRITICAL;
        core_service(core, i)->state_since_ms = core->at_ms;
    }
    pass(AFTER_S + 60);
    ck_assert_uint_eq(sent_count, 1);
    arrive(ERR_OK);
    ck_assert_ptr_nonnull(proposed);
    ck_assert_uint_ge(proposed->notification->n_items, 400);
    for (size_t i = 0; i < proposed->notification->n_items; i++)
        ck_assert_str_ne(proposed->notification->items[i]->object, "");
    stage_use_policy(NULL);
}

TEST(a_try_is_answered_when_it_is_known)
{
    struct http_request *http = (struct http_request *)(void *)&answered;
    notifier_try(notifier, http, HANDLER_NOTIFY_TEST, "nobody", "root");
    ck_assert_uint_eq(answered, 409);
    answered = 0;
    notifier_try(notifier, http, HANDLER_NOTIFY_TEST, "ops", "root");
    ck_assert_uint_eq(answered, 0);
    ck_assert_int_eq(last()->kind, NOTICE_TEST);
    arrive(ERR_OK);
    ck_assert_uint_eq(answered, 200);
    notifier_try(notifier, http, HANDLER_NOTIFY_TEST, "ops", "root");
    arrive(ERR_REFUSED);
    ck_assert_uint_eq(answered, 500);
    ck_assert_str_eq(answer, "ops did not receive it: nobody listens there");
    answered = 0;
    notifier_try(notifier, http, HANDLER_NOTIFY_TEST, "ops", "root");
    notifier_free(notifier);
    ck_assert_uint_eq(answered, 500); /* nobody is left without an answer */
    begin();
}

/* The log has that somebody knows of it. */
static void acknowledge(const char *object)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__SilenceRequest m = EPHOR__SILENCE_REQUEST__INIT;
    m.kind = EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT;
    m.object = (char *)(uintptr_t)object;
    m.author = (char *)(uintptr_t)"root";
    fact.body_case = EPHOR__FACT__BODY_SILENCE_REQUEST;
    fact.silence_request = &m;
    play_fact(&play, &fact);
}

TEST(a_warning_that_becomes_critical_after_it_was_acknowledged_is_told)
{
    add_receiver("oncall");
    play.feed.machine.policy->receivers[1]->severity = EPHOR__STATE__STATE_CRITICAL;
    play_opinion(&play, PING_OF_N1, STATE_WARNING, "slow");
    pass_and_deliver(AFTER_S + 5);
    ck_assert_uint_eq(sent_count, 1);
    ck_assert_ptr_nonnull(strstr(last()->text, "slow"));
    acknowledge("n1");
    pass_and_deliver(3 * AFTER_S);
    ck_assert_uint_eq(sent_count, 1);
    play_opinion(&play, PING_OF_N1, STATE_CRITICAL, "silent");
    pass(AFTER_S + 5);
    bool is_oncall_told = false;
    for (uint32_t i = 1; i < sent_count; i++)
        is_oncall_told |= strcmp(sent[i].receiver, "oncall") == 0;
    ck_assert(is_oncall_told);
}

TEST(a_critical_problem_stays_acknowledged)
{
    play_opinion(&play, PING_OF_N1, STATE_CRITICAL, "silent");
    pass_and_deliver(AFTER_S + 5);
    uint32_t before = sent_count;
    acknowledge("n1");
    play_opinion(&play, PING_OF_N1, STATE_WARNING, "slow");
    pass_and_deliver(AFTER_S);
    play_opinion(&play, PING_OF_N1, STATE_CRITICAL, "silent");
    pass_and_deliver(3 * AFTER_S);
    for (uint32_t i = before; i < sent_count; i++)
        ck_assert_str_ne(sent[i].object, "n1");
}

/* A full disk is critical though nothing is moved for it. */
TEST(checks_without_failover_have_their_own_severity)
{
    core_check(play.feed.machine.core, PING_OF_N1)->failover = false;
    play_opinion(&play, PING_OF_N1, STATE_CRITICAL, "/ is full");
    ck_assert_int_eq(core_node(play.feed.machine.core, 0)->verdict, STATE_WARNING);
    pass(AFTER_S + 5);
    ck_assert_uint_eq(sent_count, 1);
    ck_assert_str_eq(last()->object, "n1");
    ck_assert_int_eq(last()->state, STATE_CRITICAL);
    ck_assert_ptr_nonnull(strstr(last()->text, ": / is full"));
}

TEST(refused_recipients_are_told_to_the_others)
{
    tell_problem();
    done(done_data, last()->number, ERR_OK, true, "b@example.org is refused: 550 who?");
    commit();
    refusal = "b@example.org is refused: 550 who?";
    pass_and_deliver(2 * AFTER_S + 15);
    ck_assert_uint_eq(sent_count, 2);
    ck_assert_str_eq(last()->object, "receiver ops");
    ck_assert_ptr_nonnull(strstr(last()->text, "b@example.org is refused"));
    pass_and_deliver(10 * AFTER_S);
    ck_assert_uint_eq(sent_count, 2);
}

TEST(a_service_on_all_members_names_the_failing_check)
{
    struct view view;
    core_check(play.feed.machine.core, WEB_ON_N2)->failover = false;
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "/ is full");
    core_service(play.feed.machine.core, 0)->is_spread = true;
    core_service(play.feed.machine.core, 0)->verdict = STATE_WARNING;
    ck_assert_int_eq(view_init(&view, &play.feed, now_wall_ms()), ERR_OK);
    const struct problem *web = &view.problems[strcmp(view.problems[0].object, "web") != 0];
    ck_assert_int_eq(web->state, STATE_CRITICAL);
    ck_assert(text_starts_with(web->text, "http fails on n2: / is full; 2 of 2 members work"));
    view_close(&view);
}

TEST(a_try_that_arrives_ends_the_trouble)
{
    struct http_request *http = (struct http_request *)(void *)&answered;
    tell_problem();
    for (int tries = 1; tries <= 3; tries++) {
        arrive(ERR_REFUSED);
        if (tries < 3)
            pass(5 << (tries - 1));
    }
    commit();
    const struct notified_receiver *ops =
        notifications_receiver(&play.feed.machine.notifications, "ops");
    ck_assert_str_ne(ops->trouble, "");
    play_opinion(&play, WEB_ON_N2, STATE_OK, "fine"); /* so nothing is owed */
    notifier_try(notifier, http, HANDLER_NOTIFY_TEST, "ops", "root");
    arrive(ERR_REFUSED);
    ck_assert_ptr_null(proposed);
    notifier_try(notifier, http, HANDLER_NOTIFY_TEST, "ops", "root");
    arrive(ERR_OK);
    commit();
    ck_assert_str_eq(ops->trouble, "");
    uint32_t before = sent_count;
    pass(600);
    ck_assert_uint_eq(sent_count, before);
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "broken");
    pass(AFTER_S + 1);
    ck_assert_uint_eq(sent_count, before + 1);
}

SUITE(.setup = setup, .teardown = teardown);
