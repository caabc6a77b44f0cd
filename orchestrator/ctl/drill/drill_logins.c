/* The moves of a drill use the open sessions. A failover after a reboot needs new logins, so every
 * controller tests those first. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/drill/drill.h"
#include "orchestrator/sys/now.h"

#include <time.h>

enum { LOOK_MS = 100, PATIENCE_MS = 45000 };

static const json_t *logins_of(const json_t *status, const char *node)
{
    return json_object_get(json_find(json_object_get(status, "nodes"), "name", node), "logins");
}

/* Returns a controller that has not answered a recheck after this entry, or NULL. Earlier versions
 * and local nodes have no such tests, and lack the field. */
static const char *find_awaited(const json_t *status, const char *node, int64_t after)
{
    FOR_EACH_JSON (login, logins_of(status, node)) {
        const json_t *index = json_object_get(login, "recheck_index");
        if (index != NULL && json_integer_value(index) <= after &&
            json_text(login, "error")[0] == '\0')
            return json_text(login, "controller");
    }
    return NULL;
}

static int request(const struct drill *d, const json_t *status, const char *node)
{
    char member[ID_SIZE];
    json_t *answer = NULL;
    if (find_awaited(status, node, INT64_MAX) == NULL)
        return CTL_OK;
    text_format(member, sizeof(member), "%s/%s", d->service, node);
    int code = ctl_send(&d->plain, route_path(HANDLER_RECHECK),
                        json_pack("{s:s}", "object", member), &answer);
    json_decref(answer);
    return code;
}

/* Returns how many obstacles it has printed. */
static uint32_t judge(const struct drill *d, const json_t *status, const char *node, int64_t after)
{
    const char *awaited = find_awaited(status, node, after);
    uint32_t count = awaited != NULL;
    if (awaited != NULL)
        out_error("no drill of %s now: %s has not finished a new SSH login to %s; try again",
                  d->service, awaited, node);
    FOR_EACH_JSON (login, logins_of(status, node)) {
        const char *error = json_text(login, "error");
        error = error[0] != '\0' ? error : json_text(login, "test_error");
        if (error[0] == '\0')
            continue;
        out_error("no drill of %s now: a new SSH login from %s to %s fails: %s", d->service,
                  json_text(login, "controller"), node, error);
        count++;
    }
    return count;
}

int drill_test_logins(const struct drill *d, int64_t after)
{
    const struct timespec moment = {0, LOOK_MS * 1000000L};
    int64_t end_ms = now_mono_ms() + PATIENCE_MS;
    json_t *status;
    int code = ctl_get_about(&d->plain, d->service, &status);
    if (code == CTL_OK)
        code = request(d, status, d->home);
    if (code == CTL_OK)
        code = request(d, status, d->to);
    while (code == CTL_OK && now_mono_ms() < end_ms &&
           (find_awaited(status, d->home, after) != NULL ||
            find_awaited(status, d->to, after) != NULL)) {
        json_decref(status);
        nanosleep(&moment, NULL);
        code = ctl_get_about(&d->plain, d->service, &status);
    }
    if (code == CTL_OK && judge(d, status, d->home, after) + judge(d, status, d->to, after) > 0) {
        out_error("correct this before a node or controller restarts; after two denied logins the "
                  "next test waits 11 minutes, to avoid a ban");
        code = CTL_REFUSED;
    }
    json_decref(status);
    return code;
}
