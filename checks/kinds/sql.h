/* What the checks of databases have in common: what an error of the server means. */
#ifndef CHECKS_KINDS_SQL_H
#define CHECKS_KINDS_SQL_H

#include "checks/ephor_check.h"

#include <string.h>

/* PgBouncer has one state, 08P01, for nearly all errors of its own (version 1.25), and
 * versions before 1.19 also for what PostgreSQL answers to a login. These concern who logs in;
 * others, such as max_client_conn or a server that is down, everybody. */
static inline bool sql_is_pooler_login(const char *text, const char *user)
{
    static const char *const words[] = {
        "authentication failed",
        "no such user",
        "no such database",
        "login rejected",
        "SSL required",
        "unsupported startup parameter",
        "authentication method",
        "password too long",
        "max_user_client_connections",
        "does not exist",
        "not permitted to log in",
        "for role \"",
    };
    char name[256 + 2];
    snprintf(name, sizeof(name), "\"%s\"", user);
    if (strstr(text, "server login") != NULL) /* PostgreSQL refuses PgBouncer: as this user? */
        return user[0] != '\0' && strstr(text, name) != NULL;
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
        if (strstr(text, words[i]) != NULL)
            return true;
    return false;
}

/* Does it concern this user alone? Class 28 is the login, 3D the database. */
static inline bool sql_is_login(const char *state, const char *text, const char *user)
{
    return strncmp(state, "28", 2) == 0 || strncmp(state, "3D", 2) == 0 ||
           (strcmp(state, "53300") == 0 && strstr(text, "for role \"") != NULL) ||
           (strcmp(state, "08P01") == 0 && sql_is_pooler_login(text, user));
}

/* state: the five characters of the SQL standard; its first two are the class. A server that sends
 * somebody away who has no user does all that can be asked of it. */
static inline void sql_judge_error(struct ephor_talk *talk, const char *state, const char *text)
{
    bool is_login = sql_is_login(state, text, ephor_setting(talk, "user"));
    bool is_ours = is_login || strncmp(state, "42", 2) == 0 || strncmp(state, "22", 2) == 0;
    if (is_login && ephor_setting(talk, "user")[0] == '\0')
        ephor_end(talk, EPHOR_OK, "", "it answers");
    else if (is_ours)
        ephor_end(talk, EPHOR_UNKNOWN, "refusal", "it refuses %s: %s",
                  is_login ? "the login" : "the question", text);
    else
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "it does not serve: %s", text);
}

/* Errors of MySQL and MariaDB that concern one account, whose states say something else. */
static inline bool sql_is_mysql_login(unsigned code)
{
    static const unsigned codes[] = {
        1045, /* access denied */
        1203, /* max_user_connections */
        1226, /* its other limits */
        1251, /* the client lacks the plugin to log in */
        1275, /* its password is in the old format */
        1524, /* its plugin is not loaded, as that of old accounts since MySQL 8.4 */
        1820, /* the password has expired: so say questions, */
        1862, /* and the login */
        3118, /* locked: MySQL, */
        4151, /* and MariaDB */
        3159, /* not without TLS */
        3955, /* locked for a while after wrong passwords */
    };
    for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]); i++)
        if (codes[i] == code)
            return true;
    return false;
}

static inline void sql_judge_mysql(struct ephor_talk *talk, unsigned code, const char *state,
                                   const char *text)
{
    enum { BLOCKED = 1129, NOT_FROM_HERE = 1130 };
    if (code == BLOCKED)
        ephor_end(talk, EPHOR_UNKNOWN, "refusal",
                  "it has blocked us after too many broken connections: mysqladmin flush-hosts");
    else if (code == NOT_FROM_HERE)
        ephor_end(talk, EPHOR_UNKNOWN, "refusal",
                  "it does not accept connections from this controller: %s", text);
    else
        sql_judge_error(talk, sql_is_mysql_login(code) ? "28000" : state, text);
}

#endif
