/* TCP, and TLS over it: is there somebody who accepts a connection, and says what is expected? */
#include "checks/kinds/list.h"

#include <string.h>

static void begin(struct ephor_talk *talk)
{
    const char *send = ephor_setting(talk, "send");
    ephor_send(talk, send, strlen(send));
    if (ephor_setting(talk, "expect")[0] == '\0')
        ephor_end(talk, EPHOR_OK, "", "connected to port %s", ephor_setting(talk, "port"));
}

static size_t take(struct ephor_talk *talk, const char *bytes, size_t size)
{
    const char *expect = ephor_setting(talk, "expect");
    size_t wanted = strlen(expect);
    const char *at = memmem(bytes, size, expect, wanted);
    if (at != NULL)
        ephor_end(talk, EPHOR_OK, "", "port %s answered '%.200s'", ephor_setting(talk, "port"),
                  expect);
    return at != NULL ? size : 0;
}

static void closed(struct ephor_talk *talk, const char *bytes, size_t size)
{
    ephor_end(talk, EPHOR_CRITICAL, "wrong",
              "'%.200s' was not received; the server sent '%.*s' and closed the connection",
              ephor_setting(talk, "expect"), size > 200 ? 200 : (int)size, bytes);
}

const struct ephor_kind kind_tcp = {
    .api = EPHOR_CHECK_API,
    .name = "tcp",
    .way = EPHOR_STREAM,
    .begin = begin,
    .take = take,
    .closed = closed,
};

const struct ephor_kind kind_port = {
    .api = EPHOR_CHECK_API,
    .name = "tcp",
    .way = EPHOR_STREAM,
    .begin = begin,
};

const struct ephor_kind kind_tls = {
    .api = EPHOR_CHECK_API,
    .name = "tls",
    .way = EPHOR_TLS,
    .begin = begin,
    .take = take,
    .closed = closed,
};

const struct kind_settings settings_tcp = {.takes = "send|expect|tls|tls_cert|tls_key"};

const struct kind_settings settings_tls = {.takes = "send|expect|tls_cert|tls_key"};
