/* The fields that forms share, and the links to them. */
#include "orchestrator/status/pages/page_pieces.h"

#include <string.h>

void put_silence(struct page *p, const char *name, const char *text)
{
    struct object object;
    if (page_is_html(p) && p->view->core != NULL && object_find(p->view->core, name, &object))
        put_link(p, "/silence/", name, text);
}

void put_choice(struct page *p, const char *name, const char *title, const char *const choices[][2],
                const char *chosen)
{
    html_format(p->out, "<label>%s <select name=\"%s\">", title, name);
    for (size_t i = 0; choices[i][0] != NULL; i++)
        html_format(p->out, "<option value=\"%s\"%s>%s</option>", choices[i][0],
                    i > 0 && strcmp(choices[i][0], chosen) == 0 ? " selected" : "",
                    _(choices[i][1]));
    buf_text(p->out, "</select></label>\n");
}

void put_comment(struct page *p)
{
    html_format(p->out, "<label>%s <input name=\"reason\" maxlength=\"%d\"></label>\n",
                _("Comment"), TEXT_SIZE - 1);
}

bool page_has_forms(struct page *p, const char *command)
{
    if (p->view->feed->has_tokens)
        return true;
    page_paragraph(p, "answer");
    put(p, "This page can change nothing until a token exists: see logins.md in Ephor's "
           "documentation. "
           "On a controller, run:");
    put_text(p, " ");
    put_code(p, command);
    page_paragraph_end(p);
    return false;
}

void put_acknowledge_fields(struct page *p)
{
    static const char *const choices[][2] = {{"", N_("it is ok")},     {"1h", N_("in 1 hour")},
                                             {"4h", N_("in 4 hours")}, {"1d", N_("in 1 day")},
                                             {"7d", N_("in 7 days")},  {NULL, NULL}};
    put_comment(p);
    put_choice(p, "for", _("Until"), choices, "");
}

void put_length(struct page *p, const char *usual)
{
    static const char *const lengths[][2] = {{"30m", N_("30 minutes")}, {"1h", N_("1 hour")},
                                             {"2h", N_("2 hours")},     {"4h", N_("4 hours")},
                                             {"8h", N_("8 hours")},     {"1d", N_("1 day")},
                                             {"7d", N_("7 days")},      {NULL, NULL}};
    put_choice(p, "for", C_("duration", "For"), lengths, usual);
}

void put_period_fields(struct page *p)
{
    buf_text(p->out, "<label>");
    put(p, "From, in %s; empty: now", page_zone(p));
    buf_text(p->out, " <input type=\"datetime-local\" name=\"from\"></label>\n");
    page_form_choices(p, true);
    put_length(p, "30m");
}

void put_hidden(struct page *p, const char *name, const char *value)
{
    html_format(p->out, "<input type=\"hidden\" name=\"%s\" value=\"%s\">", name, value);
}

void page_form(struct page *p, const char *classes, const char *what, const char *folder,
               const char *name)
{
    bool is_recheck = strcmp(what, "recheck") == 0; /* The page may look the same afterwards. */
    html_format(p->out, "<form class=\"%s\" method=\"post\" action=\"%s/act\">", classes,
                page_base(p));
    put_hidden(p, "what", what);
    html_format(p->out, "<input type=\"hidden\" name=\"back\" value=\"%s", folder);
    page_write_path(p->out, name);
    buf_text(p->out, is_recheck ? "?rechecked=1" : "");
    page_keep_choices(p, is_recheck);
    buf_text(p->out, "\">\n");
}

void page_form_end(struct page *p, const char *button)
{
    html_format(p->out, "<button>%s</button></form>\n", button);
}
