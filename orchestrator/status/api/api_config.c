/* The policies as JSON: which one is in force, and which were. Names of settings, no values: those
 * are in the policy's bytes, which not everybody may have. */
#include "orchestrator/status/api/api.h"

static void write_policy(struct jsonw *w, const struct machine *machine,
                         const struct past_policy *policy)
{
    bool is_in_force = policy->index == machine_policy_number(machine);
    jsonw_object(w, NULL);
    jsonw_int(w, "number", (int64_t)policy->index);
    api_write_time(w, "at", policy->wall_ms);
    jsonw_text(w, "author", policy->author);
    jsonw_text(w, "changes", policy->changes);
    jsonw_text(w, "digest", policy->digest);
    jsonw_bool(w, "in_force", is_in_force);
    jsonw_bool(w, "kept", is_in_force || policy->bytes != NULL);
    jsonw_object_end(w);
}

void api_config(const struct view *view, struct buf *out)
{
    const struct feed *feed = view->feed;
    const struct machine *machine = &feed->machine;
    struct jsonw w = jsonw_begin(out);
    jsonw_text(&w, "controller", feed->controller_name);
    jsonw_text(&w, "path", feed->config_path);
    jsonw_bool(&w, "file_differs", feed->state != NULL && feed->state->file_differs);
    jsonw_bool(&w, "file_is_outdated", feed->state != NULL && feed->state->file_is_outdated);
    if (machine->core == NULL)
        jsonw_null(&w, "number");
    else
        jsonw_int(&w, "number", (int64_t)machine_policy_number(machine));
    jsonw_text(&w, "digest", machine->policy_digest);
    jsonw_bool(&w, "has_written_budgets", true);
    jsonw_array(&w, "history");
    for (uint32_t i = 0; i < machine->history.count; i++)
        write_policy(&w, machine, &machine->history.policies[i]);
    jsonw_array_end(&w);
    jsonw_end(&w);
}
