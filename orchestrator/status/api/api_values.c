/* The values that many answers of the API contain. */
#include "orchestrator/status/api/api.h"

void api_write_time(struct jsonw *w, const char *key, int64_t wall_ms)
{
    char iso[40];
    jsonw_text(w, key, wall_ms > 0 ? view_iso_time(wall_ms, iso) : NULL);
}

/* null: nothing is wrong */
void api_write_diagnosis(struct jsonw *w, const struct diagnosis *diagnosis)
{
    if (diagnosis->kind == DIAGNOSIS_NONE) {
        jsonw_null(w, "diagnosis");
        return;
    }
    jsonw_object(w, "diagnosis");
    jsonw_text(w, "kind", diagnosis_name(diagnosis->kind));
    jsonw_text(w, "help", diagnosis_help(diagnosis->kind));
    jsonw_text(w, "evidence", diagnosis->evidence);
    jsonw_text(w, "next", diagnosis->next);
    jsonw_object_end(w);
}

void api_line_begin(struct jsonw *w, const struct line *line)
{
    jsonw_object(w, NULL);
    jsonw_int(w, "index", (int64_t)line->index);
    jsonw_int(w, "line", line->number);
    api_write_time(w, "at", line->wall_ms);
    jsonw_text(w, "severity", severity_name(line->severity));
    jsonw_text(w, "event", line->event);
    jsonw_text(w, "object", line->object);
    jsonw_text(w, "text", line->text);
    jsonw_int(w, "term", (int64_t)line->term);
}
