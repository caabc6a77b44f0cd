#include "orchestrator/status/notify/notify_message.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/url.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/status/notify/notice_output.h"
#include "orchestrator/status/notify/notify_history.h"

#include <stdlib.h>
#include <string.h>

enum { NAMED_MAX = 5 };

static const struct notify_problem *problem_at(const struct notify_message *m, uint32_t i)
{
    return &m->problems->list[m->due->items[i]];
}

static bool is_over(const struct notify_message *m, uint32_t i)
{
    return i >= m->due->count - m->due->ended;
}

static const struct notified_problem *told_of(const struct notify_message *m,
                                              const struct notify_problem *problem)
{
    return notifications_notified(
        notifications_receiver(&m->view->feed->machine.notifications, m->receiver->name),
        problem->object);
}

/* Alertmanager is sent such an alert as it knows it. */
static bool is_only_renewed(const struct notify_message *m, uint32_t i)
{
    const struct notified_problem *told = told_of(m, problem_at(m, i));
    return m->receiver->kind == EPHOR__RECEIVER_KIND__ALERTMANAGER && !is_over(m, i) &&
           !m->due->has_improved && told != NULL &&
           notify_is_withheld(m->receiver, told, problem_at(m, i));
}

/* Alertmanager notifies only of an alert with other labels, so news needs a new edition. Another
 * severity is such a label already. */
static uint32_t edition_of(const struct notify_message *m, uint32_t i)
{
    const struct notify_problem *problem = problem_at(m, i);
    const struct notified_problem *told = told_of(m, problem);
    if (m->receiver->kind != EPHOR__RECEIVER_KIND__ALERTMANAGER ||
        m->view->core->rules < RULES_PROBLEMS)
        return 0;
    if (told == NULL)
        return 1;
    bool is_news =
        !is_over(m, i) && !m->due->has_improved &&
        (notified_last_state(told) == STATE_CRITICAL) == (problem->state == STATE_CRITICAL) &&
        notify_has_news(m->receiver, told, problem, m->view->now_wall_ms);
    return !is_news ? told->edition : told->edition == 0 ? 2 : told->edition + 1;
}

/* Only the problems that a message lists are described. Returns `row`, or NULL if it has none. */
static const struct problem *describe(const struct notify_message *m,
                                      const struct notify_problem *problem, struct problem *row)
{
    const struct finding *f = notify_finding_of(m->view, problem);
    if (f != NULL)
        finding_describe(m->view, f, row);
    else
        *row = m->problems->certificate;
    return problem->source == NOTIFY_NO_SOURCE ? NULL : row;
}

/* A problem keeps the name of its first message, by which Alertmanager recognizes it. */
static void write_name(const struct notify_message *m, const struct notify_problem *problem,
                       char name[ID_SIZE])
{
    const struct notified_problem *told = told_of(m, problem);
    const struct finding *f = notify_finding_of(m->view, problem);
    if (told != NULL && told->name[0] != '\0')
        text_copy(name, ID_SIZE, told->name);
    else if (f == NULL || (told != NULL && told->since_wall_ms != 0))
        text_copy(name, ID_SIZE, problem->object);
    else
        finding_name(m->view, f, name);
}

/* ---------------------------------------------------------------- texts */

__attribute__((format(printf, 2, 3))) static void add_text(struct notice_item *item,
                                                           const char *fmt, ...)
{
    size_t used = strlen(item->text);
    va_list ap;
    va_start(ap, fmt);
    text_vformat_words(item->text + used, sizeof(item->text) - used, fmt, ap);
    va_end(ap);
}

static bool selects(const struct notify_message *m, int32_t service, int32_t node)
{
    return notify_is_selected(m->receiver,
                              &(struct notify_problem){.service = service, .node = node});
}

/* Writes "a, b and 3 more" of the services that the root has taken down, or of the nodes behind
 * it, and returns their number. They follow it in the order of the view. Those of other teams are
 * only counted. */
static uint32_t name_consequences(const struct notify_message *m, uint32_t source,
                                  enum finding_kind kind, char names[LINE_SIZE])
{
    const struct view *view = m->view;
    uint32_t count = 0, named = 0;
    names[0] = '\0';
    for (uint32_t i = source + 1;
         i < view->problem_total && view->findings[view->order[i]].root == view->order[source];
         i++) {
        const struct finding *f = &view->findings[view->order[i]];
        bool is_counted = kind == FINDING_NODE
                              ? f->link == LINK_PARENT
                              : finding_is_service_outage(f) && f->link != LINK_ALIKE;
        char name[ID_SIZE];
        if (f->kind != kind || !is_counted)
            continue;
        count++;
        if (named < NAMED_MAX && selects(m, f->about.service, f->about.node))
            text_format(names + strlen(names), LINE_SIZE - strlen(names), "%s%s",
                        named++ > 0 ? ", " : "", finding_name(view, f, name));
    }
    if (named > 0 && count > named)
        text_format(names + strlen(names), LINE_SIZE - strlen(names), " and %u more",
                    count - named);
    return count;
}

/* Most consequences get no item of their own. A phone shows about 40 characters of a subject, where
 * they matter more than the check that has noticed a dead node. */
static void add_consequences(const struct notify_message *m, const struct problem *root,
                             uint32_t source, struct notice_item *item)
{
    char names[LINE_SIZE];
    const char *added = item->text + strlen(item->text);
    uint32_t count = name_consequences(m, source, FINDING_SERVICE, names);
    if (count > 0 && names[0] == '\0')
        text_format(names, sizeof(names), "%u %s", count, count == 1 ? "service" : "services");
    if (count > 0)
        add_text(item, "; %s %s down as a result", names, count == 1 ? "is" : "are");
    count = name_consequences(m, source, FINDING_NODE, names);
    if (count > 0)
        add_text(item, "; %u %s behind it", count, count == 1 ? "node is" : "nodes are");
    if (root->is_dead_node && item->is_predicate && added[0] != '\0')
        text_format(item->brief, sizeof(item->brief), "is down%s", added);
    if (names[0] != '\0')
        add_text(item, " (%s)", names);
}

/* Copies the name with which a clause of checks/host.c begins, and the blank after it. */
static bool read_item_name(const char *clause, char name[TEXT_SIZE])
{
    for (const char *at = clause; *at != '\0' && *at != ';'; at++)
        if (text_starts_with(at, " is ") || text_starts_with(at, " are ") ||
            text_starts_with(at, " has ") || text_starts_with(at, " does "))
            return text_format(name, TEXT_SIZE, "%.*s ", (int)(at - clause), clause);
    return false;
}

/* The log only counts items. Their names come from the text that the receiver knows, and only a
 * complete new text shows that one is gone. */
static void add_recovered_items(const struct notify_message *m, const char *known,
                                const struct problem *row, struct notice_item *item)
{
    const struct core *core = m->view->core;
    char name[TEXT_SIZE];
    text_format(name, sizeof(name),
                "%s: ", core_check_name(core, core_check(core, row->finding->check)));
    known += text_starts_with(known, name) ? strlen(name) : 0;
    for (; *known != '\0' && strstr(row->text, "…") == NULL; known += strspn(known, "; ")) {
        if (read_item_name(known, name) && strstr(row->text, name) == NULL &&
            strstr(item->text, name) == NULL)
            add_text(item, "%sis ok again; ", name);
        known += strcspn(known, ";");
    }
    if (item->text[0] == '\0')
        add_text(item, "fewer items %s; ",
                 m->receiver->severity == EPHOR__STATE__STATE_CRITICAL ? "are critical" : "fail");
    add_text(item, "still %s: ", state_name(row->state));
}

/* A receiver may not hear of the cause, so a consequence names it, and has its advice. */
static void write_lasting(const struct notify_message *m, const struct notify_problem *problem,
                          struct notice_item *item)
{
    static const char *const handled[] = {"", "acknowledged", "in downtime", "in maintenance",
                                          "tolerated"};
    struct problem rows[2];
    const struct problem *row = describe(m, problem, &rows[0]);
    const struct problem *root =
        problem->cause == NULL ? NULL : describe(m, notify_root(problem), &rows[1]);
    root = root == NULL ? row : root;
    if (m->due->has_improved && item->before == STATE_CRITICAL &&
        problem->state != STATE_CRITICAL &&
        (problem->items.failing == 0 ||
         problem->items.failing >= told_of(m, problem)->items.failing))
        add_text(item, "no longer critical, but %s: ", state_name(problem->state));
    else if (m->due->has_improved && row != NULL)
        add_recovered_items(m, told_of(m, problem)->text, row, item);
    if (notify_is_handled(m->receiver, problem))
        add_text(item, "(%s) ", handled[problem->quiet]);
    if (row == NULL) {
        add_text(item, "still %s", state_name(problem->state));
        return;
    }
    if (root != row && row->finding->link != LINK_ALIKE && !text_has_word(row->text, root->object))
        add_text(item, "caused by %s; ", root->object);
    item->is_predicate = row->is_predicate && item->text[0] == '\0';
    add_text(item, "%s", row->text);
    if (root == row && row->finding != NULL)
        add_consequences(m, row, problem->source, item);
    bool has_own_advice =
        root->diagnosis.next[0] == '\0' ||
        (root != row && row->finding->link == LINK_ALIKE && row->diagnosis.next[0] != '\0');
    text_copy_words(item->advice, sizeof(item->advice),
                    (has_own_advice ? row : root)->diagnosis.next);
    if (row->finding == NULL)
        return;
    notice_output_write(m->view, row->finding->check, item);
    struct notes notes = finding_notes(m->view, row->finding);
    if (notes.runbook[0] == '\0' && root->finding != NULL)
        notes.runbook = finding_notes(m->view, root->finding).runbook;
    text_copy(item->description, sizeof(item->description), notes.description);
    text_copy(item->runbook, sizeof(item->runbook), notes.runbook);
}

static const Ephor__ProblemRecord *record_of(const struct notify_message *m,
                                             const struct notify_problem *problem)
{
    return problem_records_find(&m->view->feed->machine.problems, problem->object);
}

static void write_end(const struct notify_message *m, const struct notify_problem *problem,
                      struct notice_item *item)
{
    static const char *const ends[] = {[END_RECOVERED] = "is ok again",
                                       [END_STOPPED] = "is stopped on request",
                                       [END_UNMEASURED] = "is no longer checked",
                                       [END_REMOVED] = "is no longer monitored",
                                       [END_RENAMED] = "is no longer monitored under this name",
                                       [END_MERGED] = "is ok again"};
    enum problem_end end = (enum problem_end)problem->course.end;
    const Ephor__ProblemRecord *record = record_of(m, problem);
    if (problem->state != STATE_OK)
        add_text(item, problem->state == STATE_UNKNOWN ? "can no longer be measured"
                                                       : "is no longer critical");
    else if (end == END_RENAMED && record != NULL)
        add_text(item, "is now monitored as %s", record->successor);
    else
        add_text(item, "%s", ends[end]);
    item->is_abandoned = problem->state == STATE_OK ? end != END_RECOVERED && end != END_MERGED
                                                    : problem->state == STATE_UNKNOWN;
}

static void write_ended(const struct notify_message *m, const struct notify_problem *problem,
                        struct notice_item *item)
{
    const struct notified_problem *told = told_of(m, problem);
    const Ephor__ProblemRecord *record = record_of(m, problem);
    const char *check = told->name[0] == '\0' ? NULL : strrchr(problem->object, '/');
    int64_t began_ms = told->since_wall_ms != 0 ? told->since_wall_ms : told->first_wall_ms;
    char age[32];
    if (problem->course.since_wall_ms > told->first_wall_ms && told->since_wall_ms != 0)
        began_ms = problem->course.since_wall_ms; /* It has ended and begun again since. */
    if (problem->state != STATE_OK && problem->course.better_wall_ms != 0)
        item->since_wall_ms = problem->course.better_wall_ms;
    item->state = STATE_OK;
    item->is_predicate = check == NULL;
    if (check != NULL)
        add_text(item, "%s ", check + 1);
    write_end(m, problem, item);
    if (item->since_wall_ms > began_ms)
        add_text(item, item->is_abandoned ? "; it had failed for %s" : " after %s",
                 text_from_age(age, sizeof(age), item->since_wall_ms - began_ms));
    if (problem->state == STATE_WARNING)
        add_text(item, ", but has a warning");
    text_copy(item->brief, sizeof(item->brief), item->text);
    if (told->text[0] != '\0')
        add_text(item, "; the problem was \"%s\"", told->text);
    if (told->is_consequence && record != NULL && record->cause[0] != '\0' &&
        !text_has_word(told->text, record->cause))
        add_text(item, ", caused by %s", record->cause);
    if (told->is_missed)
        add_text(item, "; the message about it may not have arrived");
}

static void write_acknowledged(const struct notify_message *m, const struct notify_problem *problem,
                               struct notice_item *item)
{
    const struct finding *f = notify_finding_of(m->view, problem);
    const struct silence *ack = f == NULL ? NULL : f->silence;
    const struct notified_problem *told = told_of(m, problem);
    item->is_predicate = true;
    add_text(item, "is acknowledged");
    if (ack != NULL)
        add_text(item, " by %s%s%s", ack->author, ack->reason[0] != '\0' ? ": " : "", ack->reason);
    text_copy_words(item->brief, sizeof(item->brief), item->text);
    if (told->text[0] != '\0')
        add_text(item, "; the problem is \"%s\"", told->text);
}

/* A warning that has lasted for days was not the reason for the actions of those days. */
static bool may_cause_actions(const struct core *core, const struct notify_problem *problem)
{
    int32_t check = core_find_check(core, problem->object);
    return check == NONE || (check_has_power(core_check(core, check)) &&
                             health_of_check(core, check).serving != SERVING_YES);
}

static void add_history(const struct notify_message *m, uint32_t i, struct notice_item *item)
{
    const struct notify_problem *problem = problem_at(m, i);
    const struct notified_problem *told = told_of(m, problem);
    const struct finding *f = notify_finding_of(m->view, problem);
    char first[TEXT_SIZE] = "";
    if (may_cause_actions(m->view->core, problem))
        notify_history_actions(m->view, problem->service, problem->node,
                               told != NULL && told->since_wall_ms != 0
                                   ? told->since_wall_ms
                                   : problem->course.since_wall_ms,
                               item->actions);
    int32_t service = i == 0 && f != NULL && m->due->kind != NOTICE_ACKNOWLEDGEMENT
                          ? notify_history_first(m->view, f, first)
                          : NONE;
    if (service != NONE && selects(m, service, NONE))
        add_text(item, "; %s", first);
}

static void write_item(const struct notify_message *m, uint32_t i, struct notice_item *item)
{
    const struct core *core = m->view->core;
    const struct notify_problem *problem = problem_at(m, i);
    const struct notified_problem *told = told_of(m, problem);
    *item = (struct notice_item){.state = problem->state,
                                 .before = told == NULL ? STATE_OK : notified_last_state(told),
                                 .edition = edition_of(m, i),
                                 .edition_before = told == NULL ? 0 : told->edition,
                                 .since_wall_ms = notify_state_since_ms(problem)};
    write_name(m, problem, item->object);
    if (problem->service != NONE)
        text_copy(item->service, sizeof(item->service),
                  service_name(core_service(core, problem->service)));
    if (problem->node != NONE && strcmp(item->object, item->service) != 0)
        text_copy(item->node, sizeof(item->node), core_node(core, problem->node)->name);
    const Ephor__ProblemRecord *record = record_of(m, problem);
    if (problem->service == NONE && problem->node == NONE && record != NULL) {
        text_copy(item->service, sizeof(item->service), record->service);
        if (strcmp(item->object, item->service) != 0)
            text_copy(item->node, sizeof(item->node), record->node);
    }
    if (is_only_renewed(m, i))
        item->state = item->before;
    if (is_over(m, i))
        write_ended(m, problem, item);
    else if (m->due->kind == NOTICE_ACKNOWLEDGEMENT)
        write_acknowledged(m, problem, item);
    else
        write_lasting(m, problem, item);
    add_history(m, i, item);
}

/* The node that a script for Nagios wants to hear of; of a service that is nowhere, its first. */
static int32_t place_of(const struct core *core, const struct notify_problem *problem)
{
    if (problem->node != NONE || problem->service == NONE)
        return problem->node;
    const struct service *s = core_service(core, problem->service);
    int32_t member = s->active != NONE ? s->active : s->member_count > 0 ? s->member_first : NONE;
    return member == NONE ? NONE : core_member(core, member)->node;
}

static struct notice_past write_past(const struct notify_message *m)
{
    const struct view *view = m->view;
    const struct notify_problem *problem = problem_at(m, 0);
    const struct notified_problem *told = told_of(m, problem);
    told = told != NULL && told->is_missed ? NULL : told;
    struct notice_past past = {.before = told == NULL ? STATE_OK : notified_last_state(told),
                               .times = told == NULL ? 1 : told->times + 1};
    struct object object;
    struct observed result;
    int32_t check = NONE;
    int32_t node = place_of(view->core, problem);
    if (node != NONE) {
        text_copy(past.node, sizeof(past.node), core_node(view->core, node)->name);
        text_copy(past.address, sizeof(past.address), core_node(view->core, node)->address);
    }
    if (object_find(view->core, problem->object, &object))
        check = notify_check_of(view->core, &object);
    if (check == NONE)
        return past;
    past.attempts =
        is_over(m, 0) ? core_check(view->core, check)->rise : core_check(view->core, check)->fall;
    if (view_result(view, check, &result))
        text_copy(past.figures, sizeof(past.figures), result.perfdata);
    return past;
}

/* Marks the service of a problem, or those on its node, and the services among its consequences. */
static void mark_services(const struct view *view, const struct notify_problem *problem,
                          bool *is_concerned)
{
    const struct core *core = view->core;
    const struct finding *own = notify_finding_of(view, problem);
    if (problem->service != NONE)
        is_concerned[problem->service] = true;
    else if (problem->node != NONE)
        for (int32_t i = core_node(core, problem->node)->members; i != NONE;
             i = core_member(core, i)->next_on_node)
            is_concerned[core_member(core, i)->service] = true;
    for (uint32_t i = problem->source + 1; own != NULL && i < view->problem_total; i++) {
        const struct finding *f = &view->findings[view->order[i]];
        if (&view->findings[f->root] != own)
            break;
        if (f->about.service != NONE)
            is_concerned[f->about.service] = true;
    }
}

/* Those who look after a node need to know whether the services on it still work. */
static bool is_of_receiver(const struct notify_message *m, int32_t service)
{
    const struct service *s = core_service(m->view->core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (selects(m, service, core_member(m->view->core, i)->node))
            return true;
    return selects(m, service, NONE);
}

static void write_impact(const struct notify_message *m, char text[LINE_SIZE])
{
    int32_t count = core_service_count(m->view->core);
    bool *is_concerned = calloc((size_t)count + 1, sizeof(bool));
    text[0] = '\0';
    if (is_concerned == NULL)
        return;
    for (uint32_t i = 0; i < m->due->count; i++)
        mark_services(m->view, problem_at(m, i), is_concerned);
    for (int32_t i = 0; i < count && m->receiver->n_select > 0; i++)
        is_concerned[i] = is_concerned[i] && is_of_receiver(m, i);
    view_describe_impact(m->view, is_concerned, text);
    free(is_concerned);
}

/* What is over is the news of its message, and gets up to half of the room. */
void notify_message_write(const struct notify_message *m, struct notice *notice,
                          struct notice_item items[NOTICE_ITEMS_MAX])
{
    uint32_t lasting = m->due->count - m->due->ended;
    uint32_t reserved = m->due->ended < NOTICE_ITEMS_MAX / 2 ? m->due->ended : NOTICE_ITEMS_MAX / 2;
    notice->items = items;
    notice->item_total = m->due->count;
    notice->ended_total = m->due->ended;
    notice->has_improved = m->due->has_improved;
    notice->item_count = 0;
    for (uint32_t i = 0; i < m->due->count && notice->item_count < NOTICE_ITEMS_MAX; i++)
        if (i >= lasting || notice->item_count < NOTICE_ITEMS_MAX - reserved)
            write_item(m, i, &items[notice->item_count++]);
    notice_output_limit(items, notice->item_count);
    notice->past = write_past(m);
    write_impact(m, notice->impact);
}

static bool is_view_only(const struct core *core, const char *key)
{
    struct object object;
    return !object_find(core, key, &object) || !object_has_problem(core, &object);
}

/* A reminder may cover several incidents. login/link_routes.c serves the link. */
void notify_message_link(const struct notify_message *m, const struct ticket_key *key,
                         struct notice *notice)
{
    const struct core *core = m->view->core;
    char path[TICKET_TEXT_SIZE + 16] = "/ack?link=";
    uint64_t first = UINT64_MAX, last = 0;
    if (key->lifetime_ms == 0 || core->rules < RULES_TICKETS ||
        m->due->kind == NOTICE_ACKNOWLEDGEMENT)
        return;
    for (uint32_t i = 0; i < m->due->count - m->due->ended && i < NOTICE_ITEMS_MAX; i++) {
        const char *name = problem_at(m, i)->object;
        const struct notified_problem *told = told_of(m, problem_at(m, i));
        uint64_t incident = told == NULL || told->is_missed || m->due->reassigns ? m->due->incident
                                                                                 : told->incident;
        struct object object;
        if ((object_find(core, name, &object) && object_cannot_be_silenced(core, &object)) ||
            (core->rules < RULES_HEALTH && is_view_only(core, name)))
            continue;
        first = incident < first ? incident : first;
        last = incident > last ? incident : last;
    }
    if (last == 0)
        return;
    struct ticket ticket = {.id = ticket_new_id(notice->wall_ms), .number = first << 32 | last};
    text_copy(ticket.subject, sizeof(ticket.subject), m->receiver->name);
    ticket_write(key, &ticket, path + strlen(path));
    url_join(notice->ack_url, sizeof(notice->ack_url), m->view->feed->page_url, path);
}

/* ---------------------------------------------------------------- the record */

struct record_item {
    Ephor__NotifiedItem item;
    Ephor__NotifiedDetails details;
    char name[ID_SIZE], text[TEXT_SIZE];
};

static enum notified_target target_of(const struct notify_message *m,
                                      const struct notify_problem *problem)
{
    const struct finding *f = notify_finding_of(m->view, problem);
    if (f == NULL || problem->state != STATE_CRITICAL)
        return TARGET_UNRECORDED;
    return f->is_of_check && view_check_serves(m->view->core, f->check) ? TARGET_SERVES
                                                                        : TARGET_FAILS;
}

/* Only what a message can list keeps its text, so that the entry stays small. */
static void fill_record(const struct notify_message *m, uint32_t i, struct record_item *to)
{
    const struct notify_problem *problem = problem_at(m, i);
    struct problem described;
    ephor__notified_item__init(&to->item);
    to->item.object = (char *)(uintptr_t)problem->object;
    to->item.state = is_over(m, i) ? EPHOR__STATE__STATE_OK : (Ephor__State)problem->state;
    if (is_only_renewed(m, i))
        to->item.state = (Ephor__State)notified_last_state(told_of(m, problem));
    if (is_over(m, i) || is_only_renewed(m, i) || m->view->core->rules < RULES_TRUTHFUL)
        return;
    ephor__notified_details__init(to->item.details = &to->details);
    write_name(m, problem, to->name);
    if (strcmp(to->name, problem->object) != 0)
        to->details.name = to->name;
    const struct problem *row = i < NOTICE_ITEMS_MAX ? describe(m, problem, &described) : NULL;
    if (row != NULL && row->is_predicate)
        text_format_words(to->text, sizeof(to->text), "%s %s", row->object, row->text);
    else if (row != NULL)
        text_copy_words(to->text, sizeof(to->text), row->text);
    to->details.text = to->text;
    to->details.since_wall_ms = notify_state_since_ms(problem);
    to->details.consequence = problem->cause != NULL;
    if (m->view->core->rules < RULES_HEALTH)
        return;
    to->details.news_ms = problem->news_ms;
    to->details.edition = edition_of(m, i);
    to->details.failing_items = problem->items.failing;
    to->details.critical_items = problem->items.critical;
    to->details.only_items = m->due->has_improved;
    to->details.impact = target_of(m, problem);
    to->details.view_only = is_view_only(m->view->core, problem->object);
}

/* A partial recovery only mentions what lasts. If that is handled or has become worse, its news is
 * still pending. */
static bool is_only_mentioned(const struct notify_message *m, uint32_t i)
{
    const struct notify_problem *problem = problem_at(m, i);
    if (is_over(m, i) || m->due->has_improved || m->due->kind == NOTICE_ACKNOWLEDGEMENT ||
        is_only_renewed(m, i))
        return false;
    return notify_is_handled(m->receiver, problem) || notify_is_mute(problem) ||
           (m->due->ended > 0 && m->receiver->kind != EPHOR__RECEIVER_KIND__ALERTMANAGER &&
            notify_has_news(m->receiver, told_of(m, problem), problem, m->view->now_wall_ms));
}

Ephor__Notification *notify_message_record(const struct notify_message *m)
{
    Ephor__Notification told = EPHOR__NOTIFICATION__INIT, *copy = NULL;
    struct record_item *items = calloc(m->due->count + 1, sizeof(*items));
    told.items = calloc(m->due->count + 1, sizeof(Ephor__NotifiedItem *));
    for (uint32_t i = 0; items != NULL && told.items != NULL && i < m->due->count; i++) {
        if (m->due->is_of_former || is_only_mentioned(m, i))
            continue;
        fill_record(m, i, &items[i]);
        told.items[told.n_items++] = &items[i].item;
    }
    told.receiver = m->receiver->name;
    told.number = m->due->number;
    told.acknowledges = m->due->kind == NOTICE_ACKNOWLEDGEMENT;
    told.reminder = m->due->kind == NOTICE_REMINDER || told.acknowledges || m->due->is_of_former;
    told.reassigns = m->due->reassigns;
    told.is_of_former = m->due->is_of_former;
    if (m->view->core->rules >= RULES_TRUTHFUL)
        told.incident = m->due->incident;
    if (items != NULL && told.items != NULL)
        copy = message_copy(&told);
    free(items);
    free((void *)told.items);
    return copy;
}
