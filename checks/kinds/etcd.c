/* etcd: what the member says of itself (a leader, its part of the log, alarms), then whether a read
 * that needs the quorum works. */
#include "checks/kinds/list.h"
#include "checks/kinds/stranger.h"
#include "checks/kinds/unmeasured.h"
#include "orchestrator/base/foreign_json.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum { JSON_SIZE_MAX = 64 << 10 };

struct etcd {
    bool asks_health, is_leader;
    char role[16];
};

static void ask(struct ephor_talk *talk, const char *request)
{
    ephor_send(talk, request, strlen(request));
}

static void begin(struct ephor_talk *talk)
{
    ask(talk, "POST /v3/maintenance/status\n{}");
}

static void ask_health(struct ephor_talk *talk, const char *role)
{
    struct etcd *etcd = talk->own;
    etcd->asks_health = true;
    snprintf(etcd->role, sizeof(etcd->role), "%s", role);
    ask(talk, "GET /health");
}

/* Its numbers are texts, and 0 is left out. */
static unsigned long long number_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text == NULL ? 0 : strtoull(text, NULL, 10);
}

static double measure(struct ephor_talk *talk, const json_t *status)
{
    double index = (double)number_of(status, "raftIndex");
    double applied = (double)number_of(status, "raftAppliedIndex");
    ephor_measure(talk, "raft_index", index, "c", "", "");
    ephor_measure(talk, "lag", index > applied ? index - applied : 0, "",
                  ephor_setting(talk, "warning"), ephor_setting(talk, "critical"));
    ephor_measure(talk, "db_size", (double)number_of(status, "dbSize"), "B", "", "");
    return index;
}

/* "memberID:13668033151171901709 alarm:NOSPACE "; etcdctl writes the member in hexadecimal. */
static void end_alarmed(struct ephor_talk *talk, const char *alarm)
{
    const char *member = strstr(alarm, "memberID:");
    unsigned long long id = member == NULL ? 0 : strtoull(member + 9, NULL, 10);
    if (strstr(alarm, "alarm:NOSPACE") != NULL)
        ephor_end(talk, EPHOR_CRITICAL, "wrong",
                  "alarm NOSPACE of member %llx: the cluster takes no writes; compact, "
                  "defragment, then etcdctl alarm disarm",
                  id);
    else if (strstr(alarm, "alarm:CORRUPT") != NULL)
        ephor_end(talk, EPHOR_CRITICAL, "wrong",
                  "alarm CORRUPT: the data of member %llx differ from the other members", id);
    else
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "it answers: %.200s", alarm);
}

/* With authentication on, the status needs a login since 3.4.42, 3.5.28 and 3.6.0; the health does
 * not. The codes are those of gRPC: unauthenticated, permission denied, and invalid argument where
 * there is no user at all. */
static bool wants_login(const json_t *status)
{
    const char *error = json_string_value(json_object_get(status, "error"));
    json_int_t code = json_integer_value(json_object_get(status, "code"));
    return error != NULL &&
           (code == 16 || code == 7 || (code == 3 && strstr(error, "user name is empty") != NULL));
}

static void judge_status(struct ephor_talk *talk, const json_t *status)
{
    const char *error = json_string_value(json_object_get(status, "error"));
    const char *alarm = json_string_value(json_array_get(json_object_get(status, "errors"), 0));
    unsigned long long leader = number_of(status, "leader");
    unsigned long long own = number_of(json_object_get(status, "header"), "member_id");
    struct etcd *etcd = talk->own;
    etcd->is_leader = leader == own;
    if (wants_login(status))
        ask_health(talk, "");
    else if (error != NULL)
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "it does not report its status: %.200s", error);
    else if (own == 0 || measure(talk, status) == 0)
        ephor_end(talk, EPHOR_CRITICAL, "protocol",
                  "this is not etcd: its status has no raftIndex");
    else if (leader == 0)
        ephor_end(talk, EPHOR_CRITICAL, "wrong",
                  "it knows no leader: the quorum is lost, or this member is disconnected");
    else if (alarm != NULL)
        end_alarmed(talk, alarm);
    else if (json_is_true(json_object_get(status, "isLearner")))
        ephor_end(talk, EPHOR_WARNING, "wrong",
                  "it is a learner: it serves no clients until promoted");
    else
        ask_health(talk, leader == own ? ", as the leader" : ", as a follower");
}

static void judge_role(struct ephor_talk *talk, const struct etcd *etcd)
{
    const char *wanted = ephor_setting(talk, "role");
    bool has_wish = wanted[0] != '\0' && strcmp(wanted, "any") != 0;
    if (has_wish && etcd->role[0] == '\0')
        ephor_end(talk, EPHOR_UNKNOWN, "refusal",
                  "it is healthy, but reports its role only after a login: remove role");
    else if (has_wish && etcd->is_leader == (strcmp(wanted, "replica") == 0))
        ephor_end(talk, EPHOR_CRITICAL, etcd->is_leader ? "wrong" : "secondary",
                  "it is healthy%s, wanted a %s", etcd->role, wanted);
    else if (etcd->role[0] != '\0' ||
             !unmeasured_end(talk, "warning", "critical",
                             "its status needs a login or the gRPC gateway; remove the range"))
        ephor_end(talk, EPHOR_OK, "", "it is healthy%s", etcd->role);
}

static void judge_health(struct ephor_talk *talk, const json_t *health)
{
    const struct etcd *etcd = talk->own;
    const char *is_well = json_string_value(json_object_get(health, "health"));
    const char *reason = json_string_value(json_object_get(health, "reason"));
    if (is_well == NULL)
        ephor_end(talk, EPHOR_CRITICAL, "protocol",
                  "this is not etcd: it does not report its health");
    else if (strcmp(is_well, "true") == 0)
        judge_role(talk, etcd);
    else if (reason != NULL && reason[0] != '\0')
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "it is not healthy: %.200s", reason);
    else
        ephor_end(talk, EPHOR_CRITICAL, "wrong",
                  "it is not healthy: a read that needs the quorum "
                  "fails, or there is an alarm");
}

static size_t take(struct ephor_talk *talk, const char *bytes, size_t size)
{
    const struct etcd *etcd = talk->own;
    char words[STRANGER_WORDS_SIZE];
    if (talk->status == 404 && !etcd->asks_health) { /* its gateway is off, or it is for metrics */
        ask_health(talk, "");
        return size;
    }
    json_t *json = size > JSON_SIZE_MAX ? NULL : foreign_json_read(bytes, size, 0, NULL);
    if (!json_is_object(json))
        ephor_end(talk, EPHOR_CRITICAL, "protocol", "this is not etcd: HTTP %d, %s", talk->status,
                  stranger_words(words, bytes, size));
    else if (etcd->asks_health)
        judge_health(talk, json);
    else
        judge_status(talk, json);
    json_decref(json);
    return size;
}

const struct ephor_kind kind_etcd = {
    .api = EPHOR_CHECK_API,
    .name = "etcd",
    .way = EPHOR_HTTP,
    .port = 2379,
    .own_size = sizeof(struct etcd),
    .begin = begin,
    .take = take,
};

const struct kind_settings settings_etcd = {.takes = "role|warning|critical|tls|tls_cert|tls_key"};
