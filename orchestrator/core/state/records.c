/* What only few services, members and checks have, and what controllers think of each check. */
#include "orchestrator/core/core.h"

#include "orchestrator/core/state/names.h"

#include <string.h>

static const struct service_more no_service_more = {.after_member = NONE, .better = NONE};
static const struct member_more no_member_more;
static const struct check_more no_check_more;
static const struct opinion no_opinion;

static void *array_of(const struct core *core, size_t offset)
{
    return (char *)(uintptr_t)core + offset;
}

static struct service_more *more_of_service(const struct core *core, const struct service *service)
{
    struct service_more *first = array_of(core, core->service_more_offset);
    return first + (service - core_service(core, 0));
}

const struct service_more *core_service_more(const struct core *core, const struct service *service)
{
    return service->has_more ? more_of_service(core, service) : &no_service_more;
}

struct service_more *core_change_service(struct core *core, struct service *service)
{
    struct service_more *more = more_of_service(core, service);
    if (!service->has_more)
        *more = no_service_more;
    service->has_more = true;
    return more;
}

static struct member_more *more_of_member(const struct core *core, const struct member *member)
{
    struct member_more *first = array_of(core, core->member_more_offset);
    return first + (member - core_member(core, 0));
}

const struct member_more *core_member_more(const struct core *core, const struct member *member)
{
    return member->has_more ? more_of_member(core, member) : &no_member_more;
}

struct member_more *core_change_member(struct core *core, struct member *member)
{
    member->has_more = true;
    return more_of_member(core, member);
}

static struct check_more *more_of_check(const struct core *core, const struct check *check)
{
    struct check_more *first = array_of(core, core->check_more_offset);
    return first + (check - core_check(core, 0));
}

const struct check_more *core_check_more(const struct core *core, const struct check *check)
{
    return check->has_more ? more_of_check(core, check) : &no_check_more;
}

struct check_more *core_change_check(struct core *core, struct check *check)
{
    check->has_more = true;
    return more_of_check(core, check);
}

/* By seat first, so that seats that are not taken need nothing. */
static struct opinion *opinion_of(const struct core *core, const struct check *check, uint32_t seat)
{
    struct opinion *first = array_of(core, core->opinion_offset);
    return first + (size_t)(seat - 1) * (core->shape.checks + core->shape.spare_checks) +
           (check - core_check(core, 0));
}

const struct opinion *core_opinion(const struct core *core, const struct check *check,
                                   uint32_t seat)
{
    return check->said & 1U << seat ? opinion_of(core, check, seat) : &no_opinion;
}

struct opinion *core_change_opinion(struct core *core, struct check *check, uint32_t seat)
{
    check->said |= (uint16_t)(1U << seat);
    return opinion_of(core, check, seat);
}

static void copy_range(struct core *copy, const struct core *core, size_t from, size_t to)
{
    memcpy(array_of(copy, from), array_of(core, from), to - from);
}

static void copy_checks(struct core *copy, const struct core *core)
{
    for (int32_t i = 0; i < core_check_count(core); i++) {
        const struct check *check = core_check(core, i);
        if (check->has_more)
            *more_of_check(copy, core_check(copy, i)) = *more_of_check(core, check);
        for (uint32_t seat = 1; check->said >> seat != 0; seat++)
            *opinion_of(copy, core_check(copy, i), seat) = *core_opinion(core, check, seat);
    }
}

struct core *core_copy(void *block, const struct core *core)
{
    struct core *copy = block;
    copy_range(copy, core, 0, core->service_more_offset);
    copy_range(copy, core, core->settings_offset,
               core->settings_offset + core->settings_end * sizeof(struct service_settings));
    copy_range(copy, core, core->id_offset, core->id_offset + core->ids_end);
    copy_range(copy, core, core->mark_offset,
               core->name_offset + names_slots(&core->shape) * sizeof(uint32_t));
    for (int32_t i = 0; i < core_service_count(core); i++)
        if (core_service(core, i)->has_more)
            *more_of_service(copy, core_service(copy, i)) =
                *more_of_service(core, core_service(core, i));
    for (int32_t i = 0; i < core_member_count(core); i++)
        if (core_member(core, i)->has_more)
            *more_of_member(copy, core_member(copy, i)) =
                *more_of_member(core, core_member(core, i));
    copy_checks(copy, core);
    return copy;
}
