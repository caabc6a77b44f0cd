/* What a problem is about, and whether somebody wants to hear nothing of it. */
#include "orchestrator/machine/notifications.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/replication/standbys.h"
#include "orchestrator/core/rules/address_check.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/lapses.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/verdicts/controllers.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/core/verdicts/verdict.h"
#include "orchestrator/diagnosis/diagnose.h"
#include "orchestrator/machine/stored_files.h"

#include <stdlib.h>
#include <string.h>

/* ---------------------------------------------------------------- objects */

static int32_t find_member(const struct core *core, const char *service, const char *node)
{
    int32_t s = core_find_service(core, service), n = core_find_node(core, node);
    return s == NONE ? NONE : dependency_member_on(core, s, n);
}

static bool find_parts(const struct core *core, const char *name, struct object *object)
{
    char service[NAME_SIZE];
    const char *sign = strstr(name, " on ");
    const char *node = sign == NULL ? strchr(name, '/') : sign;
    if (node == NULL || node - name >= NAME_SIZE)
        return false;
    text_format(service, sizeof(service), "%.*s", (int)(node - name), name);
    object->member = find_member(core, service, node + (sign == NULL ? 1 : 4));
    return object->member != NONE;
}

void object_complete(const struct core *core, struct object *object)
{
    if (object->check != NONE) {
        const struct check *check = core_check(core, object->check);
        if (check->scope == SCOPE_MEMBER)
            object->member = check->target;
        else if (check->scope == SCOPE_NODE)
            object->node = check->target;
        else
            object->vip = check->target;
    }
    if (object->vip != NONE) {
        object->service = core_vip(core, object->vip)->service;
        object->node = core_vip(core, object->vip)->holder;
    }
    if (object->member != NONE) {
        object->service = core_member(core, object->member)->service;
        object->node = core_member(core, object->member)->node;
    }
}

static uint32_t find_seat(const struct core *core, const char *name)
{
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++)
        if (name[0] != '\0' && strcmp(core->controllers[i].name, name) == 0)
            return i + 1;
    return 0;
}

bool object_find(const struct core *core, const char *name, struct object *object)
{
    *object = OBJECT_NONE;
    if (name[0] == '\0')
        return false;
    if ((object->service = core_find_service(core, name)) != NONE ||
        (object->node = core_find_node(core, name)) != NONE)
        return true;
    if ((object->check = core_find_check(core, name)) == NONE &&
        (object->vip = core_find_vip(core, name)) == NONE && !find_parts(core, name, object) &&
        (object->seat = find_seat(core, name)) == 0)
        return false;
    object_complete(core, object);
    return true;
}

bool object_is_part_of(const struct object *part, const struct object *whole)
{
    if (whole->seat > 0)
        return part->seat == whole->seat;
    return whole->check != NONE     ? part->check == whole->check
           : whole->vip != NONE     ? part->vip == whole->vip
           : whole->member != NONE  ? part->member == whole->member
           : whole->service != NONE ? part->service == whole->service
                                    : part->node == whole->node;
}

bool object_exists(const struct object *object)
{
    return object->service != NONE || object->node != NONE || object->vip != NONE ||
           object->seat != 0;
}

/* ---------------------------------------------------------------- states */

int64_t object_since_ms(const struct core *core, const struct object *o)
{
    if (o->check != NONE)
        return onset_of_check(core, core_check(core, o->check));
    if (o->vip != NONE)
        return core_vip(core, o->vip)->since_ms;
    if (o->member != NONE)
        return onset_of_member(core, core_member(core, o->member));
    if (o->service != NONE)
        return core_service(core, o->service)->verdict == STATE_OK
                   ? 0
                   : onset_of_service(core, core_service(core, o->service));
    if (o->node == NONE)
        return 0;
    const struct node *node = core_node(core, o->node);
    return node->verdict != STATE_OK   ? onset_of_node(node)
           : node_is_unreachable(node) ? node->reach_since_ms
                                       : 0;
}

static enum state state_of_service(const struct core *core, int32_t i)
{
    const struct service *s = core_service(core, i);
    char reason[TEXT_SIZE];
    int32_t best =
        s->verdict != STATE_OK || s->active == NONE ? NONE : fit_best(core, i, s->active);
    return best != NONE && !core_is_ready(core, best, reason) ? STATE_WARNING
                                                              : (enum state)s->verdict;
}

static enum state state_of_node(const struct core *core, int32_t i)
{
    const struct node *node = core_node(core, i);
    bool is_lame = node_is_condemned(node) || node->frozen[0] != '\0' ||
                   (node_is_unreachable(node) && survey_has_member(core, i));
    return node->verdict == STATE_OK && is_lame ? STATE_WARNING : (enum state)node->verdict;
}

enum state object_state(const struct core *core, const struct object *object)
{
    char trouble[LINE_SIZE];
    if (object->seat > 0)
        return core_controller_is_well(core, object->seat, trouble) &&
                       (core->rules >= RULES_FILES || !core_file_differs(core, object->seat)) &&
                       core->controllers[object->seat - 1].frozen[0] == '\0'
                   ? STATE_OK
                   : STATE_WARNING;
    if (object->check != NONE)
        return election_check_state(core, core_check(core, object->check));
    if (object->vip != NONE)
        return core_vip(core, object->vip)->phase == VIP_HELD ? STATE_OK : STATE_WARNING;
    if (object->member != NONE)
        return election_member_state(core, object->member);
    return object->service != NONE ? state_of_service(core, object->service)
                                   : state_of_node(core, object->node);
}

static bool is_disputed(const struct core *core, const struct object *object)
{
    struct diagnosis d = {.kind = DIAGNOSIS_NONE};
    if (object->seat > 0)
        diagnose_controller(core, object->seat, &d);
    else if (object->check != NONE)
        diagnose_check(core, object->check, &d);
    else if (object->service == NONE && object->vip == NONE)
        diagnose_reach(core, object->node, &d);
    return d.kind != DIAGNOSIS_NONE;
}

bool object_flaps(const struct core *core, const struct object *object)
{
    return object->service != NONE &&
           verdict_flaps(core, core_service(core, object->service), core->at_ms) > 0;
}

static bool check_awaits_result(const struct check *check)
{
    return check_has_lost_result(check) && check->told != STATE_OK;
}

static bool list_awaits_results(const struct core *core, int32_t i)
{
    while (i != NONE && !check_awaits_result(core_check(core, i)))
        i = core_check(core, i)->next;
    return i != NONE;
}

bool object_awaits_results(const struct core *core, const struct object *o)
{
    if (o->check != NONE)
        return check_awaits_result(core_check(core, o->check));
    if (o->member != NONE)
        return list_awaits_results(core, core_member(core, o->member)->checks);
    if (o->service == NONE || o->vip != NONE)
        return o->vip == NONE && o->node != NONE &&
               list_awaits_results(core, core_node(core, o->node)->checks);
    const struct service *s = core_service(core, o->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (list_awaits_results(core, core_member(core, i)->checks))
            return true;
    return false;
}

/* A silent node, and its members, may have no check of their own that says so. */
static bool is_silently_down(const struct core *core, const struct object *object)
{
    if (object->check != NONE || object->vip != NONE || object->node == NONE)
        return false;
    if (object->member != NONE && election_excuses_member(core, object->member))
        return false;
    struct health health = object->member != NONE ? health_of_member(core, object->member)
                                                  : health_of_node(core, object->node);
    return health.serving == SERVING_NO;
}

static bool has_unexplained_moves(const struct core *core, const struct object *object)
{
    char text[LINE_SIZE];
    if (object->service == NONE || object->member != NONE || object->vip != NONE)
        return false;
    const struct service *s = core_service(core, object->service);
    return lapses_problem(core, s, text) != NULL || address_check_problem(core, s, text) != NULL;
}

bool object_has_problem(const struct core *core, const struct object *object)
{
    return object_state(core, object) != STATE_OK ||
           (core->rules >= RULES_HEALTH &&
            (is_silently_down(core, object) || has_unexplained_moves(core, object))) ||
           (core->rules >= RULES_BULK_SILENCES &&
            (object_flaps(core, object) || is_disputed(core, object)));
}

/* ---------------------------------------------------------------- silence */

struct occurrence silence_period(const struct silence *silence, int64_t wall_ms)
{
    int64_t first_ms = silence->from_wall_ms;
    if (!silence_recurs(silence))
        return (struct occurrence){first_ms, silence->until_wall_ms};
    struct occurrence next =
        recurrence_next(&silence->recurrence, wall_ms > first_ms ? wall_ms : first_ms);
    next.from_ms = next.from_ms > first_ms ? next.from_ms : first_ms;
    return next;
}

bool silence_is_upcoming(const struct silence *silence, int64_t wall_ms)
{
    bool is_planned = silence_recurs(silence) || silence->from_wall_ms != silence->since_wall_ms;
    return is_planned && silence_period(silence, wall_ms).from_ms > wall_ms;
}

/* A downtime whose start had passed began with its request. */
static bool has_start(const struct silence *silence, int64_t start_ms)
{
    enum { LATE_MS = 600000 };
    int64_t late_ms = silence->from_wall_ms == silence->since_wall_ms ? LATE_MS : 0;
    return start_ms <= silence->from_wall_ms && start_ms >= silence->from_wall_ms - late_ms;
}

bool silence_is_meant(const struct silence *silence, const Ephor__SilenceRequest *asked)
{
    if (silence->kind != (enum silence_kind)asked->kind ||
        strcmp(silence->recurrence.hours, asked->hours) != 0)
        return false;
    if (!asked->selects)
        return true;
    if (asked->from_wall_ms != 0 && !has_start(silence, asked->from_wall_ms))
        return false;
    return asked->reason[0] == '\0' ? strcmp(silence->reason, REASON_DISABLED) != 0
                                    : strcmp(silence->reason, asked->reason) == 0;
}

static bool is_current(const struct silence *silence, int64_t wall_ms)
{
    struct occurrence period = silence_period(silence, wall_ms);
    return !silence_is_upcoming(silence, wall_ms) &&
           (period.until_ms == 0 || wall_ms < period.until_ms);
}

/* Does what is said about `about` hold for the object, too? */
static bool covers(const struct object *about, const struct object *object)
{
    if (about->check != NONE)
        return about->check == object->check;
    if (about->seat > 0 || about->vip != NONE)
        return about->seat == object->seat && about->check == object->check &&
               about->vip == object->vip;
    if (about->member != NONE)
        return about->member == object->member;
    if (about->service != NONE)
        return about->service == object->service;
    /* Who knows of a node's trouble does not know that an address is not held there. */
    return about->node != NONE && about->node == object->node && object->vip == NONE;
}

enum level { LEVEL_CHECK, LEVEL_VIP, LEVEL_SEAT, LEVEL_MEMBER, LEVEL_SERVICE, LEVEL_NODE, LEVELS };

/* The object, or what it belongs to at that level. Returns NONE if there is no such thing. */
static int32_t bucket_at(const struct object *object, enum level level)
{
    const int32_t indexes[LEVELS] = {
        object->check,  object->vip,     object->seat > 0 ? (int32_t)object->seat : NONE,
        object->member, object->service, object->node};
    enum { APART = 1000003 };
    return indexes[level] == NONE ? NONE : indexes[level] + APART * (int32_t)level;
}

uint32_t notifications_hash(const char *name)
{
    uint32_t hash = 2166136261U; /* FNV-1a */
    for (; *name != '\0'; name++)
        hash = (hash ^ (uint8_t)*name) * 16777619U;
    return hash;
}

static uint32_t *head_of(const struct notifications *notifications, enum silence_chain chain,
                         uint32_t hash)
{
    return &notifications->buckets[hash % notifications->silence_room][chain];
}

static uint32_t first_by_name(const struct notifications *notifications, const char *name)
{
    return notifications->silence_count == 0
               ? 0
               : *head_of(notifications, CHAIN_NAME, notifications_hash(name));
}

static void link_newest(struct notifications *notifications, enum silence_chain chain,
                        uint32_t *head)
{
    notifications->silences[notifications->silence_count - 1].next[chain] = *head;
    *head = notifications->silence_count;
}

void notifications_append(struct notifications *notifications, const struct silence *silence)
{
    struct silence *place = &notifications->silences[notifications->silence_count++];
    int32_t bucket = NONE;
    if (place != silence)
        *place = *silence;
    notifications->counts[silence->kind]++;
    link_newest(notifications, CHAIN_NAME,
                head_of(notifications, CHAIN_NAME, notifications_hash(silence->object)));
    for (enum level level = 0; level < LEVELS && bucket == NONE; level++)
        bucket = bucket_at(&silence->about, level);
    if (bucket != NONE)
        link_newest(notifications, CHAIN_OBJECT,
                    head_of(notifications, CHAIN_OBJECT, (uint32_t)bucket));
    if (silence->kind == SILENCE_ACKNOWLEDGEMENT || object_may_change(&silence->about))
        link_newest(notifications, CHAIN_WATCHED, &notifications->watched);
}

void notifications_index(struct notifications *notifications)
{
    uint32_t count = notifications->silence_count;
    notifications->silence_count = notifications->watched = 0;
    notifications->steady = (struct occurrence){0, 0};
    memset(notifications->counts, 0, sizeof(notifications->counts));
    memset(notifications->buckets, 0,
           notifications->silence_room * sizeof(*notifications->buckets));
    for (uint32_t i = 0; i < count; i++)
        if (!notifications->silences[i].has_ended)
            notifications_append(notifications, &notifications->silences[i]);
}

/* A controller that went on without the memory would differ from the others. */
void notifications_reserve(struct notifications *notifications, size_t more)
{
    size_t needed = notifications->silence_count + more, room = needed + needed / 2 + 16;
    if (needed < notifications->silence_room)
        return;
    struct silence *silences = reallocarray(notifications->silences, room, sizeof(*silences));
    free(notifications->buckets);
    notifications->buckets = calloc(room, sizeof(*notifications->buckets));
    PRE(silences != NULL && notifications->buckets != NULL);
    notifications->silences = silences;
    notifications->silence_room = (uint32_t)room;
    notifications_index(notifications);
}

struct silence *notifications_find_asked(const struct notifications *notifications,
                                         const Ephor__SilenceRequest *asked,
                                         const struct silence *newer)
{
    uint32_t i =
        newer != NULL ? newer->next[CHAIN_NAME] : first_by_name(notifications, asked->object);
    for (; i != 0; i = notifications->silences[i - 1].next[CHAIN_NAME]) {
        struct silence *s = &notifications->silences[i - 1];
        if (!s->has_ended && s->kind == (enum silence_kind)asked->kind &&
            strcmp(s->object, asked->object) == 0)
            return s;
    }
    return NULL;
}

/* The newest one of it, or of what it belongs to. */
static const struct silence *find_silence(const struct notifications *notifications,
                                          enum silence_kind kind, const struct object *object,
                                          int64_t wall_ms)
{
    uint32_t newest = 0;
    if (notifications->silence_count == 0 || !object_exists(object))
        return NULL;
    for (enum level level = 0; level < LEVELS; level++) {
        int32_t bucket = bucket_at(object, level);
        for (uint32_t i = bucket == NONE ? 0
                                         : *head_of(notifications, CHAIN_OBJECT, (uint32_t)bucket);
             i > newest; i = notifications->silences[i - 1].next[CHAIN_OBJECT]) {
            const struct silence *silence = &notifications->silences[i - 1];
            if (silence->kind == kind && covers(&silence->about, object) &&
                is_current(silence, wall_ms))
                newest = i;
        }
    }
    return newest == 0 ? NULL : &notifications->silences[newest - 1];
}

const struct silence *notifications_silence_by_name(const struct notifications *notifications,
                                                    const char *name, int64_t wall_ms)
{
    const struct silence *found = NULL;
    for (uint32_t i = first_by_name(notifications, name); i != 0;
         i = notifications->silences[i - 1].next[CHAIN_NAME]) {
        const struct silence *silence = &notifications->silences[i - 1];
        if (!object_exists(&silence->about) && strcmp(silence->object, name) == 0 &&
            is_current(silence, wall_ms) && (found == NULL || silence->kind == SILENCE_DOWNTIME))
            found = silence;
    }
    return found;
}

static bool is_excused(const struct core *core, int32_t node, int64_t wall_ms)
{
    return node != NONE && shutdown_excuses(core, node, real_time_now(core, wall_ms));
}

static bool is_away_as_planned(const struct core *core, int32_t node, int64_t wall_ms)
{
    return core_node(core, node)->in_maintenance || is_excused(core, node, wall_ms);
}

/* Is nothing of this node to be heard? An acknowledgement of the node says nothing of what ran
 * there. */
static enum quiet quiet_node(const struct notifications *notifications, const struct core *core,
                             int32_t i, int64_t wall_ms, const struct silence **silence)
{
    struct object node = OBJECT_NONE;
    node.node = i;
    *silence = NULL;
    if (is_away_as_planned(core, i, wall_ms))
        return QUIET_MAINTENANCE;
    *silence = find_silence(notifications, SILENCE_DOWNTIME, &node, wall_ms);
    return *silence == NULL ? QUIET_NOT : QUIET_DOWNTIME;
}

/* Has it a problem where it is active, which the absence of another member does not excuse? */
static bool has_own_problem(const struct core *core, int32_t i)
{
    const struct service *s = core_service(core, i);
    char text[LINE_SIZE];
    return !ledger_is_moving(s) && s->active != NONE &&
           (health_of_service(core, i).serving == SERVING_NO ||
            replication_problem(core, i, text) != NULL || ledger_find_leftover(core, s) != NONE);
}

/* Is all of its trouble on nodes of which nothing is to be heard? Maintenance alone, where the
 * member works, explains no more than that nobody could take over. */
static enum quiet quiet_service(const struct notifications *notifications, const struct core *core,
                                int32_t i, int64_t wall_ms, const struct silence **silence)
{
    const struct service *s = core_service(core, i);
    enum quiet quiet = QUIET_NOT;
    if (pool_of(core, s)->vacant > 0 || election_is_split(core, s))
        return QUIET_NOT;
    int32_t stuck = stop_request_find_stuck(core, s);
    if (stuck != NONE) /* Maintenance explains an unreachable node, but no failed command. */
        return node_is_unreachable(core_node_of(core, stuck))
                   ? quiet_node(notifications, core, core_member(core, stuck)->node, wall_ms,
                                silence)
                   : QUIET_NOT;
    if (has_own_problem(core, i) &&
        quiet_node(notifications, core, core_member(core, s->active)->node, wall_ms, silence) ==
            QUIET_NOT)
        return QUIET_NOT;
    for (int32_t m = s->member_first; m < s->member_first + s->member_count; m++) {
        const struct member *member = core_member(core, m);
        bool is_away =
            is_away_as_planned(core, member->node, wall_ms) && s->verdict == STATE_WARNING;
        if ((election_member_state(core, m) == STATE_OK && !is_away &&
             membership_of(core, m) != MEMBERSHIP_LOST) ||
            membership_is_excused(core, m))
            continue;
        quiet = quiet_node(notifications, core, member->node, wall_ms, silence);
        if (quiet == QUIET_NOT)
            return QUIET_NOT;
    }
    return quiet;
}

bool object_has_standby(const struct core *core, const struct object *object)
{
    return core->rules >= RULES_PROBLEMS && core_service(core, object->service)->member_count > 1;
}

/* Work on a node explains what clients notice only if the service can run nowhere else. */
static enum quiet quiet_for_clients(const struct notifications *notifications,
                                    const struct core *core, const struct object *object,
                                    int64_t wall_ms, const struct silence **silence)
{
    const struct service *s = core_service(core, object->service);
    bool flaps = core->rules >= RULES_PROBLEMS && object_flaps(core, object);
    if (flaps && !object_has_standby(core, object))
        return quiet_node(notifications, core, core_member(core, s->active)->node, wall_ms,
                          silence);
    enum quiet quiet =
        flaps ? QUIET_NOT : quiet_service(notifications, core, object->service, wall_ms, silence);
    if (quiet != QUIET_DOWNTIME || !object_has_standby(core, object) ||
        health_of_service(core, object->service).serving != SERVING_NO)
        return quiet;
    *silence = NULL;
    return QUIET_NOT;
}

bool object_cannot_be_silenced(const struct core *core, const struct object *object)
{
    return object->service != NONE && object->member == NONE && object->vip == NONE &&
           standbys_include_primary(core, object->service);
}

enum quiet notifications_planned(const struct notifications *notifications, const struct core *core,
                                 const struct object *object, int64_t wall_ms,
                                 const struct silence **silence)
{
    *silence = find_silence(notifications, SILENCE_DOWNTIME, object, wall_ms);
    if (*silence != NULL)
        return QUIET_DOWNTIME;
    if (object->seat != 0 && is_excused(core, controllers_node(core, object->seat), wall_ms))
        return QUIET_MAINTENANCE;
    if (object->node != NONE)
        return quiet_node(notifications, core, object->node, wall_ms, silence);
    return object->service == NONE
               ? QUIET_NOT
               : quiet_for_clients(notifications, core, object, wall_ms, silence);
}

const struct silence *notifications_acknowledged(const struct notifications *notifications,
                                                 const struct object *object, int64_t wall_ms)
{
    return find_silence(notifications, SILENCE_ACKNOWLEDGEMENT, object, wall_ms);
}

enum quiet notifications_quiet(const struct notifications *notifications, const struct core *core,
                               const char *name, int64_t wall_ms, const struct silence **silence)
{
    const struct silence *unused;
    struct object object;
    if (silence == NULL)
        silence = &unused;
    if (!object_find(core, name, &object))
        return silence_quiet(*silence =
                                 notifications_silence_by_name(notifications, name, wall_ms));
    *silence = NULL;
    if (object_cannot_be_silenced(core, &object))
        return QUIET_NOT;
    enum quiet quiet = notifications_planned(notifications, core, &object, wall_ms, silence);
    if (quiet != QUIET_NOT)
        return quiet;
    *silence = notifications_acknowledged(notifications, &object, wall_ms);
    return *silence == NULL ? QUIET_NOT : QUIET_ACKNOWLEDGED;
}
