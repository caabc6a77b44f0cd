/* A machine with one controller, whose policies come from the text of a configuration. */
#ifndef TESTS_FLEET_FIXTURE_H
#define TESTS_FLEET_FIXTURE_H

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/machine/machine.h"
#include "orchestrator/machine/policy/policy_message.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define FLEET_TEXT(text) ((char *)(uintptr_t)(text))

struct fleet {
    struct machine machine;
    struct effects effects;
    int64_t at_ms;
    size_t entry_size; /* of the last entry */
    double apply_ms;   /* its processor time */
    char refusal[LINE_SIZE];
};

static inline struct conf *fleet_load(const char *text)
{
    char path[32];
    struct conf_report report;
    struct conf *conf;
    int fd = memfd_create("conf", MFD_CLOEXEC);
    ssize_t written = write(fd, text, strlen(text));
    text_format(path, sizeof(path), "/proc/self/fd/%d", fd);
    conf_report_init(&report);
    conf_load_flags(path, CONF_ELSEWHERE, &conf, &report);
    fputs(buf_string(&report.errors), stderr);
    PRE(conf != NULL && written == (ssize_t)strlen(text));
    conf_report_close(&report);
    close(fd);
    return conf;
}

static inline void fleet_apply(struct fleet *fleet, Ephor__Fact__BodyCase kind, void *body)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    fact.at_ms = fact.wall_ms = ++fleet->at_ms;
    fact.body_case = kind;
    fact.tick = body;
    uint8_t *bytes = malloc(ephor__fact__get_packed_size(&fact));
    fleet->entry_size = ephor__fact__pack(&fact, bytes);
    clock_t begin = clock();
    fleet->machine.plans_itself = true;
    machine_apply(&fleet->machine, fleet->machine.index + 1, 1, bytes, fleet->entry_size,
                  &fleet->effects, NULL);
    fleet->apply_ms = (double)(clock() - begin) * 1000 / CLOCKS_PER_SEC;
    free(bytes);
}

/* Proposes the policy as the quorum process does. Returns false if it is refused. */
static inline bool fleet_adopt(struct fleet *fleet, const char *text)
{
    char digest[DIGEST_SIZE];
    struct conf *conf = fleet_load(text);
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    Ephor__PolicyPatch *patch = NULL;
    adopted.policy = *conf_packed(conf);
    policy_digest(&adopted.policy, digest);
    adopted.digest = digest;
    adopted.replaces = fleet->machine.policy_digest;
    bool may_adopt = machine_may_adopt(&fleet->machine, &adopted, &patch, fleet->refusal);
    adopted.patch = patch;
    adopted.policy.len = patch == NULL ? adopted.policy.len : 0;
    if (may_adopt)
        fleet_apply(fleet, EPHOR__FACT__BODY_POLICY, &adopted);
    if (patch != NULL)
        ephor__policy_patch__free_unpacked(patch, NULL);
    conf_free(conf);
    return may_adopt && fleet->effects.is_accepted;
}

static inline void fleet_report(struct fleet *fleet, uint64_t policy_index, int32_t check,
                                Ephor__State state)
{
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT, *changes[] = {&change};
    change.check = (uint32_t)check;
    change.state = state;
    opinions.controller = 1;
    opinions.policy_index = policy_index;
    opinions.changes = changes;
    opinions.n_changes = 1;
    fleet_apply(fleet, EPHOR__FACT__BODY_OPINIONS, &opinions);
}

/* Afterwards all nodes are reachable and all checks are OK. */
static inline void fleet_open(struct fleet *fleet, const char *text, uint32_t rules)
{
    Ephor__Leader leader = EPHOR__LEADER__INIT;
    Ephor__Reach reach = EPHOR__REACH__INIT;
    machine_init(&fleet->machine);
    bool is_adopted = fleet_adopt(fleet, text);
    PRE(is_adopted);
    fleet->machine.core->rules = rules;
    leader.controller = reach.controller = 1;
    leader.name = FLEET_TEXT("c1");
    fleet_apply(fleet, EPHOR__FACT__BODY_LEADER, &leader);
    reach.reachable = true;
    for (size_t i = 0; i < fleet->machine.policy->n_nodes; i++) {
        reach.node = fleet->machine.policy->nodes[i]->name;
        fleet_apply(fleet, EPHOR__FACT__BODY_REACH, &reach);
    }
    for (int32_t i = 0; i < core_check_count(fleet->machine.core); i++)
        fleet_report(fleet, fleet->machine.policy_index, i, EPHOR__STATE__STATE_OK);
}

enum fleet_change {
    FLEET_AS_IT_IS,
    FLEET_LAST_NODE,
    FLEET_FIRST_NODE,
    FLEET_MEMBER,
    FLEET_SERVICE,
    FLEET_CHANGES
};

/* Writes many services on 100 nodes, with one more object unless it is FLEET_AS_IT_IS. */
static inline const char *fleet_text(struct buf *out, size_t services, enum fleet_change change)
{
    static const char node[] = "new : { address = \"10.1.0.1\"; checks = [ \"up\" ]; };\n";
    buf_clear(out);
    buf_text(out, "name = \"fleet\"; checks : { fine : { command = [ \"/bin/true\" ]; };\n"
                  "up : { type = \"tcp\"; port = 22; scope = \"node\"; }; };\nnodes : {\n");
    buf_text(out, change == FLEET_FIRST_NODE ? node : "");
    for (int i = 0; i < 100; i++)
        buf_format(out, "n%d : { address = \"10.0.0.%d\"; checks = [ \"up\" ]; };\n", i, i + 1);
    buf_format(out, "%s};\nservices : {\n", change == FLEET_LAST_NODE ? node : "");
    for (size_t i = 0; i < services; i++) {
        if (i == 7 && change == FLEET_SERVICE)
            buf_text(out, "new : { members = ( { node = \"n0\"; } ); checks = [ \"fine\" ]; };\n");
        buf_format(
            out,
            "service-%zu : { members = ( { node = \"n%zu\"; }%s ); checks = [ \"fine\" ]; };\n", i,
            i % 100, i == 7 && change == FLEET_MEMBER ? ", { node = \"n0\"; }" : "");
    }
    buf_text(out, "};\n");
    return buf_string(out);
}

#endif
