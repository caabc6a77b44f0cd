/* The past, in memory: what each object of the policy was, followed by name from one policy to the
 * next. A fact shows which checks it changed; these and what hangs on them are looked at at once,
 * everything else within a second. */
#include "orchestrator/status/archive/archive.h"

#include "orchestrator/base/text.h"
#include "orchestrator/machine/machine.h"
#include "orchestrator/status/archive/archive_memory.h"

#include <stdlib.h>

/* ---------------------------------------------------------------- objects of the core */

void archive_free(struct archive *archive)
{
    if (archive != NULL)
        keeper_free(archive->keeper);
    archive_free_memory(archive);
}

static void see_all(struct archive *archive, const struct machine *machine, int64_t wall_ms)
{
    for (enum archive_kind kind = 0; kind < ARCHIVE_KINDS; kind++)
        for (uint32_t i = 0; i < archive_count(machine->core, kind); i++)
            archive_see(archive, machine, kind, (int32_t)i, wall_ms);
    archive->seen_index = machine->index;
}

/* A check and what it speaks for. */
static void see_check(struct archive *archive, const struct machine *machine, int32_t i)
{
    const struct check *check = core_check(machine->core, i);
    archive_see(archive, machine, ARCHIVE_CHECK, i, archive->wall_ms);
    if (check->scope == SCOPE_NODE) {
        archive_see(archive, machine, ARCHIVE_NODE, check->target, archive->wall_ms);
    } else if (check->scope == SCOPE_MEMBER) {
        archive_see(archive, machine, ARCHIVE_MEMBER, check->target, archive->wall_ms);
        archive_see(archive, machine, ARCHIVE_SERVICE,
                    core_member(machine->core, check->target)->service, archive->wall_ms);
    }
}

/* ---------------------------------------------------------------- a new policy */

/* What is left of them when a new policy has taken its own. */
static void end_objects(struct archive *archive, struct objects *objects)
{
    struct change newest, gone = {.wall_ms = archive->wall_ms, .state = PAST_GONE};
    int64_t end_ms = known_end_ms(&archive->service_known);
    if (objects == &archive->kinds[ARCHIVE_SERVICE] && gone.wall_ms - end_ms > GAP_MS)
        gone.wall_ms = end_ms; /* The gap is filled only for services that still exist. */
    for (uint32_t i = 0; archive->batch != NULL && i < objects->ids.count; i++)
        if (past_newest(&objects->pasts[i], &newest) && newest.state != PAST_GONE)
            save_change(archive, objects->ids.list[i], &gone);
    objects_close(objects);
}

/* The objects of this core with the past that they had. numbers: see rings_adopt; may be NULL. */
static bool adopt_kind(struct archive *archive, const struct core *core, enum archive_kind kind,
                       int64_t *numbers)
{
    struct objects *objects = &archive->kinds[kind];
    uint32_t count = archive_count(core, kind), hint = 0;
    struct objects fresh = {.pasts = calloc(count + 1, sizeof(*fresh.pasts))};
    char text[ID_SIZE];
    if (fresh.pasts == NULL)
        return false;
    ids_expect(&fresh.ids, count);
    for (uint32_t i = 0; i < count; i++) {
        const char *name = archive_name(core, kind, (int32_t)i, text);
        if (objects_add_id(&fresh.ids, name, kind) == IDS_NONE) {
            free(fresh.pasts);
            ids_close(&fresh.ids);
            return false;
        }
        int64_t old = ids_find(&objects->ids, fresh.ids.list[i], hint);
        if (numbers != NULL)
            numbers[i] = old;
        if (old == IDS_NONE && archive->batch != NULL)
            batch_add_object(archive->batch, fresh.ids.list[i], (int)kind, name);
        if (old == IDS_NONE)
            continue;
        fresh.pasts[i] = objects->pasts[old];
        objects->pasts[old] = (struct past){0};
        hint = (uint32_t)old + 1;
    }
    ids_rest(&fresh.ids);
    end_objects(archive, objects);
    *objects = fresh;
    return true;
}

/* Without memory for it the past of that kind ends. */
static void adopt(struct archive *archive, const struct core *core)
{
    int64_t *numbers = calloc(core->shape.checks + 1, sizeof(*numbers));
    for (enum archive_kind kind = 0; kind < ARCHIVE_KINDS; kind++)
        if (!adopt_kind(archive, core, kind, kind == ARCHIVE_CHECK ? numbers : NULL))
            objects_close(&archive->kinds[kind]);
    bool has_checks = numbers != NULL && archive->kinds[ARCHIVE_CHECK].ids.count > 0;
    rings_adopt(&archive->rings, has_checks ? core->shape.checks : 0, numbers);
    free(numbers);
    archive->policy_index = core->policy_index;
    archive->seen_index = 0;
}

/* Numbers hold for one policy; addresses that left it are behind those that are in it. */
static bool is_same_policy(const struct archive *archive, const struct core *core)
{
    return archive->policy_index == core->policy_index &&
           archive->kinds[ARCHIVE_VIP].ids.count == core->shape.vips;
}

/* ---------------------------------------------------------------- looking */

static void cut(struct archive *archive, int64_t wall_ms, int64_t loss_max_ms)
{
    if (!known_cut(&archive->known, wall_ms, loss_max_ms))
        return;
    known_cut(&archive->service_known, wall_ms, INT64_MAX);
    archive->loaded_ms = archive->loaded_ms < wall_ms ? archive->loaded_ms : wall_ms;
    for (enum archive_kind kind = 0; kind < ARCHIVE_KINDS; kind++)
        for (uint32_t i = 0; i < archive->kinds[kind].ids.count; i++)
            past_cut(&archive->kinds[kind].pasts[i], wall_ms);
    rings_cut(&archive->rings, wall_ms);
    if (archive->batch != NULL)
        batch_cut(archive->batch, wall_ms);
}

/* How much of the history that lies in the future may be dropped. Either the clock was ahead or it
 * is behind now, as on a machine without a battery that waits for its network, so history from
 * before the start gets the benefit of the doubt. The clock that has run for longer always wins. */
static int64_t tolerable_loss_ms(const struct archive *archive, int64_t wall_ms)
{
    bool is_loaded = wall_ms <= archive->loaded_ms;
    int64_t least_ms = is_loaded ? BEHIND_MS : CUT_MS;
    if (is_loaded && known_within(&archive->known, wall_ms, wall_ms + 1) > 0)
        return 0; /* The clock reaches the end of this period by itself. */
    return archive->waited_ms > least_ms ? archive->waited_ms : least_ms;
}

int64_t archive_lead_ms(const struct archive *archive)
{
    const struct known *known = archive == NULL ? NULL : &archive->known;
    return known == NULL || known->count == 0
               ? 0
               : known->list[known->count - 1].until_ms - archive->wall_ms;
}

/* While the clock is behind the history, nothing is added. If it stays behind, it was ahead before,
 * and what it left is dropped. */
static void mind_clock(struct archive *archive, int64_t wall_ms)
{
    int64_t step_ms = wall_ms - archive->judged_ms;
    archive->judged_ms = wall_ms;
    if (archive_lead_ms(archive) <= GAP_MS) {
        archive->behind_ms = archive->waited_ms = 0;
    } else if (archive->behind_ms == 0 || wall_ms < archive->behind_ms) {
        archive->behind_ms = wall_ms;
        archive->waited_ms = 0;
    } else {
        archive->waited_ms += llabs(step_ms) <= GAP_MS ? step_ms : 0;
        if (wall_ms - archive->behind_ms > BEHIND_MS)
            cut(archive, wall_ms, tolerable_loss_ms(archive, wall_ms));
    }
}

static void begin_look(struct archive *archive, const struct machine *machine, int64_t wall_ms)
{
    const struct core *core = machine->core;
    archive->wall_ms = wall_ms;
    archive->state_at_ms = core->at_ms;
    mind_clock(archive, wall_ms);
    known_extend(&archive->known, wall_ms, GAP_MS);
    if (!is_same_policy(archive, core))
        adopt(archive, core);
    archive_copy_timeline(archive, machine);
    known_extend(&archive->service_known, wall_ms, GAP_MS);
}

/* This state was not seen when it was that of now. Its policy is not taken up: what is in later
 * ones only would lose its past. */
static void pass_over(struct archive *archive, const struct core *core)
{
    if (!is_same_policy(archive, core))
        archive->policy_index = 0;
}

void archive_take_lines(struct archive *archive)
{
    if (archive != NULL && archive->keeper != NULL)
        keeper_take_lines(archive->keeper);
}

void archive_take_fact(struct archive *archive, const struct machine *machine,
                       const struct effects *effects, int64_t fact_wall_ms, int64_t wall_ms)
{
    const struct core *core = machine == NULL ? NULL : machine->core;
    archive_take_lines(archive);
    if (archive == NULL || core == NULL || archive->is_loading)
        return;
    if (wall_ms - fact_wall_ms > GAP_MS || !archive_may_resume(archive, machine, wall_ms)) {
        pass_over(archive, core);
        return;
    }
    begin_look(archive, machine, wall_ms);
    if (effects == NULL || effects->touched_all || archive->seen_index == 0) {
        see_all(archive, machine, wall_ms);
        return;
    }
    for (uint32_t i = 0; i < effects->touched_count; i++)
        if (effects->touched[i] < core->shape.checks)
            see_check(archive, machine, (int32_t)effects->touched[i]);
}

/* Since the last look the state went through more than happens meanwhile: it is catching up. */
static bool is_caught_up(struct archive *archive, const struct core *core)
{
    int64_t passed_ms = core->at_ms - archive->state_at_ms;
    archive->state_at_ms = core->at_ms;
    return llabs(passed_ms) <= GAP_MS;
}

void archive_look(struct archive *archive, const struct machine *machine,
                  const struct results *results, int64_t wall_ms)
{
    const struct core *core = machine == NULL ? NULL : machine->core;
    if (archive == NULL)
        return;
    archive->wall_ms = wall_ms;
    if (core == NULL)
        archive->resuming_ms = 0;
    if (core != NULL &&
        (!is_caught_up(archive, core) ||
         (!archive->is_loading && !archive_may_resume(archive, machine, wall_ms)))) {
        pass_over(archive, core);
        core = NULL;
    }
    if (core != NULL && !archive->is_loading) {
        begin_look(archive, machine, wall_ms);
        /* A downtime begins and ends without an entry in the log. */
        int64_t downtime_ms =
            timeline_next_downtime_ms(&machine->notifications, archive->looked_ms);
        if (downtime_ms <= wall_ms && wall_ms - downtime_ms <= GAP_MS)
            see_all(archive, machine, downtime_ms);
        else if (downtime_ms <= wall_ms || archive->seen_index != machine->index)
            see_all(archive, machine, wall_ms);
        archive->looked_ms = wall_ms;
        if (results != NULL)
            rings_look(&archive->rings, results, archive->policy_index);
    }
    if (archive->keeper != NULL)
        keeper_look(archive->keeper, core);
}

/* ---------------------------------------------------------------- questions */

static const struct past *past_of(const struct archive *archive, enum archive_kind kind,
                                  int32_t object)
{
    bool is_there = archive != NULL && archive->policy_index != 0 && object >= 0 &&
                    (uint32_t)object < archive->kinds[kind].ids.count;
    return is_there ? &archive->kinds[kind].pasts[object] : NULL;
}

uint32_t archive_spans(const struct archive *archive, enum archive_kind kind, int32_t object,
                       struct past_span dst[PAST_SPANS])
{
    const struct past *past = past_of(archive, kind, object);
    struct numbered_span spans[PAST_SPANS];
    if (past == NULL || archive->known.count == 0)
        return 0;
    const struct known *known = archive_known(archive, kind);
    uint32_t count =
        past_spans(past, known, archive->wall_ms - known_end_ms(known) <= GAP_MS, spans);
    for (uint32_t i = 0; i < count; i++) {
        dst[i] = (struct past_span){.from_wall_ms = spans[i].from_ms,
                                    .until_wall_ms = spans[i].until_ms,
                                    .state = spans[i].state};
        if (spans[i].holder > 0 && spans[i].holder <= archive->holders.count)
            text_copy(dst[i].holder, NAME_SIZE, archive->holder_names[spans[i].holder - 1]);
    }
    return count;
}

double archive_uptime(const struct archive *archive, enum archive_kind kind, int32_t object,
                      enum archive_period period)
{
    static const int64_t days[ARCHIVE_PERIODS] = {1, 7, 30};
    const struct past *past = past_of(archive, kind, object);
    struct shares shares;
    if (past == NULL)
        return -1;
    past_share(past, archive_known(archive, kind),
               archive->wall_ms - days[period] * 24 * 3600 * 1000, archive->wall_ms, &shares);
    return shares_uptime(&shares);
}
