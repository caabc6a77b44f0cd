#include "orchestrator/consensus/roster.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/proto/message_copy.h"

#include <stdbool.h>
#include <string.h>

bool roster_is_pair_for(const Ephor__Membership *m, uint32_t controller)
{
    return m->is_pair && (m->marked_only == 0 || m->marked_only == controller);
}

const Ephor__ClusterMember *roster_partner(const Ephor__Membership *m, uint32_t controller)
{
    const Ephor__ClusterMember *partner = NULL;
    bool is_settled = m->is_pair || m->alone_wall_ms != 0, is_included = false;
    for (size_t i = 0; i < m->n_members; i++) {
        const Ephor__ClusterMember *member = m->members[i];
        if (member->wanted == EPHOR__MEMBER_KIND__LEARNER || (member->is_set_aside && is_settled))
            continue;
        if (member->wanted == EPHOR__MEMBER_KIND__WITNESS || member->is_set_aside ||
            (member->id != controller && partner != NULL))
            return NULL;
        if (member->id == controller)
            is_included = true;
        else
            partner = member;
    }
    return is_included ? partner : NULL;
}

void roster_leave_alone(Ephor__Membership *m, uint32_t controller, int64_t wall_ms)
{
    for (size_t i = 0; i < m->n_members; i++)
        m->members[i]->kind = m->members[i]->id == controller ? EPHOR__MEMBER_KIND__VOTER
                                                              : EPHOR__MEMBER_KIND__LEARNER;
    m->is_pair = false;
    m->marked_only = 0;
    m->alone_wall_ms = wall_ms > 0 ? wall_ms : 1;
}

Ephor__Membership *roster_first(uint32_t controller, const char *name, bool joins)
{
    Ephor__Membership m = EPHOR__MEMBERSHIP__INIT;
    Ephor__ClusterMember self = EPHOR__CLUSTER_MEMBER__INIT;
    Ephor__ClusterMember *members[1] = {&self};
    self.id = controller;
    self.kind = self.wanted = EPHOR__MEMBER_KIND__VOTER;
    self.name = (char *)(uintptr_t)(name == NULL ? "" : name);
    m.next_id = controller + 1;
    if (!joins) {
        m.n_members = 1;
        m.members = members;
    }
    return message_copy(&m);
}

const Ephor__ClusterMember *roster_find(const Ephor__Membership *m, uint32_t id)
{
    for (size_t i = 0; m != NULL && i < m->n_members; i++) {
        if (m->members[i]->id == id)
            return m->members[i];
    }
    return NULL;
}

const Ephor__ClusterMember *roster_find_name(const Ephor__Membership *m, const char *name)
{
    for (size_t i = 0; m != NULL && i < m->n_members; i++) {
        if (strcmp(m->members[i]->name, name) == 0)
            return m->members[i];
    }
    return NULL;
}

uint32_t roster_voters(const Ephor__Membership *m)
{
    uint32_t count = 0;
    for (size_t i = 0; i < m->n_members; i++)
        count += m->members[i]->kind != EPHOR__MEMBER_KIND__LEARNER;
    return count;
}

void roster_init(struct roster *roster, uint64_t index, Ephor__Membership *now)
{
    *roster = (struct roster){.index = index, .index_before = index, .now = now};
}

void roster_close(struct roster *roster)
{
    ephor__membership__free_unpacked(roster->now, NULL);
    ephor__membership__free_unpacked(roster->before, NULL);
    *roster = (struct roster){0};
}

void roster_adopt(struct roster *roster, uint64_t index, Ephor__Membership *m)
{
    ephor__membership__free_unpacked(roster->before, NULL);
    roster->before = roster->now;
    roster->index_before = roster->index;
    roster->now = m;
    roster->index = index;
}

void roster_revert(struct roster *roster)
{
    PRE(roster->before != NULL);
    ephor__membership__free_unpacked(roster->now, NULL);
    roster->now = roster->before;
    roster->index = roster->index_before;
    roster->before = NULL;
}

const Ephor__Membership *roster_at(const struct roster *roster, uint64_t index,
                                   uint64_t *membership_index)
{
    bool is_now = roster->index <= index;
    *membership_index = is_now ? roster->index : roster->index_before;
    if (is_now)
        return roster->now;
    return roster->index_before <= index ? roster->before : NULL;
}
