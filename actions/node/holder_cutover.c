/* A pin is a copy of the address on lo. It cannot be on the real device: IPv6 allows an address
 * there only once, and Keepalived gives up as master when any copy there is deleted. The copy has
 * Ephor's mark, so the first line without the pin deletes it, with any version of the program.
 *
 * A block is a closed guard. The leading session renews it even without its channel. It has a
 * timeout because the next leader may never learn of it. */
#include "actions/node/holder_cutover.h"

#include "actions/node/holder_answers.h"
#include "actions/node/holder_leases.h"
#include "actions/node/holder_ports.h"

enum { BLOCK_MS = 15000, RENEW_MS = 1000 };

static struct node_address copy_address(const struct lease *lease)
{
    struct node_address address = lease->address;
    text_copy(address.device, sizeof(address.device), "lo");
    return address;
}

static struct lease *find_copy(struct holder *holder, const struct lease *lease)
{
    struct node_address address = copy_address(lease);
    return holder_find(holder, &address);
}

bool holder_read_cutover(struct holder *holder, char *word)
{
    struct node_address address;
    bool is_valid = holder_parse_address(holder_next_word(&word, "/"), &address);
    enum cutover_task task = TASK_LOOK;
    while (task < TASK_COUNT && strcmp(word, cutover_task_name(task)) != 0)
        task++;
    if (!is_valid || task == TASK_COUNT) {
        holder_say(holder, "error malformed cut-over");
        return true;
    }
    struct lease *lease = holder_add(holder, &address);
    if (lease == NULL)
        return false;
    address = copy_address(lease);
    struct lease *copy = holder_add(holder, &address);
    if (copy == NULL)
        return false;
    lease->cutover.task = task;
    copy->cutover.is_copy = task >= TASK_PIN && copy != lease;
    return true;
}

static const char *find_problem(const struct holder *holder, const struct lease *lease)
{
    if (lease->is_forbidden)
        return "its /etc/ephor-gate.conf does not allow the address";
    if (node_address_is_link_local(&lease->address) || strcmp(lease->address.device, "lo") == 0)
        return "an address on lo or a link-local one cannot be pinned";
    if (!holder->can_guard)
        return "nftables does not work there, so it cannot block the address";
    for (int32_t i = 0; holder->ports != NULL && i < holder->ports->count; i++)
        if (strcmp(holder->ports->groups[i].word, lease->word) == 0)
            return "the guarded ports of the address would close: remove that setting first";
    return lease->cutover.problem;
}

/* Has the node nothing that outlasts the leases of the line, except for a pin that it asks for? */
static bool is_done(struct holder *holder, const struct lease *lease)
{
    const struct lease *copy = find_copy(holder, lease);
    if (lease->cutover.task == TASK_PIN)
        return copy->is_here;
    if (lease->cutover.task == TASK_TAKE)
        return !copy->is_permanent && !lease->is_foreign;
    return !copy->is_here && (!lease->is_here || lease->kind != LEASE_UNNAMED) &&
           lease->cutover.is_blocked == (lease->cutover.task == TASK_BLOCK);
}

void holder_report_cutover(struct holder *holder, const struct lease *lease)
{
    const char *problem = find_problem(holder, lease);
    const bool has[SIGN_COUNT] = {[SIGN_DONE] = is_done(holder, lease),
                                  [SIGN_FOREIGN] =
                                      lease->is_foreign && !lease->cutover.is_tentative,
                                  [SIGN_RUNNING] = holder->cutover.is_running,
                                  [SIGN_ENABLED] = holder->cutover.is_enabled};
    char text[LINE_SIZE] = "found";
    for (enum cutover_sign i = 0; i < SIGN_COUNT; i++)
        if (has[i])
            text_format(text + strlen(text), sizeof(text) - strlen(text), " %s",
                        cutover_sign_name(i));
    if (problem != NULL && lease->cutover.task != TASK_UNPIN)
        text_format(text, sizeof(text), "unable %s", problem);
    holder_say_about(holder, "cutover", lease, text);
}

static enum holder_need end_announcing(struct holder *holder)
{
    FOR_EACH_LEASE (holder, lease)
        lease->packet = PACKET_NONE;
    return holder->cutover.then(holder);
}

static enum holder_need end_copying(struct holder *holder)
{
    FOR_EACH_LEASE (holder, lease) {
        struct lease *copy = lease->cutover.task >= TASK_PIN ? find_copy(holder, lease) : NULL;
        if (copy != NULL && copy->address_change == ADDRESS_SET) {
            copy->address_change = ADDRESS_STAYS;
            lease->cutover.problem = copy->error;
            copy->is_here |= copy->error == NULL;
            if (copy->error == NULL)
                copy->is_permanent = copy->life_s == HOLDER_KEPT_S;
        }
        lease->cutover.is_pinned = copy != NULL && copy->is_permanent && !lease->is_forbidden;
    }
    return holder_await(holder, NEED_PACKETS, end_announcing);
}

/* A new IPv6 address needs a moment until it works, so a lease does not end the pin at once. No
 * other node gets the address within that second, unless the guard covers the copy too. */
static void plan_copy(struct holder *holder, const struct lease *lease)
{
    struct lease *copy = find_copy(holder, lease);
    bool pins = lease->cutover.task == TASK_PIN && !lease->is_forbidden;
    if (pins ? copy->is_permanent || find_problem(holder, lease) != NULL
             : !copy->is_permanent || !(lease->is_here || lease->is_forbidden))
        return;
    copy->address_change = ADDRESS_SET;
    copy->life_s = pins ? HOLDER_KEPT_S : 1;
}

static enum holder_need change_copies(struct holder *holder)
{
    FOR_EACH_LEASE (holder, lease) {
        struct lease_cutover *own = &lease->cutover;
        if (lease->guard_change != GUARD_STAYS && holder_has_failed(holder)) {
            own->problem = "nftables rejects a change";
        } else if (lease->guard_change != GUARD_STAYS) {
            /* Clients have not followed the other program while it was blocked. */
            if (own->is_blocked && own->task == TASK_NONE && lease->is_foreign)
                lease->packet = PACKET_ANNOUNCEMENT;
            own->is_blocked = own->task == TASK_BLOCK;
            own->is_exposed = own->task == TASK_PIN;
        }
        lease->guard_change = GUARD_STAYS;
        if (own->task >= TASK_PIN)
            plan_copy(holder, lease);
    }
    return holder_await(holder, NEED_ADDRESS_CHANGES, end_copying);
}

static enum holder_need change_guards(struct holder *holder)
{
    bool changes = false;
    holder->has_rules |= !holder_has_failed(holder);
    FOR_EACH_LEASE (holder, lease) {
        struct lease_cutover *own = &lease->cutover;
        own->is_exposed &= own->task == TASK_PIN && !lease->is_here;
        own->is_blocked &= !lease->is_here && !lease->is_forbidden;
        if (lease->is_here || lease->is_forbidden)
            continue;
        if (own->task == TASK_BLOCK) {
            lease->guard_change = GUARD_OWN;
            lease->owned_ms = BLOCK_MS;
        } else if (own->is_blocked || (own->task == TASK_PIN && !own->is_exposed)) {
            lease->guard_change = GUARD_FORGET;
        }
        changes |= lease->guard_change != GUARD_STAYS;
    }
    return changes && holder->has_rules ? holder_await(holder, NEED_GUARD_CHANGES, change_copies)
                                        : change_copies(holder);
}

enum holder_need holder_adjust_cutovers(struct holder *holder, holder_stage *then)
{
    bool has_work = false;
    FOR_EACH_LEASE (holder, lease)
        has_work |= lease->cutover.task != TASK_NONE || lease->cutover.is_blocked ||
                    lease->cutover.is_pinned;
    if (!has_work)
        return then(holder);
    holder->cutover.then = then;
    holder->error[0] = '\0';
    if (holder->repair.due_ms == 0)
        holder->repair.due_ms = holder->now_ms + RENEW_MS;
    return holder->has_rules ? change_guards(holder)
                             : holder_await(holder, NEED_GUARD_RULES, change_guards);
}
