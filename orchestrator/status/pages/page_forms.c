/* The fields that the forms for acknowledgements and downtimes share, and the links to them. */
#include "orchestrator/status/pages/page_pieces.h"

void put_silence(struct page *p, const char *name, const char *text)
{
    struct object object;
    if (page_is_html(p) && p->view->core != NULL && object_find(p->view->core, name, &object))
        put_link(p, "/silence/", name, text);
}

void put_choice(struct page *p, const char *title, const char *const choices[][2])
{
    html_format(p->out, "<label>%s <select name=\"for\">", title);
    for (size_t i = 0; choices[i][0] != NULL; i++)
        html_format(p->out, "<option value=\"%s\">%s</option>", choices[i][0], _(choices[i][1]));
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
    put(p,
        "This page can change nothing until a token exists: see TOKENS AND TLS in ephor.conf(5). "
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
    put_choice(p, _("Until"), choices);
}
