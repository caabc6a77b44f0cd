/* Controllers that run on nodes share their power, their pauses and their network cable. */
#include "tests/sim/whole.h"

void whole_machines_assign(struct whole *whole)
{
    for (int32_t id = 1; id <= whole->controllers_count && whole->profile.is_hosted; id++)
        whole->controllers[id].host = &whole->nodes[(id - 1) % whole->profile.nodes];
}

static void follow_host(struct whole_controller *c)
{
    struct sim_world *world = c->whole->world;
    if (c->host->is_down) {
        whole_controller_power_off(c);
    } else if (c->host->is_paused) {
        sim_server_stop(world, c->server, WHOLE_NEVER_US);
        whole_process_stop(&c->actor);
        whole_process_stop(&c->checker);
    } else if (c->server->state == SIM_CRASHED) {
        sim_server_start(world, c->server);
    } else {
        sim_server_continue(world, c->server);
    }
    if (!c->host->is_paused) {
        whole_process_continue(&c->actor);
        whole_process_continue(&c->checker);
    }
}

void whole_machine_changed(struct whole_node *node)
{
    for (int32_t id = 1; id <= node->whole->controllers_count; id++)
        if (node->whole->controllers[id].host == node)
            follow_host(&node->whole->controllers[id]);
}

/* ---- cables */

bool whole_machine_has_carrier(const struct whole_node *node)
{
    return !node->lacks_link && (!node->is_unplugged || node->whole->link.hides_cable);
}

bool whole_machine_is_cut_off(const struct whole_node *node)
{
    return node->is_unplugged || node->is_deaf ||
           (node->lacks_link && node->whole->link.uses_second);
}

bool whole_machine_has_clients(const struct whole_node *node)
{
    return !node->is_unplugged && !node->is_deaf && !node->lacks_link;
}

bool whole_controller_is_unplugged(const struct whole_controller *controller)
{
    return controller->host != NULL && controller->host->is_unplugged;
}

bool whole_cable_separates(const struct whole_controller *controller,
                           const struct whole_node *machine)
{
    if (controller->host == machine)
        return machine != NULL && machine->is_deaf;
    return controller->whole->is_filtered || controller->whole->link.is_split ||
           (controller->host != NULL && whole_machine_is_cut_off(controller->host)) ||
           (machine != NULL && whole_machine_is_cut_off(machine));
}

bool whole_path_is_cut(const struct whole_controller *controller, const struct whole_node *node,
                       bool is_up)
{
    const struct whole *whole = controller->whole;
    return whole_cable_separates(controller, node) ||
           (is_up ? whole->cut_to : whole->cut_from)[controller->id][node->index];
}

/* Raft uses the same cable. Another accident that heals its links may end this cut early. */
void whole_machines_cut_log(struct whole *whole)
{
    sim_net_heal(whole->world);
    for (int32_t a = 1; a <= whole->controllers_count; a++)
        for (int32_t b = 1; b <= whole->controllers_count; b++)
            whole->world->cut[a][b] = a != b && (whole->is_port_closed ||
                                                 whole_cable_separates(&whole->controllers[a],
                                                                       whole->controllers[b].host));
}

void whole_machine_set_unplugged(struct whole_node *node, bool is_unplugged)
{
    struct whole *whole = node->whole;
    if (node->is_unplugged == is_unplugged)
        return;
    whole_trace(whole, "the cable of %s is %s", node->name, is_unplugged ? "pulled" : "plugged in");
    whole->totals->unplugged += is_unplugged;
    node->is_unplugged = is_unplugged;
    if (!whole->profile.is_external)
        whole_machines_cut_log(whole);
}

void whole_machines_set_filtered(struct whole *whole, bool is_filtered)
{
    if (whole->is_filtered == is_filtered)
        return;
    whole_trace(whole, "the packet filter is %s", is_filtered ? "closed" : "opened");
    whole->is_filtered = is_filtered;
    whole_machines_cut_log(whole);
}
