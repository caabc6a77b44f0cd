#include "orchestrator/actor/agent_scores.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/actor/readiness.h"
#include "orchestrator/base/ocf.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/core.h"

#include <stdlib.h>
#include <string.h>

enum { SCORE_INFINITY = 1000000 }; /* as in Pacemaker */

/* Returns the number of members if the agent promotes this service, and otherwise 0. */
static size_t count_clones(const struct actor *actor, size_t member)
{
    Ephor__Service *service = actor_service_of(actor, member);
    const Ephor__Action *promote = service->promote;
    bool is_clone = promote != NULL && ocf_is_agent(promote->argv, promote->n_argv);
    size_t count = 0;
    ephor__service__free_unpacked(service, NULL);
    for (size_t i = 0; is_clone && i < actor->member_count; i++)
        count += actor->findings[i].service == actor->findings[member].service;
    return count;
}

/* Reports must not overtake each other. */
static bool is_all_logged(const struct actor_node *node)
{
    return node->actor->rules >= RULES_SCORES && actor_may_act(node->actor) &&
           !outbox_has_ready(node->actor, node->name);
}

/* The core judges a report by the member's role, so a new role needs a new report. */
static bool is_reported(const struct actor *actor, size_t member)
{
    const struct finding *finding = &actor->findings[member];
    return finding->is_scored && finding->scored_role == agent_role_of(actor, member);
}

static void send_score(struct actor_node *node, size_t member)
{
    const struct finding *finding = &node->actor->findings[member];
    Ephor__Service *service = actor_service_of(node->actor, member);
    Ephor__AgentScore score = EPHOR__AGENT_SCORE__INIT;
    Ephor__MemberReady report = EPHOR__MEMBER_READY__INIT, *reports[] = {&report};
    Ephor__Readiness ready = EPHOR__READINESS__INIT;
    score.score = finding->score;
    score.copies = finding->copies;
    score.has_led = finding->has_led;
    report.service = service->name;
    report.score = &score;
    ready.node = node->name;
    ready.members = reports;
    ready.n_members = 1;
    outbox_ready(node->actor, &ready);
    ephor__service__free_unpacked(service, NULL);
}

bool agent_scores_prepare(struct actor_node *node, size_t member)
{
    size_t count = member < node->actor->member_count ? count_clones(node->actor, member) : 0;
    char line[32];
    if (count == 0)
        return true;
    struct finding *finding = &node->actor->findings[member];
    bool is_logged = finding->copies == COPIES_SOLE && is_reported(node->actor, member) &&
                     finding->scored_role != EPHOR__AGENT_ROLE__ROLE_STANDBY && is_all_logged(node);
    finding->awaits_score = true;
    text_format(line, sizeof(line), "00 %zu %d", count, is_logged);
    return channel_send(node->remote_checks.channel, line) &&
           (!is_logged || channel_send(node->remote_checks.channel, "logged"));
}

static uint32_t parse_score(const char *text)
{
    if (text[0] == '-')
        return SCORE_WITHDRAWN;
    if (text_starts_with(text, "unset"))
        return SCORE_UNSET;
    unsigned long number =
        strstr(text, "INFINITY") != NULL ? SCORE_INFINITY : strtoul(text, NULL, 10);
    return SCORE_ZERO + (uint32_t)(number < SCORE_INFINITY ? number : SCORE_INFINITY);
}

void agent_scores_read(struct actor_node *node, size_t member, const char *text)
{
    const struct actor *actor = node->actor;
    if (member >= actor->member_count || actor->findings[member].node != node->number)
        return;
    struct finding *finding = &actor->findings[member];
    uint32_t score = parse_score(text);
    uint8_t copies = strstr(text, " sole") != NULL         ? COPIES_SOLE
                     : strstr(text, " replicated") != NULL ? COPIES_REPLICATED
                                                           : COPIES_UNKNOWN;
    bool is_new =
        !is_reported(actor, member) || finding->score != score || finding->copies != copies;
    if (finding->awaits_score && is_new && is_all_logged(node)) {
        finding->score = score;
        finding->copies = copies;
        finding->scored_role = (uint8_t)agent_role_of(actor, member);
        finding->is_scored = true;
        send_score(node, member);
    }
    finding->awaits_score = false;
}

/* A restart before the next monitor would forget that the agent reports promotions. */
void agent_scores_note_role(struct actor *actor, size_t member)
{
    struct finding *finding = member < actor->member_count ? &actor->findings[member] : NULL;
    if (finding == NULL || !finding->is_scored || is_reported(actor, member))
        return;
    struct actor_node *node = actor_find_node(actor, actor->policy->nodes[finding->node]->name);
    if (node == NULL || !is_all_logged(node))
        return;
    finding->scored_role = (uint8_t)agent_role_of(actor, member);
    send_score(node, member);
}

void agent_scores_note_sole(struct actor *actor, const struct pending_order *command)
{
    struct actor_node *node = actor_find_node(actor, command->node);
    size_t member =
        node == NULL ? actor->member_count : readiness_find_member(node, command->service);
    if (member == actor->member_count || actor->rules < RULES_SCORES)
        return;
    struct finding *finding = &actor->findings[member];
    finding->copies = COPIES_SOLE;
    /* A monitor that runs now may have looked before the command did. */
    finding->is_scored = finding->awaits_score = false;
    send_score(node, member);
}
