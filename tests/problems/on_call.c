#include "tests/problems/on_call.h"

#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/status/notify/link_problems.h"
#include "orchestrator/status/notify/notifier.h"

enum { PROPOSALS_MAX = 16 };

struct play play;
struct inbox pager, boss;

static const struct ticket_key key = {"secret", 3600000};
static struct notifier *notifier;
static timer_cb *look;
static delivery_cb *delivered;
static Ephor__Fact *proposals[PROPOSALS_MAX];
static uint32_t proposal_count;

/* ---------------------------------------------------------------- the played parts */

__typeof__(now_mono_ms) __wrap_now_mono_ms, __wrap_now_wall_ms;
__typeof__(timer_new) __wrap_timer_new, __real_timer_new;
__typeof__(delivery_new) __wrap_delivery_new, __real_delivery_new;
__typeof__(delivery_start) __wrap_delivery_start;
__typeof__(requests_report) __wrap_requests_report;

int64_t __wrap_now_mono_ms(void)
{
    return play.at_ms;
}

int64_t __wrap_now_wall_ms(void)
{
    return NOW_WALL_MS + play.at_ms;
}

/* The notifier creates its own timer last. The loop never runs. */
struct timer *__wrap_timer_new(struct loop *loop, timer_cb *cb, void *data)
{
    look = notifier == NULL ? cb : look;
    return __real_timer_new(loop, cb, data);
}

struct delivery *__wrap_delivery_new(struct loop *loop, delivery_cb *done, void *data)
{
    delivered = done;
    return __real_delivery_new(loop, done, data);
}

static void follow_incident(struct inbox *inbox, const struct notice *notice)
{
    int i = 0;
    while (i < inbox->open_count && strcmp(inbox->open[i], notice->incident) != 0)
        i++;
    if (i < inbox->open_count && notice->kind == NOTICE_RECOVERY) {
        memmove(inbox->open[i], inbox->open[--inbox->open_count], NOTICE_KEY_SIZE);
    } else if (i == inbox->open_count && notice->kind != NOTICE_RECOVERY) {
        ck_assert_int_lt(i, COUNT_OF(inbox->open));
        text_copy(inbox->open[inbox->open_count++], NOTICE_KEY_SIZE, notice->incident);
        inbox->pages++;
    }
}

bool __wrap_delivery_start(struct delivery *delivery, const Ephor__Receiver *receiver,
                           const struct notice *notice, uint64_t number)
{
    struct inbox *inbox = strcmp(receiver->name, "pager") == 0 ? &pager : &boss;
    struct buf details;
    (void)delivery;
    inbox->delivery = number;
    inbox->attempts++;
    if (inbox->is_broken)
        return true;
    inbox->problems += notice->kind == NOTICE_PROBLEM;
    inbox->recoveries += notice->kind == NOTICE_RECOVERY;
    notice_title(notice, inbox->title);
    text_copy(inbox->link, sizeof(inbox->link), notice->ack_url);
    buf_init(&details, DETAILS_MAX);
    notice_word(notice, NULL, "details", &details);
    text_copy(inbox->details, sizeof(inbox->details), buf_string(&details));
    buf_close(&details);
    if (notice->kind == NOTICE_PROBLEM)
        text_format(inbox->news, sizeof(inbox->news), "%s\n%s", inbox->title, inbox->details);
    if (strstr(inbox->details, "may not have arrived") != NULL)
        text_copy(inbox->missed, sizeof(inbox->missed), inbox->details);
    inbox->acknowledgements += notice->kind == NOTICE_ACKNOWLEDGEMENT;
    follow_incident(inbox, notice);
    return true;
}

bool __wrap_requests_report(struct requests *requests, const struct http_request *http,
                            Ephor__Message *m)
{
    (void)requests;
    (void)http;
    ck_assert_uint_lt(proposal_count, PROPOSALS_MAX);
    proposals[proposal_count++] = message_copy(m->propose->fact);
    return true;
}

/* ---------------------------------------------------------------- the play */

Ephor__Policy *on_call_policy(void)
{
    static Ephor__Receiver receivers[2], *list[2];
    static char *command[] = {TEXT("/bin/true")};
    Ephor__Policy *policy = (Ephor__Policy *)(uintptr_t)stage_policy();
    for (size_t i = policy->n_receivers; i < 2; i++) {
        ephor__receiver__init(list[i] = &receivers[i]);
        receivers[i].name = TEXT(i == 0 ? "pager" : "boss");
        receivers[i].kind = EPHOR__RECEIVER_KIND__COMMAND;
        receivers[i].command = command;
        receivers[i].n_command = 1;
        receivers[i].severity = EPHOR__STATE__STATE_WARNING;
        receivers[i].after_ms = 1000 * (i == 0 ? AFTER_S : ESCALATION_S);
        receivers[i].group_wait_ms = receivers[i].timeout_ms = 3000;
    }
    policy->receivers = list;
    policy->n_receivers = 2;
    policy->services[1]->observed = true;
    return policy;
}

static struct loop *idle_loop;

void on_call_begin(void)
{
    on_call_policy();
    play_open_well(&play);
    played_core()->rules = core_rules_max;
    survey_refresh(played_core());
    text_copy(play.feed.controller_name, sizeof(play.feed.controller_name), "c1");
    text_copy(play.feed.page_url, sizeof(play.feed.page_url), "https://status.example.org/");
    idle_loop = loop_new();
    notifier = notifier_new(idle_loop, &play.feed, NULL, NULL);
    notifier_set_link_key(notifier, &key);
    pass_seconds(20);
}

void on_call_end(void)
{
    notifier_free(notifier);
    loop_free(idle_loop);
    feed_close(&play.feed);
}

static void commit(void)
{
    for (uint32_t i = 0; i < proposal_count; i++) {
        play_fact(&play, proposals[i]);
        ephor__fact__free_unpacked(proposals[i], NULL);
    }
    proposal_count = 0;
}

static void deliver(struct inbox *inbox)
{
    if (inbox->delivery != 0 && !inbox->is_silent)
        delivered(notifier, inbox->delivery, inbox->is_broken ? ERR_REFUSED : ERR_OK, false,
                  "refused");
    inbox->delivery = 0;
}

void pass_seconds(int seconds)
{
    for (int i = 0; i < seconds; i++) {
        play.at_ms += 1000;
        look(notifier);
        commit();
        notifier_settle(notifier);
        deliver(&pager);
        deliver(&boss);
        commit();
    }
}

void replace_notifier(void)
{
    notifier_free(notifier);
    notifier = NULL;
    restore_from_snapshot();
    notifier = notifier_new(idle_loop, &play.feed, NULL, NULL);
    notifier_set_link_key(notifier, &key);
}

void restore_from_snapshot(void)
{
    size_t size;
    struct errbuf e;
    uint8_t *bytes = machine_snapshot(&play.feed.machine, &size);
    ck_assert_int_eq(machine_restore(&play.feed.machine, play.index, 1, bytes, size, &e), ERR_OK);
    free(bytes);
}

bool ask_silence(Ephor__SilenceKind kind, const char *object, int64_t for_ms)
{
    Ephor__SilenceRequest m = EPHOR__SILENCE_REQUEST__INIT;
    m.kind = kind;
    m.object = TEXT(object);
    m.for_ms = for_ms;
    play_fact(&play, FACT_OF(SILENCE_REQUEST, silence_request, &m));
    return play.feed.effects->is_accepted;
}

void confirm_link(const struct inbox *inbox)
{
    const struct notified_problem *problems[ACKNOWLEDGEMENTS_MAX];
    const char *text = strchr(inbox->link, '=');
    struct ticket ticket;
    struct view view;
    ck_assert_msg(text != NULL, "there is no link in \"%s\"", inbox->title);
    ck_assert_int_eq(ticket_read(&key, text + 1, now_wall_ms(), &ticket), ERR_OK);
    ck_assert_int_eq(view_init_large(&view, &play.feed, now_wall_ms(), 1), ERR_OK);
    uint32_t count = link_problems_gather(&view, &ticket, problems);
    view_close(&view);
    ck_assert_uint_gt(count, 0);
    for (uint32_t i = 0; i < count; i++)
        ck_assert(ask_silence(EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT, problems[i]->object, 0));
    pass_seconds(1);
}

Ephor__OpinionChange opinion_of(uint32_t check, enum state state, Ephor__Cause cause)
{
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT;
    change.check = check;
    change.state = (Ephor__State)state;
    change.cause = cause;
    change.text = TEXT("it is broken");
    return change;
}

void report_opinion(Ephor__OpinionChange *change)
{
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    opinions.controller = play.controller == 0 ? 1 : play.controller;
    opinions.policy_index = play.feed.machine.policy_index;
    opinions.changes = &change;
    opinions.n_changes = 1;
    play_fact(&play, FACT_OF(OPINIONS, opinions, &opinions));
}

void report_failure(uint32_t check, Ephor__Cause cause)
{
    play_opinion_of(&play, check, STATE_CRITICAL, "it is broken", cause);
}

void report_expiry(uint32_t check)
{
    Ephor__OpinionChange change = opinion_of(check, STATE_WARNING, EPHOR__CAUSE__CAUSE_CERTIFICATE);
    change.urgent = true;
    change.text = TEXT("the certificate expires in 2 days");
    report_opinion(&change);
}
