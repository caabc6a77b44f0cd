/* The forms for incidents and maintenance on the public page. They stand outside of all sections,
 * because a live update would clear what a person has typed. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/pages/pages.h"

static const char *const incident_states[][2] = {{"investigating", N_("Investigating")},
                                                 {"identified", N_("Cause identified")},
                                                 {"monitoring", N_("Monitoring")},
                                                 {"resolved", N_("Resolved")},
                                                 {NULL, NULL}};
static const char *const maintenance_states[][2] = {
    {"scheduled", N_("Scheduled")}, {"resolved", N_("Closed")}, {NULL, NULL}};

static void begin_form(struct page *p, const char *title)
{
    page_form(p, "ask", "announce", "/announcements", "");
    html_format(p->out, "<h2>%s</h2>\n", title);
}

static void put_message(struct page *p)
{
    html_format(p->out,
                "<label class=\"wide\">%s <textarea name=\"text\" rows=\"3\" maxlength=\"%d\" "
                "required></textarea></label>\n",
                _("Message for customers"), ANNOUNCEMENT_TEXT_SIZE - 1);
}

static void form_new(struct page *p, const Ephor__PublicPage *page, bool is_maintenance)
{
    begin_form(p, is_maintenance ? _("Announce maintenance") : _("Announce an incident"));
    html_format(
        p->out,
        "<label class=\"wide\">%s <input name=\"title\" maxlength=\"%d\" required></label>\n",
        _("Title"), ANNOUNCEMENT_TITLE_SIZE - 1);
    put_message(p);
    html_format(p->out, "<fieldset><legend>%s</legend>\n", _("Affected:"));
    for (uint32_t i = 0; i < page->n_services; i++)
        html_format(p->out,
                    "<label><input type=\"checkbox\" name=\"chosen%u\" value=\"%s\"> %s</label>\n",
                    i, page->services[i]->service, page->services[i]->name);
    buf_text(p->out, "</fieldset>\n");
    if (is_maintenance)
        put_period_fields(p);
    else
        put_choice(p, "state", _("State"), incident_states, "");
    page_form_end(p, _("Publish"));
}

static void form_update(struct page *p, const Ephor__Announcement *a)
{
    const Ephor__AnnouncementUpdate *newest = a->updates[a->n_updates - 1];
    char number[24];
    text_format(number, sizeof(number), "%llu", (unsigned long long)a->number);
    begin_form(p, a->title);
    put_hidden(p, "number", number);
    page_paragraph(p, "");
    put_date(p, newest->wall_ms);
    put(p, ": %s", newest->text);
    page_paragraph_end(p);
    put_message(p);
    put_choice(p, "state", _("State"),
               announcement_is_maintenance(a) ? maintenance_states : incident_states,
               announcement_phase_name(newest->phase));
    page_form_end(p, _("Publish the update"));
}

bool page_announcements(struct page *p, const char *name)
{
    const struct machine *machine = &p->view->feed->machine;
    const Ephor__PublicPage *page = machine->policy->public_page;
    (void)name;
    page_section(p, "announcements", "Announcements");
    page_paragraph(p, "lead");
    if (page == NULL) {
        put(p, "There is no public page; see 'public' in ephor.conf(5).");
    } else {
        put(p, "Customers see at once what you publish here.");
        put_text(p, " ");
        put_link(p, "/public/", "", _("Open the public page"));
    }
    page_paragraph_end(p);
    page_section_end(p);
    if (page == NULL || !page_is_html(p) ||
        !page_has_forms(p, "ephorctl public incident TITLE TEXT"))
        return true;
    for (uint32_t i = machine->announcements.count; i-- > 0;)
        if (!announcement_has_ended(machine->announcements.list[i], p->view->now_wall_ms))
            form_update(p, machine->announcements.list[i]);
    buf_text(p->out, "<div class=\"two\">\n");
    form_new(p, page, false);
    form_new(p, page, true);
    buf_text(p->out, "</div>\n");
    return true;
}
