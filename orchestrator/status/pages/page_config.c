/* The policy that is in force, with its settings, and those before it. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/pages/pages.h"

static void policy_row(struct page *p, const struct past_policy *policy)
{
    bool is_in_force = policy->index == machine_policy_number(&p->view->feed->machine);
    char digest[16];
    text_format(digest, sizeof(digest), "%.8s", policy->digest);
    page_row(p, "policy", (int64_t)policy->index, is_in_force ? "active" : "");
    put_number(page_cell(p), (int64_t)policy->index);
    page_cell(p);
    if (is_in_force)
        put_chip(p, "good", _("active"), "");
    else
        put_dim(p, "%s", policy->bytes == NULL ? _("its text is not stored") : _("before"));
    put_time(page_cell(p), policy->wall_ms);
    put_text(page_cell(p), policy->author);
    put_text(page_cell(p), policy->changes);
    put_code(page_cell(p), digest);
}

static void config_facts(struct page *p)
{
    const struct feed *feed = p->view->feed;
    char names[CONTROLLERS_MAX * (NAME_SIZE + 2)] = "";
    page_facts(p, "config");
    page_fact(p, "file", "File");
    put_code(p, feed->config_path);
    put(p, " on %s", feed->controller_name);
    page_fact(p, "differs", "Files that differ");
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (p->view->core->controllers[seat - 1].is_member &&
            core_file_differs(p->view->core, seat)) {
            char before[sizeof(names)];
            text_copy(before, sizeof(before), names);
            text_format(names, sizeof(names), "%s%s%s", before, before[0] != '\0' ? ", " : "",
                        p->view->core->controllers[seat - 1].name);
        }
    if (names[0] == '\0')
        put_dim(p, "none");
    else
        put(p, "%s: 'ephorctl config diff' there shows the differences", names);
    if (feed->has_reloaded) {
        page_fact(p, "reload", "Last reload");
        put_state(p, feed->is_reload_ok ? STATE_OK : STATE_WARNING);
        put(p, " %s ", feed->reload_text);
        put_time(p, feed->reload_wall_ms);
    }
    page_facts_end(p);
}

bool page_config(struct page *p, const char *name)
{
    static const struct heading columns[] = {{"number", N_("Policy")},
                                             {"state", N_("State")},
                                             {"at", N_("Adopted")},
                                             {"author", N_("By")},
                                             {"changes", N_("Changes")},
                                             {"digest", N_("Digest")},
                                             {NULL, NULL}};
    const struct history *history = &p->view->feed->machine.history;
    (void)name;
    page_section(p, "policies", "Policy");
    config_facts(p);
    page_table(p, "policies", "Policies, newest first", columns);
    for (uint32_t i = history->count; i > 0; i--)
        policy_row(p, &history->policies[i - 1]);
    page_table_end(p);
    page_paragraph(p, "rest");
    put_code(p, "ephorctl config diff");
    put(p, " shows what the file would change, ");
    put_code(p, "ephorctl config rollback NUMBER");
    put(p, " goes back to an earlier policy.");
    page_paragraph_end(p);
    page_section_end(p);
    piece_settings(p);
    return true;
}
