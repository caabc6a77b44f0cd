/* The words of failure_outcome.h. */
#include "orchestrator/simulation/failure_outcome.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/verdicts/controllers.h"
#include "orchestrator/simulation/site_failures.h"

#include <string.h>

struct word {
    const char *name, *help;
};

#define WORD(id, name, help) {name, help},
static const struct word commands_words[] = {FAILURE_COMMANDS_LIST(WORD)};
static const struct word setting_words[] = {FAILURE_SETTING_LIST(WORD)};
#undef WORD

const char *failure_result_name(enum failure_result result)
{
#define WORD(id, name) name,
    static const char *const names[] = {FAILURE_RESULT_LIST(WORD)};
#undef WORD
    return names[result];
}

const char *failure_commands_name(enum failure_commands commands)
{
    return commands_words[commands].name;
}

const char *failure_commands_help(enum failure_commands commands)
{
    return commands_words[commands].help;
}

const char *failure_setting_name(enum failure_setting setting)
{
    return setting_words[setting].name;
}

const char *failure_setting_help(enum failure_setting setting)
{
    return setting_words[setting].help;
}

static void append_failure(const struct core *core, const struct failure *f, char text[LINE_SIZE])
{
    size_t used = strlen(text);
    const char *then = used > 0 ? ", then " : "";
    char name[LINE_SIZE];
    if (f->kind >= FAILURE_SITE) {
        text_format(text + used, LINE_SIZE - used, "%s%s", then, site_failure_text(core, f, name));
    } else if (f->kind == FAILURE_MEMBER) {
        const struct member *m = core_member(core, f->index);
        text_format(text + used, LINE_SIZE - used, "%s%s fails on %s", then,
                    service_name(core_service(core, m->service)), core_node(core, m->node)->name);
    } else if (f->kind == FAILURE_NODE) {
        const struct node *node = core_node(core, f->index);
        text_format(text + used, LINE_SIZE - used, "%s%s %s fails", then,
                    node->is_parent ? "parent" : "node", node->name);
    } else {
        text_format(text + used, LINE_SIZE - used, "%scontroller %s fails", then,
                    controllers_name(core, (uint32_t)f->index, name));
    }
}

const char *failure_scenario_text(const struct core *core, const struct failure_scenario *scenario,
                                  char text[LINE_SIZE])
{
    text_copy(text, LINE_SIZE, scenario->count == 0 ? "nothing fails" : "");
    for (uint32_t i = 0; i < scenario->count; i++)
        append_failure(core, &scenario->failures[i], text);
    size_t used = strlen(text);
    if (scenario->commands != COMMANDS_SUCCEED)
        text_format(text + used, LINE_SIZE - used, ", and %s",
                    failure_commands_help(scenario->commands));
    return text;
}
