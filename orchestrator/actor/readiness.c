/* Standby readiness: could the members on a node take their services over? Most failovers that fail
 * do so on their target, so the leader asks each node that it can work on, member by member: soon
 * after the node came or a policy was taken up, then about once a minute, sooner while something is
 * amiss. The program on the node changes nothing there. What is new is told when all were asked
 * about; the next inquiry does not begin before that is in the log. */
#include "orchestrator/actor/readiness.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/fence_devices.h"
#include "orchestrator/actor/lease_ports.h"
#include "orchestrator/actor/member_warnings.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/node_links.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/actor/positions.h"
#include "orchestrator/actor/providers/provider_validation.h"
#include "orchestrator/actor/verify.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/ocf.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/bgp.h"
#include "orchestrator/core/core.h"
#include "orchestrator/machine/fact_message.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/machine/policy/policy_replication.h"
#include "orchestrator/machine/policy/policy_sites.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum {
    FIRST_MS = 1000, /* what a node that came back has to do at once goes first */
    AGAIN_MS = 60000,
    EACH_MS = 250,      /* Each address adds this, because a thousand cost the node a second. */
    MENDING_MS = 10000, /* after an inquiry in which something was not ready */
    BGP_MS = 4000,      /* Clients are lost while the holder announces nothing. */
    ANSWER_MS = 20000,  /* for one member; the node gives each of its programs 5 s */
};

/* The first member of the node from this one on; member_count: there is none. */
static size_t next_member(const struct actor_node *node, size_t from)
{
    const struct actor *actor = node->actor;
    while (from < actor->member_count && actor->findings[from].node != node->number)
        from++;
    return from;
}

/* ---------------------------------------------------------------- what is new */

static bool is_of_address(const char *text)
{
    return text != NULL && strstr(text, " is there, and Ephor did not put it there") != NULL;
}

static void send_findings(struct actor_node *node, Ephor__Readiness *ready)
{
    if (ready->n_members > 0)
        outbox_ready(node->actor, ready);
    for (size_t i = 0; i < ready->n_members; i++)
        free(ready->members[i]->service);
    ready->n_members = 0;
}

static void report_findings(struct actor_node *node)
{
    struct actor *actor = node->actor;
    Ephor__Readiness ready = EPHOR__READINESS__INIT;
    Ephor__MemberReady members[READY_MAX], *pointers[READY_MAX];
    Ephor__MemberWarning warnings[READY_MAX];
    ready.node = node->name;
    ready.members = pointers;
    for (size_t i = next_member(node, 0); i < actor->member_count; i = next_member(node, i + 1)) {
        struct finding *finding = &actor->findings[i];
        if (!finding->is_new)
            continue;
        Ephor__Service *service = actor_service_of(actor, i);
        Ephor__MemberReady *member = pointers[ready.n_members] = &members[ready.n_members];
        ephor__member_ready__init(member);
        member->service = strdup(service->name);
        PRE(member->service != NULL);
        ephor__service__free_unpacked(service, NULL);
        if (finding->text != NULL)
            member->text = finding->text;
        member->has_address = is_of_address(finding->text);
        member->bgp = member_warning_bgp(finding);
        member->of_setup = finding->is_of_setup;
        if (actor->rules >= RULES_ALONE)
            member->warning = member_warning_report(finding, &warnings[ready.n_members]);
        finding->is_new = false;
        if (++ready.n_members == READY_MAX)
            send_findings(node, &ready);
    }
    send_findings(node, &ready);
}

/* ---------------------------------------------------------------- one inquiry */

static void end_inquiry(struct actor_node *node)
{
    int64_t least_ms = node->inquiry.has_warning ? MENDING_MS : AGAIN_MS;
    int64_t wait_ms = node->inquiry.is_amiss
                          ? MENDING_MS
                          : least_ms + (int64_t)node->inquiry.address_count * EACH_MS;
    int64_t bgp_ms = BGP_MS + (int64_t)node->inquiry.address_count * EACH_MS;
    if (node->inquiry.has_bgp && bgp_ms < wait_ms)
        wait_ms = bgp_ms;
    channel_close(node->inquiry.channel);
    node->inquiry.channel = NULL;
    verify_end(node->inquiry.verify);
    node->inquiry.verify = NULL;
    node->inquiry.is_open = false;
    node->inquiry.was_complete |=
        node->inquiry.is_refused || node->inquiry.member == node->actor->member_count;
    node->inquiry.due_ms = now_mono_ms() + node_splay(node, wait_ms);
    report_findings(node);
}

static bool ask_command(struct channel *channel, const Ephor__Action *action)
{
    char line[32];
    if (action == NULL || action->n_argv == 0)
        return true;
    text_format(line, sizeof(line), "command %zu", action->n_argv + action->n_params);
    bool fits = channel_send(channel, line);
    for (size_t i = 0; i < action->n_argv && fits; i++)
        fits = channel_send(channel, action->argv[i]);
    for (size_t i = 0; i < action->n_params && fits; i++)
        fits = channel_send(channel, action->params[i]);
    return fits;
}

/* Would its resource agent start it now? */
static bool ask_agent(struct channel *channel, const Ephor__Service *service)
{
    const Ephor__Action *start = service->start;
    if (start == NULL || !ocf_is_agent(start->argv, start->n_argv))
        start = service->promote;
    if (start == NULL || !ocf_is_agent(start->argv, start->n_argv))
        return true;
    char *argv[] = {start->argv[0], (char *)(uintptr_t)"validate-all"};
    Ephor__Action validate = *start;
    validate.argv = argv;
    validate.n_argv = 2;
    return ask_command(channel, &validate);
}

static bool may_use_bgp(const struct actor *actor, const Ephor__Vip *vip)
{
    return actor->rules >= RULES_BGP && strcmp(vip->interface, "lo") == 0 && !vip->no_bgp &&
           vip->provider == NULL && !text_starts_with(vip->address, "127.");
}

/* What the member would hold and run. */
static bool ask_member(struct actor_node *node)
{
    const Ephor__Policy *policy = node->actor->policy;
    uint32_t number = node->actor->findings[node->inquiry.member].service;
    Ephor__Service *service = actor_service_of(node->actor, node->inquiry.member);
    const Ephor__Replication *replication = policy_replication_of(policy, number);
    const Ephor__Action *const actions[] = {
        service->start,   service->stop,   service->restart,
        service->promote, service->demote, replication == NULL ? NULL : replication->detach};
    char line[CHANNEL_LINE_MAX], end[CHANNEL_LINE_MAX] = "end";
    bool fits = true, has_address = false, has_provider = false, asks_bgp = false,
         declines_bgp = false;
    for (size_t i = 0; i < policy->n_vips && fits; i++) {
        if (policy->vips[i]->service != number ||
            !policy_sites_allow_vip(policy->vips[i], policy->nodes[node->number]))
            continue;
        node->inquiry.address_count++;
        has_address = true;
        asks_bgp |= may_use_bgp(node->actor, policy->vips[i]);
        declines_bgp |= policy->vips[i]->no_bgp;
        has_provider |= policy->vips[i]->provider != NULL;
        struct lease_name name =
            lease_name_of(policy->vips[i]->address, policy->vips[i]->interface);
        text_format(line, sizeof(line), "address %s %s", name.address,
                    node_links_find(node, name.address, name.interface));
        fits = channel_send(node->inquiry.channel, line);
        if (fits && policy->vips[i]->role != NULL)
            fits = ask_command(node->inquiry.channel, policy->vips[i]->role->stop);
    }
    for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]) && fits; i++)
        fits = ask_command(node->inquiry.channel, actions[i]);
    if (fits && node->actor->findings[node->inquiry.member].is_declined)
        fits = ask_agent(node->inquiry.channel, service);
    bool is_replicated = policy_replication_of(policy, number) != NULL;
    if (has_address || is_replicated)
        member_warning_ask(node, service, has_provider, is_replicated, asks_bgp && !declines_bgp,
                           end);
    ephor__service__free_unpacked(service, NULL);
    return fits && channel_send(node->inquiry.channel, end);
}

static void on_line(void *data, const char *line);
static void on_end(void *data, const char *text);

/* Go on with this member, or end the inquiry behind the last one. */
static void go_on(struct actor_node *node, size_t member)
{
    static const struct channel_ops ops = {on_line, on_end};
    node->inquiry.member = member;
    if (member == node->actor->member_count) {
        end_inquiry(node);
        node_note_address_count(node, node->inquiry.address_count);
        return;
    }
    if (node->inquiry.channel == NULL)
        node->inquiry.channel = channel_open(node->actor->loop, node->ssh, CHANNEL_READY,
                                             channel_ready_program, &ops, node);
    if (node->inquiry.channel == NULL)
        return; /* all channels are busy: tried again by the beat */
    if (!ask_member(node))
        log_warning("ready", "%s: the readiness request for a member is too long",
                    node->name); /* no answer will come */
    node->inquiry.due_ms = now_mono_ms() + ANSWER_MS;
}

static void note(struct finding *finding, const char *why, bool is_of_setup)
{
    char text[LINE_SIZE];
    mask_sanitize(text, is_of_setup ? LINE_SIZE : TEXT_SIZE, why, strlen(why));
    bool is_other = strcmp(finding->text == NULL ? "" : finding->text, text) != 0;
    finding->is_new |= !finding->is_known || is_other;
    finding->is_known = true;
    finding->is_of_setup = is_of_setup;
    finding->is_declined &= text[0] != '\0' && !is_of_setup;
    if (is_other) {
        free(finding->text);
        finding->text = text[0] == '\0' ? NULL : strdup(text);
    }
}

/* The program that had added an address here has probably moved it to another member. */
static void ask_other_members(const struct actor_node *node)
{
    const struct actor *actor = node->actor;
    for (size_t i = 0; i < actor->member_count; i++) {
        if (actor->findings[i].service != actor->findings[node->inquiry.member].service)
            continue;
        struct actor_node *other =
            actor_find_node(actor, actor->policy->nodes[actor->findings[i].node]->name);
        if (other != NULL && !other->inquiry.is_open)
            other->inquiry.due_ms = now_mono_ms();
    }
}

/* These commands stop and rewrite the server, so a failed verify says nothing about its settings.
 */
static bool is_being_changed(const struct actor_node *node)
{
    for (const struct pending_order *p = node->actor->pending; p != NULL; p = p->next)
        if ((p->kind == EPHOR__ORDER_KIND__REJOIN || p->kind == EPHOR__ORDER_KIND__DEMOTE) &&
            strcmp(p->node, node->name) == 0)
            return true;
    return false;
}

static void take_answer(struct actor_node *node, const char *why)
{
    bool is_of_setup = node->inquiry.verify != NULL && why[0] != '\0';
    if (is_of_address(node->actor->findings[node->inquiry.member].text) && !is_of_address(why))
        ask_other_members(node);
    node->inquiry.is_amiss |= why[0] != '\0';
    if (why[0] == '\0')
        why = provider_validation_problem(node->actor, node->inquiry.member);
    if (!is_of_setup || !is_being_changed(node))
        note(&node->actor->findings[node->inquiry.member], why, is_of_setup);
    verify_end(node->inquiry.verify);
    node->inquiry.verify = NULL;
    go_on(node, next_member(node, node->inquiry.member + 1));
}

/* Returns what the controller knows against the member, or NULL. */
static const char *find_own_problem(const struct actor_node *node, char text[TEXT_SIZE])
{
    const Ephor__Policy *policy = node->actor->policy;
    uint32_t service = node->actor->findings[node->inquiry.member].service;
    for (size_t i = 0; i < policy->n_vips; i++) {
        const Ephor__Vip *vip = policy->vips[i];
        if (vip->service == service && policy_sites_allow_vip(vip, policy->nodes[node->number]) &&
            lease_follows_route(node_links_find(node, vip->address, vip->interface)))
            return node_links_explain(node, vip->address, text);
    }
    return lease_ports_service_problem(node, service);
}

static void on_line(void *data, const char *line)
{
    struct actor_node *node = data;
    char text[TEXT_SIZE];
    if (node->inquiry.verify != NULL) /* no question is open on the channel */
        return;
    member_warning_read(node, line);
    if (strcmp(line, "ready") == 0 || text_starts_with(line, "unready ")) {
        char warning[LINE_SIZE];
        member_warning_read(node, provider_validation_warning(node->actor, node->inquiry.member));
        member_warning_add_certain(node,
                                   positions_warning(node->actor, node->inquiry.member, warning));
        member_warning_conclude(node);
    }
    const char *problem = strcmp(line, "ready") == 0 ? find_own_problem(node, text) : NULL;
    if (problem != NULL) {
        take_answer(node, problem);
    } else if (strcmp(line, "ready") == 0) {
        node->inquiry.verify = verify_begin(node, node->inquiry.member);
        if (node->inquiry.verify == NULL)
            take_answer(node, "");
    } else if (text_starts_with(line, "unready ")) {
        take_answer(node, line + strlen("unready "));
    } else if (text_starts_with(line, "refused ")) { /* by a gate that does not know the program */
        if (!node->inquiry.is_refused)
            log_warning("ready", "the readiness of members on %s cannot be checked: %s", node->name,
                        line + strlen("refused "));
        node->inquiry.is_refused = true;
        end_inquiry(node);
    }
}

/* Such a member may well hold an address, so this is a warning and no reason to pass it over. */
static void warn_of_silence(struct actor_node *node, const char *why, bool is_certain)
{
    char line[LINE_SIZE];
    text_format(line, sizeof(line), "its readiness cannot be tested: %s", why);
    for (size_t i = node->inquiry.member; i < node->actor->member_count;
         i = next_member(node, i + 1)) {
        node->inquiry.member = i;
        member_warning_replace(node, line, is_certain);
    }
    end_inquiry(node);
}

static void on_end(void *data, const char *text)
{
    struct actor_node *node = data;
    log_debug("ready", "%s: %s", node->name, text);
    node->inquiry.channel = NULL;
    warn_of_silence(node, text, false); /* The whole session may be ending. */
}

/* Another channel for the others: what comes on this one may still be the answer of this member. */
static void give_up(struct actor_node *node)
{
    if (!channel_is_open(node->inquiry.channel)) {
        warn_of_silence(node, "no SSH session is free: raise MaxSessions to 4", true);
        return;
    }
    channel_close(node->inquiry.channel);
    node->inquiry.channel = NULL;
    take_answer(node, "its readiness check did not end in time");
}

/* ---------------------------------------------------------------- the interface */

void readiness_cancel(struct actor_node *node)
{
    channel_close(node->inquiry.channel);
    verify_end(node->inquiry.verify);
    node->inquiry = (struct inquiry){.due_ms = 0};
}

/* All is told anew. */
void readiness_restart(struct actor *actor)
{
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
        readiness_cancel(node);
    for (size_t i = 0; i < actor->member_count; i++)
        actor->findings[i].is_known = actor->findings[i].is_scored =
            actor->findings[i].awaits_score = false;
}

bool readiness_hasten(struct actor_node *node)
{
    struct inquiry *inquiry = &node->inquiry;
    int64_t soon_ms = now_mono_ms() + (inquiry->is_hastened ? FIRST_MS : 0);
    if (!inquiry->was_complete && !inquiry->is_open &&
        (inquiry->due_ms == 0 || inquiry->due_ms > soon_ms))
        inquiry->due_ms = soon_ms;
    inquiry->is_hastened = true;
    return inquiry->was_complete && !outbox_has_ready(node->actor, node->name);
}

void readiness_decline(struct actor *actor, const struct pending_order *start, const char *why)
{
    struct actor_node *node = actor_find_node(actor, start->node);
    if (node == NULL)
        return;
    readiness_cancel(node); /* what is under way does not ask the agent */
    size_t member = readiness_find_member(node, start->service);
    if (member < actor->member_count) {
        note(&actor->findings[member], why, false);
        actor->findings[member].is_declined = true;
    }
    report_findings(node);
}

static void free_finding(const struct finding *finding)
{
    free(finding->text);
    free(finding->warning);
}

static void forget_policy(struct actor *actor)
{
    for (size_t i = 0; i < actor->member_count; i++)
        free_finding(&actor->findings[i]);
    free(actor->findings);
    free(actor->service_places);
    shared_bytes_drop(actor->shared_policy);
    actor->shared_policy = NULL;
    ephor__policy__free_unpacked(actor->policy, NULL);
    actor->findings = NULL;
    actor->member_count = 0;
    actor->service_places = NULL;
    actor->policy_bytes = (ProtobufCBinaryData){.data = NULL};
    actor->policy = NULL;
}

static void list_members(struct actor *actor)
{
    struct field_walk walk = field_walk(&actor->policy_bytes);
    struct field field;
    for (size_t i = 0; field_find(&walk, POLICY_MEMBERS, &field); i++) {
        actor->findings[i].service = (uint32_t)field_value(&field.data, MEMBER_SERVICE);
        actor->findings[i].node = (uint16_t)field_value(&field.data, MEMBER_NODE);
    }
}

static void replace_policy(struct actor *actor, Ephor__Policy *few, struct shared_bytes *policy,
                           size_t member_count)
{
    forget_policy(actor);
    actor->policy = few;
    if (few == NULL) {
        provider_validations_adopt(actor);
        return;
    }
    if (!actor->is_monitor)
        fence_devices_expect_hosts(actor);
    actor->shared_policy = policy;
    actor->policy_bytes = policy->bytes;
    actor->service_places = policy_service_places(&policy->bytes);
    actor->member_count = member_count;
    actor->findings = calloc(actor->member_count + 1, sizeof(actor->findings[0]));
    PRE(actor->findings != NULL && actor->service_places != NULL);
    list_members(actor);
    if (!actor->is_monitor)
        provider_validations_adopt(actor);
}

void readiness_adopt(struct actor *actor, Ephor__Policy *few, struct shared_bytes *policy,
                     size_t member_count)
{
    readiness_restart(actor);
    agent_roles_forget(actor);
    replace_policy(actor, few, policy, member_count);
}

/* Discovery keeps the configured services, and the order of their members. It may renumber the
 * others, but those have no commands to find anything about. Returns member_count if the node is no
 * longer a member. */
static size_t find_member(const struct actor_node *node, uint32_t service, size_t from)
{
    const struct actor *actor = node->actor;
    for (size_t i = from; i < actor->member_count && actor->findings[i].service <= service; i++)
        if (actor->findings[i].service == service && actor->findings[i].node == node->number)
            return i;
    return actor->member_count;
}

/* Takes the texts of the old findings. A node that has joined a service is asked again soon. */
static void carry_findings(struct actor *actor, const struct finding *old, size_t count,
                           struct actor_node *const *by_previous)
{
    size_t *places = calloc(count + 1, sizeof(*places));
    size_t *joined = calloc(actor->policy->n_nodes + 1, sizeof(*joined));
    PRE(places != NULL && joined != NULL);
    for (size_t i = 0; i < actor->member_count; i++)
        joined[actor->findings[i].node]++;
    for (size_t i = 0, from = 0; i < count; i++) {
        const struct actor_node *node = by_previous[old[i].node];
        while (from < actor->member_count && actor->findings[from].service < old[i].service)
            from++;
        places[i] = node == NULL ? actor->member_count : find_member(node, old[i].service, from);
        if (node == NULL || places[i] == actor->member_count) {
            free_finding(&old[i]);
            continue;
        }
        actor->findings[places[i]] = old[i];
        actor->findings[places[i]].node = (uint16_t)node->number;
        joined[node->number]--;
        from = places[i] + 1;
    }
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        struct inquiry *inquiry = &node->inquiry;
        if (inquiry->is_open)
            inquiry->member = places[inquiry->member];
        if (joined[node->number] > 0 ||
            (inquiry->is_open && inquiry->member == actor->member_count))
            readiness_cancel(node);
    }
    free(joined);
    free(places);
}

void readiness_graft(struct actor *actor, Ephor__Policy *few, struct shared_bytes *policy,
                     size_t member_count)
{
    struct finding *old = actor->findings;
    size_t old_count = actor->member_count, old_nodes = actor->policy->n_nodes;
    struct actor_node **by_previous = calloc(old_nodes + 1, sizeof(struct actor_node *));
    PRE(by_previous != NULL);
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
        if (node->previous_number < old_nodes)
            by_previous[node->previous_number] = node;
    actor->findings = NULL;
    actor->member_count = 0;
    replace_policy(actor, few, policy, member_count);
    carry_findings(actor, old, old_count, by_previous);
    agent_roles_renumber(actor, by_previous, old_nodes);
    free(by_previous);
    free(old);
}

/* A node that has booted may pass its checks long before it has BGP sessions. */
static int64_t first_wait_ms(struct actor_node *node)
{
    for (size_t i = 0; i < node->actor->policy->n_vips; i++)
        if (may_use_bgp(node->actor, node->actor->policy->vips[i]))
            return 0;
    return node_splay(node, FIRST_MS);
}

static void run_node(struct actor_node *node)
{
    struct inquiry *inquiry = &node->inquiry;
    int64_t now_ms = now_mono_ms();
    if (inquiry->verify != NULL) { /* it has a timeout of its own */
        if (verify_result(inquiry->verify) != NULL)
            take_answer(node, verify_result(inquiry->verify));
        return;
    }
    if (inquiry->due_ms == 0)
        inquiry->due_ms = now_ms + first_wait_ms(node);
    if (now_ms < inquiry->due_ms)
        return;
    if (inquiry->channel != NULL) {
        give_up(node);
    } else if (inquiry->is_open) {
        go_on(node, inquiry->member);
    } else if (!outbox_has_ready(node->actor, node->name)) {
        inquiry->is_open = true;
        inquiry->is_amiss = inquiry->has_warning = false;
        inquiry->address_count = 0;
        go_on(node, next_member(node, 0));
    }
}

void readiness_run(struct actor *actor)
{
    bool can_tell = actor->policy != NULL;
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        if (can_tell && node->phase == NODE_OPEN)
            run_node(node);
        else
            readiness_cancel(node);
    }
}
