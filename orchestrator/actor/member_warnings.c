#include "orchestrator/actor/member_warnings.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

enum { BGP_WITHHELD_MAX = 2 };

struct warning_answer {
    char text[LINE_SIZE];
    bool is_hint;
    enum bgp_state bgp;
    char sockets[LINE_SIZE]; /* These are the words of the line "bound". */
};

struct member_warning {
    struct warning_answer last, next;
    bool is_confirmed;
    int withheld; /* So many answers "bgp up" in a row were not reported. */
};

/* The members of a service follow each other. */
static size_t first_of_service(const struct actor *actor, size_t member)
{
    while (member > 0 && actor->findings[member - 1].service == actor->findings[member].service)
        member--;
    return member;
}

static const char *find_sockets_of_others(const struct actor *actor, size_t member)
{
    const struct finding *all = actor->findings;
    for (size_t i = first_of_service(actor, member);
         i < actor->member_count && all[i].service == all[member].service; i++)
        if (i != member && all[i].warning != NULL && all[i].warning->last.sockets[0] != '\0')
            return all[i].warning->last.sockets;
    return "";
}

static bool is_set(const Ephor__Action *action)
{
    return action != NULL && action->n_argv > 0;
}

void member_warning_ask(struct actor_node *node, const Ephor__Service *service, bool has_provider,
                        bool is_replicated, bool asks_bgp, char line[CHANNEL_LINE_MAX])
{
    struct member_warning *warning = node->actor->findings[node->inquiry.member].warning;
    bool runs_everywhere = service->run == EPHOR__RUN_MODE__EVERYWHERE;
    bool has_commands = !runs_everywhere || is_set(service->promote) || is_set(service->before) ||
                        is_set(service->after);
    if (warning != NULL)
        warning->next = (struct warning_answer){.is_hint = false};
    text_format(line, CHANNEL_LINE_MAX, "end%s%s%s%s%s%s", asks_bgp ? " bgp" : "",
                is_replicated ? " revision:" CHANNEL_SCRIPTS_REVISION : "",
                has_commands ? " commands" : "", has_provider ? "" : " routes",
                runs_everywhere ? " binds " : "",
                runs_everywhere ? find_sockets_of_others(node->actor, node->inquiry.member) : "");
}

static struct warning_answer *next_answer(struct actor_node *node)
{
    struct finding *finding = &node->actor->findings[node->inquiry.member];
    if (finding->warning == NULL)
        finding->warning = calloc(1, sizeof(*finding->warning));
    PRE(finding->warning != NULL);
    return &finding->warning->next;
}

static enum bgp_state parse_bgp(const char *word)
{
    static const char *const words[] = {"",        "absent", "stopped",  "down",
                                        "omitted", "up",     "announced"};
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
        if (strcmp(word, words[i]) == 0)
            return (enum bgp_state)i;
    return BGP_UNTOLD;
}

enum bgp_state member_warning_bgp(const struct finding *finding)
{
    return finding->warning == NULL ? BGP_UNTOLD : finding->warning->last.bgp;
}

void member_warning_read(struct actor_node *node, const char *line)
{
    const char *rest = strchr(line, ' ');
    if (rest == NULL)
        return;
    rest++;
    if (text_starts_with(line, "bgp "))
        next_answer(node)->bgp = parse_bgp(rest);
    if (text_starts_with(line, "warn ") || text_starts_with(line, "hint ")) {
        struct warning_answer *answer = next_answer(node);
        mask_sanitize(answer->text, sizeof(answer->text), rest, strlen(rest));
        answer->is_hint = line[0] == 'h';
    }
    if (text_starts_with(line, "outdated ")) {
        char path[TEXT_SIZE];
        mask_sanitize(path, sizeof(path), rest, strlen(rest));
        text_format(next_answer(node)->text, LINE_SIZE,
                    "%s is outdated: run 'ephorctl node add %s --update-scripts'", path,
                    node->name);
    }
    /* These words go to other nodes, so they may contain nothing but ports and addresses. */
    if (text_starts_with(line, "bound ") && rest[strspn(rest, "0123456789abcdef.:= ")] == '\0')
        text_copy(next_answer(node)->sockets, LINE_SIZE, rest);
}

void member_warning_add_certain(struct actor_node *node, const char *text)
{
    if (text[0] == '\0')
        return;
    struct warning_answer *answer = next_answer(node);
    struct member_warning *w = node->actor->findings[node->inquiry.member].warning;
    mask_sanitize(answer->text, sizeof(answer->text), text, strlen(text));
    answer->is_hint = false;
    w->is_confirmed &= strcmp(w->last.text, answer->text) == 0;
    text_copy(w->last.text, sizeof(w->last.text), answer->text);
}

void member_warning_hurry(struct actor_node *node)
{
    node->inquiry.is_amiss = true;
    if (!node->inquiry.is_open)
        node->inquiry.due_ms = 0;
}

static void hurry_others(struct actor *actor, size_t member)
{
    const struct finding *all = actor->findings;
    for (size_t i = first_of_service(actor, member);
         i < actor->member_count && all[i].service == all[member].service; i++) {
        for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
            if (i != member && node->number == all[i].node)
                member_warning_hurry(node);
    }
}

static bool is_other_down(const struct actor *actor, size_t member)
{
    const struct finding *all = actor->findings;
    for (size_t i = first_of_service(actor, member);
         i < actor->member_count && all[i].service == all[member].service; i++)
        if (i != member && member_warning_bgp(&all[i]) == BGP_DOWN)
            return true;
    return false;
}

/* After a restart of the router, sessions return within seconds of each other. A standby that is
 * asked first must not take the service from a holder whose last answer is merely older. */
static void await_holder(struct actor *actor, size_t member)
{
    struct member_warning *w = actor->findings[member].warning;
    bool waits = w->last.bgp == BGP_DOWN && w->next.bgp == BGP_UP &&
                 w->withheld < BGP_WITHHELD_MAX && is_other_down(actor, member);
    w->withheld = waits ? w->withheld + 1 : 0;
    if (waits)
        w->next.bgp = BGP_DOWN;
}

/* Routes and sockets lag behind the address during a move or a restart of the network. A warning
 * therefore counts only when the next inquiry repeats it. */
void member_warning_conclude(struct actor_node *node)
{
    struct finding *finding = &node->actor->findings[node->inquiry.member];
    struct member_warning *w = finding->warning;
    if (w == NULL)
        return;
    await_holder(node->actor, node->inquiry.member);
    bool warns = w->next.text[0] != '\0' && !w->next.is_hint;
    bool is_same = strcmp(w->last.text, w->next.text) == 0;
    if (w->last.sockets[0] == '\0' && w->next.sockets[0] != '\0')
        hurry_others(node->actor, node->inquiry.member);
    finding->is_new |= warns ? is_same && !w->is_confirmed : !is_same;
    node->inquiry.is_amiss |= warns && !is_same;
    finding->is_new |= w->last.bgp != w->next.bgp;
    node->inquiry.has_bgp |= w->next.bgp > BGP_ABSENT;
    node->inquiry.has_warning |= warns;
    w->is_confirmed = is_same || !warns;
    w->last = w->next;
}

void member_warning_replace(struct actor_node *node, const char *text, bool is_certain)
{
    struct warning_answer *next = next_answer(node);
    const struct member_warning *w = node->actor->findings[node->inquiry.member].warning;
    *next = w->last;
    next->is_hint = false;
    mask_sanitize(next->text, sizeof(next->text), text, strlen(text));
    member_warning_add_certain(node, is_certain ? text : "");
    member_warning_conclude(node);
}

Ephor__MemberWarning *member_warning_report(const struct finding *finding,
                                            Ephor__MemberWarning *message)
{
    ephor__member_warning__init(message);
    if (finding->warning == NULL)
        return message;
    message->text = finding->warning->last.text;
    message->is_hint = finding->warning->last.is_hint;
    return finding->warning->is_confirmed ? message : NULL;
}
