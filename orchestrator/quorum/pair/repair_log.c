#include "orchestrator/quorum/pair/repair_log.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/pair/repair_file.h"
#include "orchestrator/quorum/quorum.h"

#include <stdlib.h>
#include <string.h>

enum { RECORDS_MAX = 1024, RETRY_MS = 1000 };

struct repair *repair_log_find(const struct repair_log *log, const char *vip, const char *service,
                               const char *node)
{
    for (size_t i = 0; i < log->count; i++) {
        struct repair *r = &log->list[i];
        if (strcmp(r->vip, vip) == 0 && strcmp(r->service, service) == 0 &&
            strcmp(r->node, node) == 0)
            return r;
    }
    return NULL;
}

static struct repair *append(struct repair_log *log, const char *vip, const char *service,
                             const char *node)
{
    struct repair *list =
        log->count == RECORDS_MAX ? NULL : realloc(log->list, (log->count + 1) * sizeof(*list));
    if (list == NULL)
        return NULL;
    log->list = list;
    struct repair *r = &list[log->count++];
    if (log->count == RECORDS_MAX)
        log_error("repair",
                  "no more than %d objects are repaired without a leader: start the other "
                  "controller, or run 'ephorctl cluster takeover'",
                  RECORDS_MAX);
    *r = (struct repair){.count = 0};
    text_copy(r->vip, sizeof(r->vip), vip);
    text_copy(r->service, sizeof(r->service), service);
    text_copy(r->node, sizeof(r->node), node);
    return r;
}

struct repair *repair_log_add(struct repair_log *log, const char *vip, const char *service,
                              const char *node)
{
    struct repair *r = repair_log_find(log, vip, service, node);
    if (r == NULL)
        r = append(log, vip, service, node);
    if (r == NULL)
        return NULL;
    budget_spend(&r->times, now_mono_ms());
    r->count++;
    r->version = ++log->version;
    r->is_open = true;
    return r;
}

bool repair_log_has_failure(const struct repair_log *log)
{
    for (size_t i = 0; i < log->count; i++)
        if (log->list[i].has_failed && now_mono_ms() - log->list[i].failing_ms < FAILED_CHECK_MS)
            return true;
    return false;
}

/* ---------------------------------------------------------------- the file */

struct repair_message {
    Ephor__Repair message;
    int64_t wall_ms[BUDGET_MAX];
};

static Ephor__Repair *describe(struct repair *r, struct repair_message *to)
{
    Ephor__Repair *m = &to->message;
    ephor__repair__init(m);
    m->vip = r->vip;
    m->service = r->service;
    m->node = r->node;
    m->text = r->text;
    m->count = r->count;
    m->wall_ms = to->wall_ms;
    for (; m->n_wall_ms < r->times.count; m->n_wall_ms++)
        m->wall_ms[m->n_wall_ms] = now_wall_ms() - (now_mono_ms() - r->times.at_ms[m->n_wall_ms]);
    return m;
}

void repair_log_save(struct repair_log *log)
{
    if (log->version == log->stored_version || log->writing_version != 0 ||
        now_mono_ms() < log->retry_ms)
        return;
    Ephor__Repairs all = EPHOR__REPAIRS__INIT;
    struct repair_message *messages = calloc(log->count + 1, sizeof(*messages));
    all.repairs = calloc(log->count + 1, sizeof(Ephor__Repair *));
    PRE(messages != NULL && all.repairs != NULL);
    for (size_t i = 0; i < log->count; i++)
        all.repairs[all.n_repairs++] = describe(&log->list[i], &messages[i]);
    if (repair_file_save(log->file, &all))
        log->writing_version = log->version;
    free(all.repairs);
    free(messages);
}

static void on_saved(void *data, bool is_stored)
{
    struct quorum *q = data;
    struct repair_log *log = &q->repairs.log;
    if (is_stored)
        log->stored_version = log->writing_version;
    log->writing_version = 0;
    log->retry_ms = is_stored ? 0 : now_mono_ms() + RETRY_MS;
    if (is_stored && q->pair.is_leaderless)
        q->repairs.send_orders(q, true);
}

/* Only the wall clock outlasts a boot. A time that cannot be right counts as now. */
static void recall(struct repair_log *log, const Ephor__Repair *m)
{
    struct repair *r = m->count == 0 ? NULL : append(log, m->vip, m->service, m->node);
    int64_t wall_ms = now_wall_ms();
    if (r == NULL)
        return;
    r->count = m->count;
    text_copy(r->text, sizeof(r->text), m->text);
    for (size_t i = m->n_wall_ms; i-- > 0;) {
        bool is_past = m->wall_ms[i] > 0 && m->wall_ms[i] < wall_ms;
        budget_spend(&r->times, now_mono_ms() - (is_past ? wall_ms - m->wall_ms[i] : 0));
    }
}

void repair_log_open(struct repair_log *log, struct quorum *q, const char *state_dir)
{
    log->file = repair_file_new(q->loop, state_dir, on_saved, q);
    Ephor__Repairs *all = repair_file_load(log->file);
    for (size_t i = 0; all != NULL && i < all->n_repairs; i++)
        recall(log, all->repairs[i]);
    ephor__repairs__free_unpacked(all, NULL);
}

void repair_log_close(struct repair_log *log)
{
    if (log->file != NULL)
        repair_file_free(log->file);
    free(log->list);
    *log = (struct repair_log){.file = NULL};
}

/* ---------------------------------------------------------------- the journal */

/* The leader may have been lost again meanwhile, so the record may have further repairs. */
static void on_applied(struct quorum *q, int err, uint64_t index)
{
    struct repair_log *log = &q->repairs.log;
    uint32_t count = log->proposed_count;
    (void)index;
    log->proposed_count = 0;
    if (err != ERR_OK)
        return;
    struct repair *first = &log->list[0];
    first->count -= count;
    while (first->times.count > first->count)
        first->times.count--;
    if (first->count == 0)
        memmove(first, first + 1, --log->count * sizeof(*first));
    log->version++;
}

void repair_log_propose(struct quorum *q)
{
    struct repair_log *log = &q->repairs.log;
    const struct core *core = q->machine.core;
    struct repair_message message;
    if (log->count == 0 || log->proposed_count != 0 || q->leader == 0 || q->pair.is_leaderless ||
        core == NULL || core->rules < RULES_ALONE)
        return;
    Ephor__Repair *m = describe(&log->list[0], &message);
    int32_t service = core_find_service(core, m->service);
    m->controller = q->controller_name;
    if (service != NONE)
        m->recent = budget_used(&log->list[0].times, now_mono_ms(),
                                service_settings(core_service(core, service))->restart_window_ms);
    log->proposed_count = m->count;
    proposals_add(q, PROPOSAL_FORWARDED, FACT_OF(REPAIR, repair, m), NULL, 0, on_applied);
}
