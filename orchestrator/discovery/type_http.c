/* A URL that answers with target groups. */
#include "orchestrator/discovery/types.h"
#include "orchestrator/sys/http/http_client.h"

static int parse_answer(struct reading *reading, const struct http_answer *answer, void *data,
                        struct errbuf *e)
{
    (void)data;
    return target_groups_parse(&reading->targets, answer->body, answer->body_size, e);
}

int source_read_http(struct reading *reading, struct errbuf *e)
{
    return reading_get(reading, source_param(reading->source, "url", ""), parse_answer, NULL, e);
}
