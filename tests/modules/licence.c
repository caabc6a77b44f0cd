/* A kind of check whose server serves whenever it answers. */
#include "checks/ephor_check.h"

static void begin(struct ephor_talk *talk)
{
    ephor_serves(talk);
    ephor_item(talk, "licence", EPHOR_CRITICAL);
    ephor_send(talk, "?\n", 2);
}

static size_t take(struct ephor_talk *talk, const char *bytes, size_t size)
{
    if (bytes[size - 1] == '\n')
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "the licence ends tomorrow");
    return size;
}

const struct ephor_kind *ephor_kind(void);

const struct ephor_kind *ephor_kind(void)
{
    static const struct ephor_kind kind = {
        .api = EPHOR_CHECK_API, .name = "licence", .begin = begin, .take = take};
    return &kind;
}
