/* The public page. Its links are relative, so that it works below any path and as a file. */
#include "orchestrator/status/public/public_status.h"

#include "orchestrator/base/availability.h"
#include "orchestrator/base/text.h"
#include "orchestrator/status/pages/html.h"

#include <string.h>

enum { BAR = 8, BAR_HEIGHT = 32, PAST_DAYS = 30 };

static const struct {
    const char *sign, *word, *headline;
} states[] = {
    [PUBLIC_OPERATIONAL] = {"\xe2\x97\x8f", N_("Operational"), N_("All services are operational")},
    [PUBLIC_MAINTENANCE] = {"\xe2\x97\x86", N_("Maintenance"), N_("Maintenance is in progress")},
    [PUBLIC_UNKNOWN] = {"?", N_("Unknown"), N_("The current status is not known")},
    [PUBLIC_DISRUPTED] = {"\xe2\x96\xb2", N_("Disrupted"), N_("Some services are disrupted")},
    [PUBLIC_OUTAGE] = {"\xe2\x96\xa0", N_("Outage"), N_("Some services are down")},
};

/* In UTC; the script converts it to the reader's zone. */
static void write_time(struct buf *out, int64_t wall_ms)
{
    char iso[40], text[LOCALE_TIME_SIZE];
    html_format(out, "<time datetime=\"%s\">%s UTC</time>",
                text_from_wall(iso, sizeof(iso), wall_ms),
                locale_format(text, _("%Y-%m-%d %H:%M"), wall_ms));
}

/* ---------------------------------------------------------------- announcements */

static void write_affected(const struct public_status *status, const struct public_announcement *a,
                           struct buf *out)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < status->service_count; i++) {
        if (!a->affects[i])
            continue;
        if (count++ == 0)
            html_format(out, "<p class=\"dim\">%s ", _("Affected:"));
        html_format(out, "%s%s", count == 1 ? "" : ", ", status->services[i].name);
    }
    buf_text(out, count == 0 ? "" : "</p>\n");
}

static void write_announcement(const struct public_status *status,
                               const struct public_announcement *a, struct buf *out)
{
    html_format(out, "<article id=\"announcement-%llu\" class=\"card %s\"><h3>%s</h3>\n",
                (unsigned long long)a->number,
                a->has_ended        ? "ended"
                : a->is_maintenance ? "maintenance"
                                    : "disrupted",
                a->title);
    if (a->is_maintenance) {
        buf_text(out, "<p class=\"period\">");
        write_time(out, a->from_ms);
        buf_text(out, " \xe2\x80\x93 ");
        write_time(out, a->until_ms);
        buf_text(out, "</p>\n");
    }
    write_affected(status, a, out);
    buf_text(out, "<ol>\n");
    for (size_t i = a->update_count; i-- > 0;) {
        html_format(out, "<li><strong>%s</strong> ", public_phase_title(a, a->updates[i]->phase));
        write_time(out, a->updates[i]->wall_ms);
        buf_text(out, "<p>");
        html_linked_text(out, a->updates[i]->text);
        buf_text(out, "</p></li>\n");
    }
    buf_text(out, "</ol></article>\n");
}

enum section { INCIDENTS, IN_PROGRESS, UPCOMING, PAST, TOO_OLD };

static enum section section_of(const struct public_announcement *a, int64_t now_ms)
{
    int64_t last_ms = a->updates[a->update_count - 1]->wall_ms;
    if (!a->has_ended)
        return !a->is_maintenance ? INCIDENTS : a->from_ms <= now_ms ? IN_PROGRESS : UPCOMING;
    last_ms = a->until_ms > last_ms ? a->until_ms : last_ms;
    return now_ms - last_ms < (int64_t)PAST_DAYS * PUBLIC_DAY_MS ? PAST : TOO_OLD;
}

static void write_section(const struct public_status *status, enum section section,
                          const char *title, struct buf *out)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < status->announcement_count; i++) {
        if (section_of(&status->announcements[i], status->now_ms) != section)
            continue;
        if (count++ == 0)
            html_format(out, "<section><h2>%s</h2>\n", title);
        write_announcement(status, &status->announcements[i], out);
    }
    buf_text(out, count == 0 ? "" : "</section>\n");
}

/* ---------------------------------------------------------------- services */

static const char *day_text(const struct public_status *status, uint32_t day,
                            char text[LOCALE_TIME_SIZE])
{
    return locale_format(text, _("%Y-%m-%d"), status->first_day_ms + (int64_t)day * PUBLIC_DAY_MS);
}

static void describe_day(const struct public_status *status, const struct public_service *service,
                         uint32_t day, struct buf *out)
{
    const struct public_period *d = &service->days[day];
    char date[LOCALE_TIME_SIZE], span[AVAILABILITY_TEXT_SIZE], percent[AVAILABILITY_TEXT_SIZE];
    html_format(out,
                d->planned_ms == d->down_ms ? _("%s: in maintenance for %s, uptime %s")
                                            : _("%s: down for %s, uptime %s"),
                day_text(status, day, date), availability_span(span, d->down_ms),
                availability_percent(percent, d->uptime));
}

/* Days without downtime, or without data, are one path. */
static void write_plain_days(const struct public_service *service, bool is_known, struct buf *out)
{
    html_format(out, "<path class=\"%s\" d=\"M0 0", is_known ? "operational" : "none");
    for (uint32_t day = 0; day < PUBLIC_DAYS; day++)
        if (service->days[day].down_ms == 0 && (service->days[day].uptime >= 0) == is_known)
            buf_format(out, "M%u 0v%d", day * BAR + BAR / 2, BAR_HEIGHT);
    buf_text(out, "\"/>");
}

/* A day with downtime has a shorter bar, so that colour is not the only sign. */
static uint32_t write_bars(const struct public_status *status, const struct public_service *service,
                           struct buf *out)
{
    uint32_t bad = 0;
    html_format(out,
                "<svg viewBox=\"0 0 %d %d\" preserveAspectRatio=\"none\" aria-hidden=\"true\">",
                PUBLIC_DAYS * BAR, BAR_HEIGHT);
    write_plain_days(service, false, out);
    write_plain_days(service, true, out);
    for (uint32_t day = 0; day < PUBLIC_DAYS; day++) {
        const struct public_period *d = &service->days[day];
        bool is_major = d->uptime < 0.99;
        if (d->down_ms == 0)
            continue;
        bad++;
        html_format(out, "<path class=\"%s\" d=\"M%u %dV%d\"><title>",
                    d->planned_ms == d->down_ms ? "maintenance"
                    : is_major                  ? "outage"
                                                : "disrupted",
                    day * BAR + BAR / 2, is_major ? BAR_HEIGHT / 2 : BAR_HEIGHT / 4, BAR_HEIGHT);
        describe_day(status, service, day, out);
        buf_text(out, "</title></path>");
    }
    buf_text(out, "</svg>\n");
    return bad;
}

static void write_service(const struct public_status *status, const struct public_service *service,
                          struct buf *out)
{
    char percent[AVAILABILITY_TEXT_SIZE];
    html_format(out,
                "<li><div class=\"row\"><h3>%s</h3> <span class=\"state %s\">"
                "<i aria-hidden=\"true\">%s</i> %s</span></div>\n",
                service->name, public_state_name(service->state), states[service->state].sign,
                _(states[service->state].word));
    uint32_t bad = write_bars(status, service, out);
    buf_text(out, "<p class=\"row dim\"><span>");
    html_format(out, _("%d days ago"), PUBLIC_DAYS);
    buf_text(out, "</span> <span>");
    if (service->total.uptime < 0)
        html_text(out, _("No data yet"));
    else
        html_format(out, _("%s uptime"), availability_percent(percent, service->total.uptime));
    html_format(out, "</span> <span>%s</span></p>\n", _("Today"));
    if (bad > 0) {
        buf_text(out, "<details><summary>");
        html_format(out, P_("%u day with downtime", "%u days with downtime", bad), bad);
        buf_text(out, "</summary><ul>\n");
    }
    for (uint32_t day = PUBLIC_DAYS; day-- > 0;) {
        if (service->days[day].down_ms == 0)
            continue;
        buf_text(out, "<li>");
        describe_day(status, service, day, out);
        buf_text(out, "</li>\n");
    }
    buf_text(out, bad > 0 ? "</ul></details></li>\n" : "</li>\n");
}

/* Writes the group of this service, if it is the first one in it. */
static void write_group(const struct public_status *status, uint32_t first, struct buf *out)
{
    const char *group = status->services[first].group;
    for (uint32_t i = 0; i < first; i++)
        if (strcmp(status->services[i].group, group) == 0)
            return;
    html_format(out, "<section><h2>%s</h2><ul class=\"card services\">\n",
                group[0] != '\0' ? group : _("Services"));
    for (uint32_t i = first; i < status->service_count; i++)
        if (strcmp(status->services[i].group, group) == 0)
            write_service(status, &status->services[i], out);
    buf_text(out, "</ul></section>\n");
}

/* ---------------------------------------------------------------- the page */

static void write_head(const struct public_status *status, struct buf *out)
{
    html_format(
        out,
        "<!doctype html>\n<html lang=\"%s\"><head><meta charset=\"utf-8\">"
        "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
        "<title>%s</title><link rel=\"icon\" href=\"data:,\">\n"
        "<link rel=\"stylesheet\" href=\"style.css\"><script src=\"app.js\" defer></script>\n"
        "<link rel=\"alternate\" type=\"application/atom+xml\" href=\"feed.atom\">\n"
        "<noscript><meta http-equiv=\"refresh\" content=\"60\"></noscript></head>\n"
        "<body><header class=\"row\"><h1>",
        status->language, status->title);
    if (status->logo[0] != '\0') {
        buf_text(out, "<img alt=\"\" src=\"");
        html_text(out, status->logo);
        buf_text(out, "\">");
    }
    html_format(out, "%s</h1> <a href=\"feed.atom\">%s</a></header>\n", status->title,
                _("Subscribe to the feed"));
}

static void write_summary(const struct public_status *status, struct buf *out)
{
    html_format(out,
                "<p id=\"stale\" class=\"card disrupted\" hidden>%s</p>\n"
                "<div class=\"summary %s\"><p><i aria-hidden=\"true\">%s</i> %s</p>\n"
                "<p id=\"updated\">%s ",
                _("This page has not been updated recently and may be out of date."),
                public_state_name(status->state), states[status->state].sign,
                _(states[status->state].headline), _("Last updated:"));
    write_time(out, status->now_ms);
    buf_text(out, "</p></div>\n");
}

void public_write_html(const struct public_status *status, struct buf *out)
{
    write_head(status, out);
    buf_text(out, "<main>\n");
    write_summary(status, out);
    write_section(status, INCIDENTS, _("Current incidents"), out);
    write_section(status, IN_PROGRESS, _("Maintenance in progress"), out);
    write_section(status, UPCOMING, _("Scheduled maintenance"), out);
    for (uint32_t i = 0; i < status->service_count; i++)
        write_group(status, i, out);
    write_section(status, PAST, _("Past incidents and maintenance"), out);
    html_format(out,
                "</main>\n<footer class=\"row dim\"><span>%s</span> "
                "<a href=\"status.json\">JSON</a></footer></body></html>\n",
                _("Each bar is one day in UTC. Grey days have no data."));
}
