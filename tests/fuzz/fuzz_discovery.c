/* The answers of all types of sources. Whatever a parser accepts must give valid nodes. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/selector.h"
#include "orchestrator/base/text.h"
#include "orchestrator/discovery/types.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum parser { GROUPS, CONSUL, SLICES, NODES, RECORDS, ADDRESSES, PARSERS };

static int parse(enum parser parser, struct targets *targets, const char *text, size_t size)
{
    const struct target_labels labels = {.count = 0};
    struct errbuf e = {.text = ""};
    struct buf next;
    if (parser == GROUPS || parser == CONSUL)
        return (parser == GROUPS ? target_groups_parse : consul_parse)(targets, text, size, &e);
    if (parser == RECORDS || parser == ADDRESSES)
        return dns_records_parse(
            targets, parser == RECORDS ? NULL : targets_add(targets, "a", "a", 1, &labels),
            (const uint8_t *)text, size, &e);
    buf_init(&next, 100);
    int err = kubernetes_parse(targets, text, size, &next, &e);
    buf_close(&next);
    return err;
}

static void check_answer(const Ephor__SourceAnswer *answer)
{
    for (size_t i = 0; i < answer->n_targets; i++) {
        const Ephor__Target *target = answer->targets[i];
        struct selector selector;
        PRE(text_is_name(target->name) && target->port <= UINT16_MAX);
        PRE(i == 0 || strcmp(answer->targets[i - 1]->name, target->name) < 0);
        for (size_t k = 0; k < target->n_labels; k++) {
            PRE(selector_read(target->labels[k], &selector) && selector.count == 1);
            PRE(k == 0 || strcmp(target->labels[k - 1], target->labels[k]) < 0);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char name[] = "web", role[] = "role=nodes", *params[] = {role}, *text = calloc(1, size + 1);
    PRE(text != NULL);
    if (size > 0)
        memcpy(text, data, size);
    for (enum parser parser = GROUPS; parser < PARSERS; parser++) {
        Ephor__Source source = {.name = name, .params = params, .n_params = parser == NODES};
        Ephor__SourceAnswer answer = EPHOR__SOURCE_ANSWER__INIT;
        struct targets targets;
        targets_init(&targets, &source);
        if (parse(parser, &targets, text, size) == ERR_OK &&
            targets_finish(&targets, &answer, NULL) == ERR_OK)
            check_answer(&answer);
        targets_close(&targets);
    }
    free(text);
    return 0;
}
