#include "orchestrator/quorum/members/observers.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/verdicts/distribution.h"
#include "orchestrator/core/verdicts/observer_census.h"
#include "orchestrator/machine/fact_message.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/members/observer_census.h"
#include "orchestrator/quorum/peers/relay.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum {
    SILENT_MAX_MS = 3000, /* an observer says something every second */
    OBSERVER_UPDATE_MS = 1000,
    HOLD_MS = 2000,             /* a new leader, or policy, waits so long for the observers */
    GATHER_MS = 20,             /* changes of so long make one fact */
    POLICIES_QUEUED = 32 << 20, /* bytes of policies under way at once */
};

struct watcher { /* an observer that is linked */
    struct watcher *next;
    uint32_t id;
    char name[NAME_SIZE];
    char version[32];
    struct voice voice;
    char reason[TEXT_SIZE];  /* why it is mute */
    uint64_t reported_index; /* policy by which it looks; 0: it has not said */
    uint64_t policy_index;   /* that it was sent last on this link */
    uint64_t news;           /* that it was told */
    int64_t since_ms, received_ms, updated_ms;
    int64_t awaited_until_ms; /* The census waits so long for it to catch up with discovery. */
};

struct observers {
    struct quorum *quorum;
    struct watcher *watchers;
    struct census_table table;
    struct timer *gather;
    uint32_t rules; /* under which the census was compared with the log */
    bool is_gathering;
    bool is_proposed;      /* one fact at a time */
    int64_t held_until_ms; /* the census in the log stays until then, unless all have reported */
    uint64_t news;         /* counts what all observers are to be told */
    uint64_t member_news;  /* of which the members are a part since then */
};

static struct watcher *find(const struct observers *o, uint32_t id)
{
    struct watcher *w = o->watchers;
    while (w != NULL && w->id != id)
        w = w->next;
    return w;
}

static bool is_up_to_date(const struct observers *o, const struct watcher *w)
{
    return o->table.policy_index != 0 && w->reported_index == o->table.policy_index;
}

/* ---------------------------------------------------------------- what they are told */

static int send_watch(const struct observers *o, const struct watcher *w, const Ephor__Watch *watch)
{
    ProtobufCBinaryData bytes = message_to_bytes(watch);
    int err = mesh_send(o->quorum->mesh, w->id, MESH_WATCH, bytes.data, bytes.len);
    free(bytes.data);
    return err;
}

/* The leader's business; not to all at once, since what is sent waits in memory. */
static bool needs_policy(const struct observers *o, const struct watcher *w)
{
    const struct quorum *q = o->quorum;
    return q->is_leading && q->machine.policy_index != 0 &&
           w->reported_index != q->machine.policy_index &&
           w->policy_index != q->machine.policy_index;
}

static uint32_t *list_present(const struct observers *o, size_t *count)
{
    size_t all = 0;
    for (const struct watcher *w = o->watchers; w != NULL; w = w->next)
        all++;
    uint32_t *present = calloc(all + 1, sizeof(*present));
    PRE(present != NULL);
    *count = 0;
    for (const struct watcher *w = o->watchers; w != NULL; w = w->next)
        if (!w->voice.is_mute)
            present[(*count)++] = w->id;
    return present;
}

static void send_observer_update(struct observers *o, struct watcher *w, bool with_policy)
{
    const struct quorum *q = o->quorum;
    Ephor__ObserverUpdate update = EPHOR__OBSERVER_UPDATE__INIT;
    uint32_t seats[CONTROLLERS_MAX];
    update.seats = seats;
    if (q->is_leading && q->machine.core != NULL && q->machine.core->rules >= RULES_SAFE)
        update.n_seats = distribution_seats(q->machine.core, seats);
    update.term = q->leader_term;
    update.leading = q->is_leading;
    update.policy_index = q->machine.policy_index;
    if (q->is_leading)
        update.present = list_present(o, &update.n_present);
    if (with_policy) {
        const ProtobufCBinaryData policy = machine_policy_bytes(&q->machine);
        update.policy = policy_export(&policy);
        update.digest = (char *)(uintptr_t)q->machine.policy_digest;
    }
    if (w->news < o->member_news)
        update.members = (Ephor__Membership *)(uintptr_t)engine_members(q->engine);
    if (send_watch(o, w, WATCH_OF(OBSERVER_UPDATE, observer_update, &update)) == ERR_OK) {
        w->news = o->news;
        w->updated_ms = now_mono_ms();
        if (with_policy)
            w->policy_index = q->machine.policy_index;
    }
    free(update.present);
    free(update.policy.data);
}

static void update_all(struct observers *o)
{
    int64_t now_ms = now_mono_ms();
    for (struct watcher *w = o->watchers; w != NULL; w = w->next) {
        bool with_policy = needs_policy(o, w) && mesh_queued(o->quorum->mesh) <= POLICIES_QUEUED;
        if (with_policy || w->news != o->news || now_ms - w->updated_ms >= OBSERVER_UPDATE_MS)
            send_observer_update(o, w, with_policy);
    }
}

static bool asks_observers(const struct core *core, const Ephor__Verdicts *verdicts)
{
    for (size_t i = 0; i < verdicts->n_verdicts; i++)
        if (verdicts->verdicts[i]->check < core->shape.checks &&
            distribution_has_observers(core,
                                       core_check(core, (int32_t)verdicts->verdicts[i]->check)))
            return true;
    return verdicts->forget;
}

void observers_send_verdicts(struct observers *o, const Ephor__Verdicts *verdicts)
{
    if (o == NULL || o->watchers == NULL || !o->quorum->is_leading ||
        !asks_observers(o->quorum->machine.core, verdicts))
        return;
    for (const struct watcher *w = o->watchers; w != NULL; w = w->next)
        send_watch(o, w, WATCH_OF(VERDICTS, verdicts, (Ephor__Verdicts *)(uintptr_t)verdicts));
}

/* ---------------------------------------------------------------- the census */

static bool is_held(const struct observers *o)
{
    uint32_t waited_for = o->quorum->machine.registry.count;
    for (const struct watcher *w = o->watchers; w != NULL; w = w->next) {
        if (!is_up_to_date(o, w) && now_mono_ms() < w->awaited_until_ms)
            return true;
        waited_for -= waited_for > 0 && is_up_to_date(o, w) ? 1 : 0;
    }
    return waited_for > 0 && now_mono_ms() < o->held_until_ms;
}

static bool is_told(const struct core *core, const struct census_change *c)
{
    const struct census *told = &core_check_more(core, core_check(core, (int32_t)c->check))->census;
    for (int i = 0; i < 3; i++)
        if (told->votes[i] != c->votes[i] || told->newest[i] != c->newest[i] ||
            told->answers[i] != c->answers[i] || told->failing[i] != c->failing[i])
            return false;
    if (core->rules >= RULES_HEALTH && told->urgent != c->urgent)
        return false;
    return !observer_census_has_other_items(core, c) && told->watchers == c->watchers &&
           told->silent == c->silent && told->failing_percent == c->failing_percent &&
           told->unconfirmed == c->unconfirmed;
}

static void propose(struct observers *o);

static void on_told(struct quorum *q, int err, uint64_t index)
{
    struct observers *o = q->observers;
    (void)index;
    o->is_proposed = false;
    if (err != ERR_OK)
        census_report_all(&o->table);
    else
        propose(o);
}

struct batch {
    struct census_change changes[OPINIONS_MAX];
    Ephor__CensusCheck checks[OPINIONS_MAX];
    Ephor__CensusCheck *pointers[OPINIONS_MAX];
    size_t count;
};

static void batch_fill(struct observers *o, struct batch *batch)
{
    batch->count = 0;
    while (batch->count < OPINIONS_MAX) {
        struct census_change *c = &batch->changes[batch->count];
        Ephor__CensusCheck *to = &batch->checks[batch->count];
        if (!census_take(&o->table, c))
            break;
        if (is_told(o->quorum->machine.core, c))
            continue;
        ephor__census_check__init(to);
        to->check = c->check;
        to->urgent = c->urgent;
        to->item_bits = c->items.bits;
        to->item_count = c->items.count;
        to->item_state = c->item_state;
        to->watchers = c->watchers;
        to->silent = c->silent;
        to->unconfirmed = c->unconfirmed;
        to->votes = c->votes;
        to->newest = c->newest;
        to->answers = c->answers;
        to->n_votes = to->n_newest = to->n_answers = 3;
        to->failing = c->failing;
        to->n_failing = c->failing[0] > 0 ? 3 : 0;
        to->failing_percent = c->failing_percent;
        batch->pointers[batch->count++] = to;
    }
}

static void propose(struct observers *o)
{
    struct quorum *q = o->quorum;
    struct batch batch;
    Ephor__Census census = EPHOR__CENSUS__INIT;
    if (!q->is_leading || q->reported_term != q->term || o->is_proposed ||
        q->machine.core == NULL || o->table.policy_index != q->machine.policy_index ||
        o->table.dirty_count == 0 || is_held(o))
        return;
    batch_fill(o, &batch);
    if (batch.count == 0)
        return;
    census.policy_index = o->table.policy_index;
    census.checks = batch.pointers;
    census.n_checks = batch.count;
    o->is_proposed = true;
    proposals_add(q, PROPOSAL_OF_LEADER, FACT_OF(CENSUS, census, &census), NULL, 0, on_told);
}

static void on_gathered(void *data)
{
    struct observers *o = data;
    o->is_gathering = false;
    propose(o);
}

static void gather(struct observers *o)
{
    if (!o->quorum->is_leading || o->is_gathering || o->table.dirty_count == 0)
        return;
    o->is_gathering = true;
    timer_start(o->gather, GATHER_MS, 0);
}

/* ---------------------------------------------------------------- what they say */

static bool take_opinion(struct observers *o, struct watcher *w, const Ephor__OpinionChange *c)
{
    const struct core *core = o->quorum->machine.core;
    if (c->check >= o->table.check_count || (unsigned)c->state > STATE_UNKNOWN ||
        (unsigned)c->suspect > STATE_UNKNOWN || c->failing_percent > 100)
        return false;
    bool is_known =
        !c->provisional || check_accepts_provisional(core, core_check(core, (int32_t)c->check));
    struct said said = {.looks = true,
                        .is_known = is_known,
                        .is_urgent = c->urgent,
                        .state = (uint8_t)c->state,
                        .suspect = (uint8_t)c->suspect,
                        .failing = c->failing & 3U,
                        .failing_percent = (uint8_t)c->failing_percent,
                        .attempts =
                            (uint8_t)(c->attempts < ATTEMPTS_MAX ? c->attempts : ATTEMPTS_MAX)};
    if (!census_describe(&o->table, &w->voice, c->check, said))
        return false;
    census_note_items(&o->table, &w->voice, c->check,
                      (struct item_set){.bits = c->item_bits, .count = c->item_count});
    return true;
}

static void take_connectivity(struct observers *o, struct watcher *w, const Ephor__Report *report)
{
    if (w->voice.is_mute == report->sees) {
        o->news++; /* who is present */
        log_info("observer", "%s %s%s", w->name,
                 report->sees ? "can check again" : "reports that it cannot check: ",
                 report->sees ? "" : report->reason);
    }
    census_mute(&o->table, &w->voice, !report->sees);
    text_copy(w->reason, sizeof(w->reason), report->sees ? "" : report->reason);
}

/* False: it makes no sense. */
static bool take_report(struct observers *o, struct watcher *w, const Ephor__Report *report)
{
    const struct said silent = {.looks = true};
    const Ephor__Opinions *opinions = report->opinions;
    bool makes_sense = opinions != NULL;
    take_connectivity(o, w, report);
    text_copy(w->version, sizeof(w->version), report->version);
    if (report->full)
        census_hush(&o->table, &w->voice);
    if (opinions == NULL)
        return false;
    if (report->full)
        w->reported_index = opinions->policy_index;
    if (!is_up_to_date(o, w) || opinions->policy_index != w->reported_index)
        return true;
    for (size_t i = 0; makes_sense && i < report->n_silent; i++)
        makes_sense = census_describe(&o->table, &w->voice, report->silent[i], silent);
    for (size_t i = 0; makes_sense && i < opinions->n_changes; i++)
        makes_sense = take_opinion(o, w, opinions->changes[i]);
    return makes_sense;
}

/* False: it makes no sense. */
static bool take_watch(struct observers *o, struct watcher *w, const Ephor__Watch *watch)
{
    if (watch->body_case != EPHOR__WATCH__BODY_RELAYED_RESULTS)
        return watch->body_case == EPHOR__WATCH__BODY_REPORT && take_report(o, w, watch->report);
    if (!w->voice.is_mute)
        relay_receive(o->quorum, w->id, watch->relayed_results);
    return true;
}

void observers_on_frame(struct observers *o, uint32_t id, const uint8_t *bytes, size_t size)
{
    struct watcher *w = find(o, id);
    Ephor__Watch *watch = ephor__watch__unpack(NULL, size, bytes);
    bool makes_sense = w != NULL && watch != NULL && take_watch(o, w, watch);
    ephor__watch__free_unpacked(watch, NULL);
    if (w == NULL)
        return;
    w->received_ms = now_mono_ms();
    gather(o);
    if (makes_sense)
        return;
    log_warning("observer", "%s sent an invalid message", w->name);
    mesh_drop_observer(o->quorum->mesh, id);
}

/* ---------------------------------------------------------------- links */

bool observers_is_key(const struct observers *o, const uint8_t fingerprint[TLS_FINGERPRINT_SIZE])
{
    return registry_find_key(&o->quorum->machine.registry, fingerprint) != NULL;
}

const char *observers_judge(const struct observers *o, const Ephor__Hello *hello,
                            const uint8_t fingerprint[TLS_FINGERPRINT_SIZE])
{
    const struct observer *r = registry_find(&o->quorum->machine.registry, hello->id);
    if (r == NULL)
        return "it is not an observer of this cluster; add it with 'ephorctl cluster add "
               "--observer'";
    if (memcmp(r->fingerprint, fingerprint, TLS_FINGERPRINT_SIZE) != 0)
        return "its key is not the key of that observer";
    return NULL;
}

void observers_on_linked(struct observers *o, uint32_t id)
{
    const struct observer *r = registry_find(&o->quorum->machine.registry, id);
    struct watcher *w = calloc(1, sizeof(*w));
    PRE(w != NULL && r != NULL);
    w->id = id;
    text_copy(w->name, sizeof(w->name), r->name);
    w->since_ms = w->received_ms = now_mono_ms();
    w->next = o->watchers;
    o->watchers = w;
    o->news++;
    log_info("observer", "%s is linked", w->name);
    send_observer_update(o, w, false);
}

void observers_on_lost(struct observers *o, uint32_t id)
{
    struct watcher **at = &o->watchers;
    while (*at != NULL && (*at)->id != id)
        at = &(*at)->next;
    if (*at == NULL)
        return;
    struct watcher *w = *at;
    *at = w->next;
    census_hush(&o->table, &w->voice);
    log_info("observer", "the link to %s is lost", w->name);
    free(w);
    o->news++;
    gather(o);
}

static bool is_to_go(const struct observers *o, const struct watcher *w)
{
    return now_mono_ms() - w->received_ms > SILENT_MAX_MS ||
           registry_find(&o->quorum->machine.registry, w->id) == NULL;
}

static void drop_silent(struct observers *o)
{
    for (struct watcher *w = o->watchers, *next; w != NULL; w = next) {
        next = w->next;
        if (is_to_go(o, w))
            mesh_drop_observer(o->quorum->mesh, w->id);
    }
}

/* ---------------------------------------------------------------- the rest */

/* Most policies have no checks that observers look at, and nothing to be counted. */
static uint32_t checks_to_count(const struct core *core)
{
    for (int32_t i = 0; i < core_check_count(core); i++)
        if (core_check(core, i)->observers > 0 || core_check(core, i)->auto_observers)
            return core->shape.checks;
    return 0;
}

/* If each change by discovery waited for a missing observer, the others would never be counted. */
void observers_on_policy(struct observers *o, bool is_graft)
{
    const struct quorum *q = o->quorum;
    for (struct watcher *w = o->watchers; w != NULL; w = w->next) {
        if (is_graft && is_up_to_date(o, w))
            w->awaited_until_ms = now_mono_ms() + HOLD_MS;
        census_hush(&o->table, &w->voice);
    }
    census_begin(&o->table, q->machine.policy_index, checks_to_count(q->machine.core));
    census_report_all(&o->table);
    if (!is_graft)
        o->held_until_ms = now_mono_ms() + HOLD_MS;
    o->news++;
}

void observers_on_members(struct observers *o)
{
    o->member_news = ++o->news;
}

void observers_on_leader(struct observers *o)
{
    o->is_proposed = false;
    o->held_until_ms = now_mono_ms() + HOLD_MS;
    o->news++;
    census_report_all(&o->table);
}

void observers_work(struct observers *o)
{
    if (o->quorum->mesh == NULL)
        return;
    const struct core *core = o->quorum->machine.core;
    if (core != NULL && core->rules != o->rules) { /* Earlier rules have dropped some counts. */
        o->rules = core->rules;
        census_report_all(&o->table);
    }
    drop_silent(o);
    update_all(o);
    propose(o);
}

struct observers *observers_new(struct quorum *quorum)
{
    struct observers *o = calloc(1, sizeof(*o));
    if (o == NULL)
        return NULL;
    o->quorum = quorum;
    o->news = o->member_news = 1;
    o->gather = timer_new(quorum->loop, on_gathered, o);
    if (o->gather != NULL)
        return o;
    free(o);
    return NULL;
}

void observers_free(struct observers *o)
{
    if (o == NULL)
        return;
    while (o->watchers != NULL)
        observers_on_lost(o, o->watchers->id);
    timer_free(o->gather);
    census_close(&o->table);
    free(o);
}

void observers_feed(const struct observers *o, Ephor__FeedState *feed)
{
    size_t count = 0;
    for (const struct watcher *w = o->watchers; w != NULL; w = w->next)
        count++;
    feed->observers = calloc(count + 1, sizeof(feed->observers[0]));
    PRE(feed->observers != NULL);
    for (struct watcher *w = o->watchers; w != NULL; w = w->next) {
        Ephor__FeedObserver *to = malloc(sizeof(*to));
        PRE(to != NULL);
        ephor__feed_observer__init(to);
        to->id = w->id;
        to->sees = !w->voice.is_mute;
        to->reason = w->reason;
        to->version = w->version;
        to->since_ms = now_mono_ms() - w->since_ms;
        to->follows = is_up_to_date(o, w);
        feed->observers[feed->n_observers++] = to;
    }
}

void observers_feed_free(Ephor__FeedState *feed)
{
    for (size_t i = 0; i < feed->n_observers; i++)
        free(feed->observers[i]);
    free(feed->observers);
}
