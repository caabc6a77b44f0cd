/* The public page for programs: an Atom feed (RFC 4287) and JSON. */
#include "orchestrator/status/public/public_status.h"

#include "orchestrator/base/jsonw.h"
#include "orchestrator/base/text.h"
#include "orchestrator/status/pages/html.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

enum { ENTRIES_MAX = 50 };

/* ---------------------------------------------------------------- Atom */

/* Each update is an entry, for feed readers do not show a changed entry again. */
struct entry {
    const struct public_announcement *announcement;
    const Ephor__AnnouncementUpdate *update;
};

static int newest_first(const void *left, const void *right)
{
    const struct entry *a = left, *b = right;
    if (a->update->wall_ms != b->update->wall_ms)
        return a->update->wall_ms > b->update->wall_ms ? -1 : 1;
    if (a->announcement != b->announcement)
        return a->announcement < b->announcement ? -1 : 1;
    return a->update->number > b->update->number ? -1 : 1;
}

/* A UUID of version 8 (RFC 9562): the same on every controller and in every export. */
static void write_id(struct buf *out, const char *key)
{
    XXH128_hash_t hash = XXH3_128bits(key, strlen(key));
    unsigned long long high = hash.high64, low = hash.low64;
    buf_format(out, "<id>urn:uuid:%08llx-%04llx-8%03llx-%04llx-%012llx</id>", high >> 32,
               high >> 16 & 0xffff, high & 0xfff, (low >> 48 & 0x3fff) | 0x8000,
               low & 0xffffffffffff);
}

/* The URL of the page ends in a slash, so that the names of its files can follow. */
static void write_href(const struct public_status *status, const char *file, struct buf *out)
{
    size_t size = strlen(status->url);
    html_format(out, " href=\"%s%s%s\"/>", size == 0 ? "." : status->url,
                size > 0 && status->url[size - 1] == '/' ? "" : "/", file);
}

static void write_entry(const struct public_status *status, const struct entry *entry,
                        struct buf *out)
{
    const struct public_announcement *a = entry->announcement;
    const char *separator = "";
    char text[96], from[LOCALE_TIME_SIZE], until[LOCALE_TIME_SIZE];
    buf_text(out, "<entry>");
    text_format(text, sizeof(text), "%llu %u %lld", (unsigned long long)a->number,
                entry->update->number, (long long)entry->update->wall_ms);
    write_id(out, text);
    html_format(out, "<title>%s: %s</title><updated>%s</updated><link",
                public_phase_title(a, entry->update->phase), a->title,
                text_from_wall(text, sizeof(text), entry->update->wall_ms));
    text_format(text, sizeof(text), "#announcement-%llu", (unsigned long long)a->number);
    write_href(status, text, out);
    html_format(out, "<content type=\"text\">%s", entry->update->text);
    if (a->is_maintenance)
        html_format(out, "\n\n%s \xe2\x80\x93 %s UTC",
                    locale_format(from, _("%Y-%m-%d %H:%M"), a->from_ms),
                    locale_format(until, _("%Y-%m-%d %H:%M"), a->until_ms));
    for (uint32_t i = 0; i < status->service_count; i++) {
        if (!a->affects[i])
            continue;
        if (separator[0] == '\0')
            html_format(out, "\n\n%s ", _("Affected:"));
        html_format(out, "%s%s", separator, status->services[i].name);
        separator = ", ";
    }
    buf_text(out, "</content></entry>\n");
}

/* U+FFFE and U+FFFF are valid UTF-8, but make a document invalid XML. */
static void replace_noncharacters(struct buf *out)
{
    for (size_t i = 0; i + 2 < out->size; i++)
        if (memcmp(out->data + i, "\xef\xbf", 2) == 0 && (unsigned char)out->data[i + 2] >= 0xbe)
            out->data[i + 2] = '\xbd';
}

void public_write_atom(const struct public_status *status, struct buf *out)
{
    struct entry entries[ANNOUNCEMENTS_MAX * ANNOUNCEMENT_UPDATES_MAX] = {{0}};
    size_t count = 0;
    char iso[40];
    for (const struct public_announcement *a = status->announcements;
         a < status->announcements + status->announcement_count; a++)
        for (size_t i = 0; i < a->update_count; i++)
            entries[count++] = (struct entry){a, a->updates[i]};
    qsort(entries, count, sizeof(entries[0]), newest_first);
    html_format(out,
                "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n"
                "<feed xmlns=\"http://www.w3.org/2005/Atom\" xml:lang=\"%s\">",
                status->language);
    write_id(out, status->url[0] != '\0' ? status->url : status->title);
    html_format(
        out, "<title>%s</title><author><name>%s</name></author><updated>%s</updated>\n<link",
        status->title, status->title,
        text_from_wall(iso, sizeof(iso), count > 0 ? entries[0].update->wall_ms : status->now_ms));
    write_href(status, "", out);
    buf_text(out, "<link rel=\"self\"");
    write_href(status, "feed.atom", out);
    buf_text(out, "\n");
    for (size_t i = 0; i < count && i < ENTRIES_MAX; i++)
        write_entry(status, &entries[i], out);
    buf_text(out, "</feed>\n");
    replace_noncharacters(out);
}

/* ---------------------------------------------------------------- JSON */

static void json_time(struct jsonw *w, const char *key, int64_t wall_ms)
{
    char iso[40];
    jsonw_text(w, key, wall_ms <= 0 ? NULL : text_from_wall(iso, sizeof(iso), wall_ms));
}

static void json_uptime(struct jsonw *w, const char *key, double uptime)
{
    if (uptime < 0)
        jsonw_null(w, key);
    else
        jsonw_double(w, key, uptime);
}

static void json_service(struct jsonw *w, const struct public_service *service)
{
    jsonw_object(w, NULL);
    jsonw_text(w, "name", service->name);
    jsonw_text(w, "group", service->group[0] == '\0' ? NULL : service->group);
    jsonw_text(w, "state", public_state_name(service->state));
    json_uptime(w, "uptime", service->total.uptime);
    jsonw_array(w, "days");
    for (uint32_t day = 0; day < PUBLIC_DAYS; day++)
        json_uptime(w, NULL, service->days[day].uptime);
    jsonw_array_end(w);
    jsonw_object_end(w);
}

static void json_announcement(struct jsonw *w, const struct public_status *status,
                              const struct public_announcement *a)
{
    jsonw_object(w, NULL);
    jsonw_int(w, "number", (int64_t)a->number);
    jsonw_text(w, "kind", a->is_maintenance ? "maintenance" : "incident");
    jsonw_text(w, "title", a->title);
    jsonw_bool(w, "ended", a->has_ended);
    json_time(w, "from", a->from_ms);
    json_time(w, "until", a->until_ms);
    jsonw_array(w, "services");
    for (uint32_t i = 0; i < status->service_count; i++)
        if (a->affects[i])
            jsonw_text(w, NULL, status->services[i].name);
    jsonw_array_end(w);
    jsonw_array(w, "updates");
    for (size_t i = 0; i < a->update_count; i++) {
        jsonw_object(w, NULL);
        json_time(w, "at", a->updates[i]->wall_ms);
        jsonw_text(w, "state", announcement_phase_name(a->updates[i]->phase));
        jsonw_text(w, "text", a->updates[i]->text);
        jsonw_object_end(w);
    }
    jsonw_array_end(w);
    jsonw_object_end(w);
}

void public_write_json(const struct public_status *status, struct buf *out)
{
    struct jsonw w = jsonw_begin(out);
    jsonw_text(&w, "title", status->title);
    json_time(&w, "at", status->now_ms);
    jsonw_text(&w, "state", public_state_name(status->state));
    json_time(&w, "first_day", status->first_day_ms);
    jsonw_array(&w, "services");
    for (uint32_t i = 0; i < status->service_count; i++)
        json_service(&w, &status->services[i]);
    jsonw_array_end(&w);
    jsonw_array(&w, "announcements");
    for (uint32_t i = 0; i < status->announcement_count; i++)
        json_announcement(&w, status, &status->announcements[i]);
    jsonw_array_end(&w);
    jsonw_end(&w);
}
