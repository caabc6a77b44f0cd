/* Small pictures and their JSON for other people's pages: the state of a service, and how much of
 * the time it was up. */
#include "orchestrator/base/jsonw.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/status/archive/archive.h"
#include "orchestrator/status/context.h"
#include "orchestrator/status/pages/html.h"

#include <string.h>

enum { PADDING = 6, HEIGHT = 20, BASE_LINE = 14, MESSAGE_SIZE = 32 };

enum colour { COLOUR_GOOD, COLOUR_FAIR, COLOUR_BAD, COLOUR_UNKNOWN };

static const struct {
    const char *shields; /* as shields.io names it */
    const char *picture; /* white text on it can be read */
} colours[] = {[COLOUR_GOOD] = {"brightgreen", "#1b7a37"},
               [COLOUR_FAIR] = {"yellow", "#8a5d00"},
               [COLOUR_BAD] = {"red", "#b3261e"},
               [COLOUR_UNKNOWN] = {"lightgrey", "#5f6368"}};

struct badge {
    char label[NAME_SIZE + 16];
    char message[MESSAGE_SIZE];
    enum colour colour;
};

/* About as wide as Verdana is at 11 pixels; the picture says it, and the browser makes it fit. */
static int width_of(const char *text)
{
    int tenths = 0;
    for (; *text != '\0'; text++)
        if ((*text & 0xc0) != 0x80) /* UTF-8: once a character */
            tenths += strchr("fijlrtI.,:;'|! ", *text) != NULL ? 45
                      : strchr("mwMW@%", *text) != NULL        ? 98
                                                               : 66;
    return tenths / 10 + 1;
}

static void write_part(struct buf *out, int x, const char *text)
{
    buf_format(out, "<text x=\"%d\" y=\"%d\" textLength=\"%d\">", x + PADDING, BASE_LINE,
               width_of(text));
    html_text(out, text);
    buf_text(out, "</text>");
}

static void write_name(const struct badge *badge, struct buf *out)
{
    html_text(out, badge->label);
    buf_text(out, ": ");
    html_text(out, badge->message);
}

static void write_picture(const struct badge *badge, struct buf *out)
{
    int left = width_of(badge->label) + 2 * PADDING, right = width_of(badge->message) + 2 * PADDING;
    buf_format(out,
               "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\" role=\"img\" "
               "aria-label=\"",
               left + right, HEIGHT);
    write_name(badge, out);
    buf_text(out, "\"><title>");
    write_name(badge, out);
    buf_format(out,
               "</title><rect width=\"%d\" height=\"%d\" fill=\"#3c4043\"/>"
               "<rect x=\"%d\" width=\"%d\" height=\"%d\" fill=\"%s\"/>"
               "<g fill=\"#fff\" font-family=\"Verdana,DejaVu Sans,sans-serif\" font-size=\"11\" "
               "aria-hidden=\"true\">",
               left, HEIGHT, left, right, HEIGHT, colours[badge->colour].picture);
    write_part(out, 0, badge->label);
    write_part(out, left, badge->message);
    buf_text(out, "</g></svg>\n");
}

static void write_json(const struct badge *badge, struct buf *out)
{
    struct jsonw w = jsonw_begin(out);
    jsonw_int(&w, "schemaVersion", 1);
    jsonw_text(&w, "label", badge->label);
    jsonw_text(&w, "message", badge->message);
    jsonw_text(&w, "color", colours[badge->colour].shields);
    jsonw_end(&w);
}

/* ---------------------------------------------------------------- what it says */

static void report_state(const struct view *view, int32_t service, struct badge *badge)
{
    static const struct {
        const char *message;
        enum colour colour;
    } words[] = {[STATE_OK] = {"up", COLOUR_GOOD},
                 [STATE_WARNING] = {"up, with problems", COLOUR_FAIR},
                 [STATE_CRITICAL] = {"down", COLOUR_BAD},
                 [STATE_UNKNOWN] = {"unknown", COLOUR_UNKNOWN}};
    enum state state = view_service_state(view, service);
    text_copy(badge->label, sizeof(badge->label), service_name(core_service(view->core, service)));
    text_copy(badge->message, sizeof(badge->message), words[state & 3].message);
    badge->colour = words[state & 3].colour;
    if (stop_request_excuses(view->core, core_service(view->core, service))) {
        text_copy(badge->message, sizeof(badge->message), "stopped");
        badge->colour = COLOUR_UNKNOWN;
    }
}

/* Never better than it was: 99.999 % is no 100 %. */
static void report_uptime(double share, struct badge *badge)
{
    int hundredths = (int)(share * 10000);
    if (share < 0) {
        text_copy(badge->message, sizeof(badge->message), "unknown");
        badge->colour = COLOUR_UNKNOWN;
        return;
    }
    text_format(badge->message, sizeof(badge->message), "%d.%02d%%", hundredths / 100,
                hundredths % 100);
    badge->colour = hundredths >= 9990   ? COLOUR_GOOD
                    : hundredths >= 9900 ? COLOUR_FAIR
                                         : COLOUR_BAD;
}

/* "NAME" or "NAME/uptime/PERIOD", without the ending. False: it is neither. */
static bool fill_badge(const struct context *c, char *what, struct badge *badge)
{
    static const char *const periods[ARCHIVE_PERIODS] = {"24h", "7d", "30d"};
    static const char middle[] = "/uptime/";
    char *slash = strchr(what, '/');
    const char *period = slash;
    if (slash != NULL && !text_starts_with(slash, middle))
        return false;
    if (slash != NULL) {
        *slash = '\0';
        period = slash + strlen(middle);
    }
    int32_t service = context_service(c, what);
    if (service == NONE)
        return false;
    report_state(&c->view, service, badge);
    for (int i = 0; period != NULL && i < ARCHIVE_PERIODS; i++) {
        if (strcmp(period, periods[i]) != 0)
            continue;
        text_format(badge->label, sizeof(badge->label), "%s %s",
                    service_name(core_service(c->view.core, service)), period);
        report_uptime(archive_uptime(c->routes->feed->archive, ARCHIVE_SERVICE, service,
                                     (enum archive_period)i),
                      badge);
        return true;
    }
    return period == NULL;
}

void get_badge(struct context *c)
{
    char what[2 * NAME_SIZE];
    struct badge badge;
    bool fits = text_copy(what, sizeof(what), c->rest);
    char *ending = strrchr(what, '.');
    bool is_picture = ending != NULL && strcmp(ending, ".svg") == 0;
    if (ending != NULL)
        *ending = '\0';
    if (!fits || ending == NULL || (!is_picture && strcmp(ending + 1, "json") != 0) ||
        !fill_badge(c, what, &badge)) {
        context_error(c, 404, "not_found",
                      "there is no such badge: ask for /badge/service/NAME.svg, or for "
                      "NAME/uptime/24h.svg, 7d.svg or 30d.svg, and .json of each");
        return;
    }
    if (is_picture)
        write_picture(&badge, &c->body);
    else
        write_json(&badge, &c->body);
    context_send(c, 200, is_picture ? "image/svg+xml" : TYPE_JSON);
}
