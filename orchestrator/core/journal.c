/* Journal lines: the readable record of what a step did. */
#include "orchestrator/core/journal.h"

#include "orchestrator/base/text.h"

#include <stdarg.h>

void effects_clear(struct effects *effects)
{
    effects->count = effects->dropped = 0;
    effects->touched_count = effects->moved_count = effects->settled_count = 0;
    effects->touched_all = effects->has_rechecks = effects->controller_list_changed = false;
    effects->has_reply = effects->is_muted = false;
}

static struct journal_line *line_at(struct effects *effects, uint32_t i)
{
    return i < EFFECTS_MAX ? &effects->lines[i] : &effects->more_lines[i - EFFECTS_MAX];
}

void journal_add(struct effects *effects, enum severity severity, enum event event,
                 const char *object, const char *fmt, ...)
{
    if (effects == NULL || effects->is_muted)
        return;
    if (effects->count >= EFFECTS_MAX + effects->more_max) {
        effects->dropped++;
        return;
    }
    struct journal_line *line = line_at(effects, effects->count++);
    line->severity = severity;
    line->event = event;
    line->decided = DECIDED_OTHER;
    line->identity = 0;
    text_copy(line->object, sizeof(line->object), object);
    va_list ap;
    va_start(ap, fmt);
    text_vformat_words(line->text, sizeof(line->text), fmt, ap);
    va_end(ap);
}

void journal_mark(struct effects *effects, enum decided decided)
{
    if (effects != NULL && !effects->is_muted && effects->dropped == 0)
        line_at(effects, effects->count - 1)->decided = decided;
}

static uint32_t hash_name(uint32_t hash, const char *name)
{
    do {
        hash = (hash ^ (uint8_t)*name) * 16777619U; /* FNV-1a */
    } while (*name++ != '\0');
    return hash;
}

void journal_identify(struct effects *effects, enum rule rule, const char *from, const char *to)
{
    if (effects != NULL && !effects->is_muted && effects->dropped == 0)
        line_at(effects, effects->count - 1)->identity =
            hash_name(hash_name((uint32_t)rule << 8, from), to);
}

void journal_reply(struct effects *effects, bool is_accepted, const char *fmt, ...)
{
    if (effects == NULL)
        return;
    effects->has_reply = true;
    effects->is_accepted = is_accepted;
    va_list ap;
    va_start(ap, fmt);
    text_vformat_words(effects->reply, sizeof(effects->reply), fmt, ap);
    va_end(ap);
}

const char *journal_member(const struct core *core, int32_t member, char *dst)
{
    const struct member *m = core_member(core, member);
    text_format(dst, ID_SIZE, "%s on %s", service_name(core_service(core, m->service)),
                core_node(core, m->node)->name);
    return dst;
}

void journal_add_diagnoses(struct core *core, struct effects *effects, bool is_gathered)
{
    if (core->is_muted || effects->diagnoser == NULL)
        core->is_to_diagnose = false;
    else
        effects->diagnoser->report(core, is_gathered ? effects : NULL);
}

int64_t journal_next_diagnosis_ms(const struct core *core)
{
    enum { MANY_SERVICES = 1000, PAUSE_MS = 1000 }; /* That diagnosis reads every service. */
    if (!core->is_to_diagnose)
        return NEVER_MS;
    return core->shape.services <= MANY_SERVICES ? 0 : core->diagnosed_ms + PAUSE_MS;
}
