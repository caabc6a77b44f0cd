#include "orchestrator/machine/gap_facts.h"

#include "orchestrator/machine/discovery/saved_downtimes.h"

static bool is_time(int64_t ms)
{
    return ms >= 0 && ms <= TIME_MAX_MS;
}

static bool is_offset(int64_t ms)
{
    return ms >= -TIME_MAX_MS && ms <= TIME_MAX_MS;
}

static bool is_whole(const Ephor__Gap *gap)
{
    return gap != NULL && is_time(gap->length_ms) && is_time(gap->at_ms) &&
           is_offset(gap->offset_ms);
}

static const Ephor__Gap *gap_of(const Ephor__Fact *fact)
{
    static const Ephor__Gap unknown = EPHOR__GAP__INIT;
    return fact != NULL && is_whole(fact->gap) ? fact->gap : &unknown;
}

static void begin_term(struct time_gaps *gaps, uint64_t term, const Ephor__Gap *gap)
{
    gaps->term = term;
    gaps->clock = gap->clock;
    gaps->clock_offset_ms = gap->offset_ms;
}

uint32_t gap_facts_begin_entry(struct machine *machine, uint64_t term, const Ephor__Fact *fact)
{
    struct core *core = machine->core;
    if (core == NULL)
        return 0;
    if (term != core->gaps.term) {
        const Ephor__Gap *gap = gap_of(fact);
        int64_t skipped_ms = real_time_note_gap(core, (struct age){gap->length_ms, gap->is_bound});
        saved_downtimes_skip(machine, skipped_ms);
        begin_term(&core->gaps, term, gap);
    }
    return core->rules;
}

/* Each controller has noted the gaps since its own snapshot, so their lists differ until now. */
static void take_list(struct core *core, const Ephor__Presence *presence)
{
    core->gaps = (struct time_gaps){.term = core->gaps.term};
    for (size_t i = 0; presence != NULL && i < presence->n_gaps && i < GAPS_MAX; i++) {
        const Ephor__Gap *gap = presence->gaps[i];
        if (is_whole(gap) && gap->at_ms < core->at_ms)
            core->gaps.list[core->gaps.count++] =
                (struct time_gap){gap->at_ms, gap->offset_ms, {gap->length_ms, gap->is_bound}};
    }
}

static void take_reading(struct core *core, const Ephor__Presence *presence, int64_t at_ms)
{
    if (presence->clock == 0 || !is_time(presence->clock_ms) || !is_time(at_ms))
        return;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        struct clock_reading *reading = &core->gaps.readings[seat - 1];
        if (seat == presence->controller)
            *reading = (struct clock_reading){presence->clock, presence->clock_ms, at_ms};
        else if (reading->clock == presence->clock) /* Its controller has changed its seat. */
            *reading = (struct clock_reading){.clock = 0};
    }
}

void gap_facts_end_entry(struct machine *machine, uint32_t rules, const Ephor__Fact *fact)
{
    struct core *core = machine->core;
    if (core == NULL)
        return;
    const Ephor__Presence *presence =
        fact != NULL && fact->body_case == EPHOR__FACT__BODY_PRESENCE ? fact->presence : NULL;
    if (rules == 0)
        begin_term(&core->gaps, machine->term, gap_of(fact));
    else if (rules < RULES_REAL_TIME && core->rules >= RULES_REAL_TIME)
        take_list(core, presence);
    if (presence != NULL && core->rules >= RULES_REAL_TIME)
        take_reading(core, presence, fact->at_ms);
}

bool gap_facts_need_list(const struct core *core, uint32_t supported_rules)
{
    return core->rules < RULES_REAL_TIME && supported_rules >= RULES_REAL_TIME;
}

void gap_facts_add_list(const struct core *core, Ephor__Presence *presence,
                        struct gap_messages *room)
{
    if (!gap_facts_need_list(core, presence->rules))
        return;
    for (uint32_t i = 0; i < core->gaps.count; i++) {
        const struct time_gap *from = &core->gaps.list[i];
        Ephor__Gap *to = room->list[i] = &room->all[i];
        ephor__gap__init(to);
        to->length_ms = from->length.ms;
        to->is_bound = from->length.is_known;
        to->at_ms = from->at_ms;
        to->offset_ms = from->offset_ms;
    }
    presence->gaps = room->list;
    presence->n_gaps = core->gaps.count;
}
