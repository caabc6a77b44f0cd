#include "orchestrator/simulation/interruptions.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/dependencies.h"

static bool restarts_a_member(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (ledger_running(core_member(core, i)) == COMMAND_RESTART &&
            core_member(core, i)->verdict != STATE_CRITICAL)
            return true;
    return false;
}

static bool is_halted_everywhere(const struct core *core, const struct service *s)
{
    int32_t i = s->member_first;
    while (i < s->member_first + s->member_count && ledger_is_halting(core, i))
        i++;
    return i == s->member_first + s->member_count;
}

/* The world is left as it was, because the forecast judges the final state without these flags. */
static bool is_interrupted(struct failure_world *w, int32_t service)
{
    const struct service *s = core_service(w->simulation.core, service);
    w->outcomes[service].track.was_up = !w->interruptions[service].is_down;
    w->counts_commands = true;
    bool is_up = failure_world_is_up(w, service);
    w->outcomes[service].track.was_up = w->counts_commands = false;
    return !is_up || (s->is_spread && restarts_a_member(w->simulation.core, s));
}

static bool awaits_provider(const struct core *core, int32_t service)
{
    for (int32_t i = core_service(core, service)->vips; i != NONE; i = core_vip(core, i)->next)
        if (core_vip(core, i)->has_provider && core_vip(core, i)->phase == VIP_GRANTED)
            return true;
    return false;
}

void interruptions_track(struct failure_world *w)
{
    const struct core *core = w->simulation.core;
    for (int32_t i = 0; w->interruptions != NULL && i < core_service_count(core); i++) {
        struct interruption *it = &w->interruptions[i];
        bool is_down = is_interrupted(w, i);
        if (is_down && !it->is_down) {
            it->count++;
            it->since_ms = core->at_ms;
        } else if (!is_down && it->is_down) {
            it->duration_ms += core->at_ms - it->since_ms;
        }
        it->is_down = is_down;
        it->is_partial &= !is_halted_everywhere(core, core_service(core, i));
        it->awaits_provider |= is_down && awaits_provider(core, i);
    }
}

void interruptions_begin(struct failure_world *w, struct interruption *list)
{
    const struct core *core = w->simulation.core;
    w->interruptions = list;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct service *s = core_service(core, i);
        list[i] = (struct interruption){.is_partial = s->is_spread && s->member_count > 1};
        list[i].was_down = is_interrupted(w, i);
    }
    interruptions_track(w);
}

/* Returns whether it has marked the service. */
static bool inherit(const struct failure_world *w, int32_t service)
{
    const struct core *core = w->simulation.core;
    struct interruption *it = &w->interruptions[service];
    if (it->count > 0 || it->required != NULL)
        return false;
    for (int32_t i = NONE; (i = dependency_next(core, service, DEPENDENCY_REQUIRES, i)) != NONE;)
        if (!w->interruptions[i].was_down && interruption_is_news(&w->interruptions[i]))
            it->required = service_name(core_service(core, i));
    return it->required != NULL;
}

void interruptions_end(struct failure_world *w)
{
    for (bool is_spreading = true; is_spreading;) {
        is_spreading = false;
        for (int32_t i = 0; i < core_service_count(w->simulation.core); i++)
            is_spreading |= inherit(w, i);
    }
}

bool interruption_is_news(const struct interruption *it)
{
    return it->required != NULL || (it->count > 0 && !(it->was_down && it->is_down));
}

/* Each simulated command takes a second, so a shorter interruption includes none. */
static void write_span(const struct interruption *it, char span[LINE_SIZE])
{
    long long seconds = (it->duration_ms + 500) / 1000;
    if (it->duration_ms < 1000)
        text_copy(span, LINE_SIZE,
                  it->awaits_provider ? _("as long as its provider needs to reroute clients")
                                      : _("less than a second"));
    else
        text_format(span, LINE_SIZE,
                    it->awaits_provider ? _("about %lld s if each command takes a second, plus the "
                                            "time that its provider needs")
                                        : _("about %lld s if each command takes a second"),
                    seconds);
}

const char *interruption_describe(const struct interruption *it, const char *service,
                                  char text[INTERRUPTION_TEXT_SIZE])
{
    const size_t size = INTERRUPTION_TEXT_SIZE;
    char span[LINE_SIZE];
    write_span(it, span);
    if (it->required != NULL)
        text_format(
            text, size,
            _("%s keeps running, but its clients may be interrupted, because it requires %s."),
            service, it->required);
    else if (it->is_down)
        text_format(text, size,
                    it->was_down ? _("%s is down, and would stay down.")
                                 : _("%s would go down and stay down."),
                    service);
    else if (it->was_down)
        text_format(text, size, _("%s is down. Provided that this helps, its recovery takes %s."),
                    service, span);
    else if (it->count > 1)
        text_format(text, size, _("Clients of %s would be interrupted %u times, in total for %s."),
                    service, it->count, span);
    else
        text_format(text, size,
                    it->is_partial ? _("Some clients of %s would be interrupted for %s.")
                                   : _("Clients of %s would be interrupted for %s."),
                    service, span);
    return text;
}
