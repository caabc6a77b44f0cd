#include "tests/sim/whole_repairs.h"

#include "orchestrator/core/rules/budget.h"
#include "orchestrator/quorum/pair/repair_file.h"
#include "tests/sim/whole_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { WRITE_US = 30000, REPAIRED_MS = 8000 };
enum { WINDOW_MS = 17000 }; /* restart_window, less the time in which a restart may begin */

/* ---- the file */

struct repair_file {
    struct whole_controller *controller;
    repair_file_cb *cb;
    void *data;
    struct whole_blob written;
};

struct repair_file *repair_file_new(struct loop *loop, const char *state_dir, repair_file_cb *cb,
                                    void *data)
{
    struct whole_controller *c = ((struct process *)loop)->controller;
    struct repair_file *file = whole_alloc(c->whole, sizeof(*file));
    (void)state_dir;
    *file = (struct repair_file){.controller = c, .cb = cb, .data = data};
    return file;
}

void repair_file_free(struct repair_file *file)
{
    file->cb = NULL;
}

static Ephor__Repairs *read_file(const struct whole_controller *c)
{
    return ephor__repairs__unpack(NULL, c->repairs.size, c->repairs.bytes);
}

Ephor__Repairs *repair_file_load(const struct repair_file *file)
{
    return read_file(file->controller);
}

static void on_written(struct whole_call *call)
{
    struct repair_file *file = call->data;
    file->controller->repairs.bytes = file->written.bytes;
    file->controller->repairs.size = file->written.size;
    if (file->cb != NULL)
        file->cb(file->data, true);
}

bool repair_file_save(struct repair_file *file, const Ephor__Repairs *repairs)
{
    struct whole_controller *c = file->controller;
    file->written.bytes = whole_alloc(c->whole, ephor__repairs__get_packed_size(repairs) + 1);
    file->written.size = ephor__repairs__pack(repairs, file->written.bytes);
    whole_call_in(c->whole, WRITE_US, &c->quorum, NULL, on_written, file);
    return true;
}

/* ---- invariants */

static void check_stored(const struct whole_controller *c, const struct whole_node *node, char kind,
                         int32_t number)
{
    Ephor__Repairs *all = read_file(c);
    bool is_stored = false;
    for (size_t i = 0; i < all->n_repairs; i++) {
        const char *name = kind == 'v' ? all->repairs[i]->vip : all->repairs[i]->service;
        bool is_named =
            kind == 'v' && c->whole->profile.has_role_lease && number == whole_role_vip(c->whole)
                ? strcmp(name, "s1.role") == 0
                : name[0] == kind && strtol(name + 1, NULL, 10) == number + 1;
        is_stored |= is_named && strcmp(all->repairs[i]->node, node->name) == 0;
    }
    ephor__repairs__free_unpacked(all, NULL);
    if (!is_stored)
        sim_broken(c->whole->world, "JOURNALED", "%u repairs %c%d on %s, and has not stored that",
                   c->id, kind, number + 1, node->name);
}

/* Has another controller gone on alone, without this one knowing? */
static bool is_superseded(const struct whole_controller *c)
{
    for (uint32_t id = 1; id <= (uint32_t)c->whole->controllers_count; id++)
        if (id != c->id && whole_members_is_alone(&c->whole->controllers[id]))
            return true;
    return false;
}

static bool has_data(const struct whole *whole, int32_t service)
{
    return whole->profile.is_active_only[service] || whole->profile.has_roles[service];
}

static int32_t find_crowd_vip(const struct whole_node *node, const char *word)
{
    char address[ADDRESS_SIZE];
    for (int32_t vip = 0; vip < node->whole->profile.crowd_vips; vip++) {
        kernel_address_text(&node->kernel, vip + 1, address);
        if (strncmp(word, address, strlen(address)) == 0 && word[strlen(address)] == '@')
            return vip;
    }
    return NONE;
}

/* After a takeover that it has missed, a keeper relies on the probe alone, as SECURITY.md says. */
void whole_repairs_check_hold(struct whole_controller *c, const struct whole_node *node,
                              uint64_t epoch, const char *line)
{
    struct whole *whole = c->whole;
    for (const char *word = line; (word = strpbrk(word, "+^")) != NULL; word++) {
        if (whole->crowd != NULL) {
            check_stored(c, node, 'v', find_crowd_vip(node, word + 1));
            continue;
        }
        int32_t vip = whole_vip_of(whole, word + 1);
        check_stored(c, node, 'v', vip);
        if (is_superseded(c) && word[-1] == '?' && !has_data(whole, vip % whole->profile.services))
            whole->nodes[node->index].superseded_epoch[vip] = epoch;
    }
}

void whole_repairs_check_restart(struct whole_controller *c, const struct whole_node *node,
                                 int32_t service)
{
    struct whole *whole = c->whole;
    struct budget *restarts = &c->repairs.restarts[service][node->index];
    int64_t now_ms = whole->world->now_us / 1000;
    check_stored(c, node, 's', service);
    budget_spend(restarts, now_ms);
    uint32_t own = budget_used(restarts, now_ms, WINDOW_MS), all = 0;
    for (int32_t id = 1; id <= whole->controllers_count; id++)
        all += budget_used(&whole->controllers[id].repairs.restarts[service][node->index], now_ms,
                           WINDOW_MS);
    if (all > whole->profile.restart_budget &&
        !whole_excuse(whole, EXCEPTION_SEPARATE_BUDGETS, own <= whole->profile.restart_budget))
        sim_broken(whole->world, "BUDGET", "%u restarts s%d too often", c->id, service + 1);
    if (whole->profile.has_roles[service] || (has_data(whole, service) && is_superseded(c)))
        sim_broken(whole->world, "ONE-PRIMARY", "%u restarts s%d without a leader", c->id,
                   service + 1);
}

/* ---- the standby is dead, and the active machine has further faults */

static void await_service(const struct stage *s, const char *what)
{
    for (int at = 0; at < REPAIRED_MS && !whole_is_served(s->whole, 0); at += 10)
        stage_run_for(s, 10);
    if (!whole_is_served(s->whole, 0))
        sim_broken(s->whole->world, "ACTS-IF-POSSIBLE", "s1 stays down after %s", what);
}

void whole_repairs_run(const struct stage *s)
{
    s->standby->is_destroyed = true;
    whole_node_crash(s->standby);
    stage_watch(s, stage_between(s, 10, 2000), "the standby lost power");
    whole_node_remove(s->active, 0);
    await_service(s, "its address was deleted");
    if (stage_between(s, 0, 1) == 0) {
        whole_node_crash(s->active);
        stage_run_for(s, stage_between(s, 10, 2000));
        whole_node_boot(s->active);
        await_service(s, "a reboot");
    }
    s->active->services[0] = WHOLE_DEAD;
    await_service(s, "a crash");
    s->active->is_broken[0] = true;
    s->active->services[0] = WHOLE_DEAD;
    stage_watch(s, 18000, "the service broke for good");
    s->active->is_broken[0] = s->standby->is_destroyed = false;
    whole_node_boot(s->standby);
    stage_run_for(s, REPAIRED_MS);
    if (s->near->repairs.size != 0)
        sim_broken(s->whole->world, "JOURNALED", "the repairs do not enter the journal");
}
