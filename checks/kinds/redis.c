/* Redis and what speaks like it (RESP): PING, after AUTH if there is a password; and with `role`
 * also INFO replication: is it what it should be, and how far behind? */
#include "checks/kinds/list.h"
#include "checks/kinds/stranger.h"

#include <stdlib.h>
#include <string.h>

enum step { AUTH, PING, INFO };

struct redis {
    enum step step;
};

static void ask(struct ephor_talk *talk, enum step step, const char *command)
{
    struct redis *redis = talk->own;
    redis->step = step;
    ephor_send(talk, command, strlen(command));
}

static void send_word(struct ephor_talk *talk, const char *word)
{
    char head[32];
    int size = snprintf(head, sizeof(head), "$%zu\r\n", strlen(word));
    ephor_send(talk, head, (size_t)size);
    ephor_send(talk, word, strlen(word));
    ephor_send(talk, "\r\n", 2);
}

static void begin(struct ephor_talk *talk)
{
    const char *user = ephor_setting(talk, "user");
    const char *password = ephor_setting(talk, "password");
    if (password[0] == '\0') {
        ask(talk, PING, "PING\r\n");
        return;
    }
    ask(talk, AUTH, user[0] == '\0' ? "*2\r\n" : "*3\r\n");
    send_word(talk, "AUTH");
    if (user[0] != '\0')
        send_word(talk, user);
    send_word(talk, password);
}

/* "key:value\r\n" of INFO; NULL: not there. */
static const char *find(const char *info, const char *key)
{
    size_t size = strlen(key);
    for (const char *line = info; line != NULL && *line != '\0'; line = strchr(line, '\n')) {
        line += *line == '\n';
        if (strncmp(line, key, size) == 0 && line[size] == ':')
            return line + size + 1;
    }
    return NULL;
}

/* The section on keys has "expires=N" for each database. */
static bool can_evict(const char *info, const char *policy)
{
    if (strncmp(policy, "volatile-", strlen("volatile-")) != 0)
        return strncmp(policy, "noeviction", strlen("noeviction")) != 0;
    for (const char *at = info; (at = strstr(at, ",expires=")) != NULL; at++)
        if (at[strlen(",expires=")] != '0')
            return true;
    return false;
}

/* Returns why a master rejects writes, or NULL. Another server would have the same limits, so this
 * is no reason for a failover. */
static const char *find_obstacle(const char *info)
{
    const char *good = find(info, "min_slaves_good_slaves");
    const char *policy = find(info, "maxmemory_policy"), *limit = find(info, "maxmemory");
    const char *used = find(info, "used_memory"), *apart = find(info, "mem_not_counted_for_evict");
    if (good != NULL && good[0] == '0')
        return "it has fewer replicas than min-replicas-to-write";
    if (policy == NULL || limit == NULL || used == NULL || can_evict(info, policy))
        return NULL;
    double counted = strtod(used, NULL) - (apart == NULL ? 0 : strtod(apart, NULL));
    return limit[0] != '0' && counted > strtod(limit, NULL) ? "it has reached maxmemory" : NULL;
}

static void judge_info(struct ephor_talk *talk, const char *info)
{
    const char *wanted = ephor_setting(talk, "role");
    const char *role = find(info, "role");
    const char *link = find(info, "master_link_status");
    const char *quiet = find(info, "master_last_io_seconds_ago");
    int size = role == NULL ? 0 : (int)strcspn(role, "\r\n");
    bool is_replica = role != NULL && strncmp(role, "slave", 5) == 0;
    bool is_following = is_replica && link != NULL && strncmp(link, "up", 2) == 0;
    if (quiet != NULL)
        ephor_measure(talk, "lag", strtod(quiet, NULL), "s", ephor_setting(talk, "warning"),
                      ephor_setting(talk, "critical"));
    if (size == 0)
        ephor_end(talk, EPHOR_UNKNOWN, "protocol", "INFO does not contain a role");
    else if (strcmp(wanted, "any") != 0 && is_replica != (strcmp(wanted, "replica") == 0))
        ephor_end(talk, EPHOR_CRITICAL, is_following ? "secondary" : "wrong",
                  "it is a %s%s, wanted a %s", is_replica ? "replica" : "master",
                  is_replica && !is_following ? " without a connection to its master" : "", wanted);
    else if (link != NULL && strncmp(link, "up", 2) != 0)
        ephor_end(talk, EPHOR_CRITICAL, "wrong",
                  "it is a replica without a connection to its master");
    else if (!is_replica && find_obstacle(info) != NULL)
        ephor_end(talk, EPHOR_WARNING, "threshold", "it is a master, but accepts no writes: %s",
                  find_obstacle(info));
    else
        ephor_end(talk, EPHOR_OK, "", "it answers and is a %s", is_replica ? "replica" : "master");
}

/* Whole, for others begin with a plus sign, too: POP3 greets with "+OK". */
static bool is_expected(enum step step, const char *line, size_t size)
{
    const char *wanted = step == AUTH ? "+OK" : "+PONG";
    if (step == INFO)
        return line[0] == '+';
    return size == strlen(wanted) && memcmp(line, wanted, size) == 0;
}

/* Errors that concern every client. Others, such as NOAUTH, concern this login. */
static void judge_error(struct ephor_talk *talk, const char *line, int size)
{
    static const struct {
        const char *begins, *text;
    } failures[] = {
        {"-LOADING", "it is still loading its data"},
        {"-MASTERDOWN", "it has no connection to its master"},
        {"-MISCONF", "it accepts no writes, because it cannot save to disk: see its log"},
        {"-BUSY ", "a script or function blocks it: SCRIPT KILL or FUNCTION KILL ends it"},
        {"-ERR max number of clients", "it is full: it accepts no more than maxclients"},
    };
    for (size_t i = 0; i < sizeof(failures) / sizeof(failures[0]); i++)
        if (strncmp(line, failures[i].begins, strlen(failures[i].begins)) == 0) {
            ephor_end(talk, EPHOR_CRITICAL, "wrong", "%s", failures[i].text);
            return;
        }
    ephor_end(talk, EPHOR_UNKNOWN, "refusal", "it refuses INFO: %.*s", size - 1, line + 1);
}

static void judge_line(struct ephor_talk *talk, const char *line, int size)
{
    struct redis *redis = talk->own;
    if (line[0] == '-')
        judge_error(talk, line, size);
    else if (!is_expected(redis->step, line, (size_t)size))
        stranger_end(talk, "Redis", line, (size_t)size);
    else if (redis->step == INFO)
        ephor_end(talk, EPHOR_CRITICAL, "protocol", "it does not answer INFO");
    else if (redis->step == AUTH)
        ask(talk, PING, "PING\r\n");
    else if (ephor_setting(talk, "role")[0] != '\0')
        ask(talk, INFO, "INFO\r\n");
    else
        ephor_end(talk, EPHOR_OK, "", "it answers");
}

static size_t take(struct ephor_talk *talk, const char *bytes, size_t size)
{
    const struct redis *redis = talk->own;
    const char *end = memmem(bytes, size, "\r\n", 2);
    if (end == NULL)
        return 0;
    size_t line = (size_t)(end - bytes);
    if (redis->step != INFO || bytes[0] != '$') {
        judge_line(talk, bytes, (int)line);
        return line + 2;
    }
    size_t length = strtoul(bytes + 1, NULL, 10); /* of a bulk string */
    if (length > size || size - length < line + 4)
        return 0;
    judge_info(talk, bytes + line + 2);
    return size;
}

const struct ephor_kind kind_redis = {
    .api = EPHOR_CHECK_API,
    .name = "redis",
    .way = EPHOR_STREAM,
    .port = 6379,
    .own_size = sizeof(struct redis),
    .begin = begin,
    .take = take,
};

const struct kind_settings settings_redis = {
    .takes = "role|user|secret_file|warning|critical|tls|tls_cert|tls_key"};
