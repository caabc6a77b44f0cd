/* The table of leases. It is hashed by the address without its device, because Linux answers for an
 * address on all devices. */
#include "actions/node/holder_leases.h"

#include "orchestrator/base/text.h"

#include <arpa/inet.h>
#include <string.h>

enum {
    END = -1,
    OPEN_MIN_MS = 20,  /* With less left, an element may expire before it can be extended. */
    SHARE_LEAST = 200, /* Earlier versions cannot take over shared guards, but hold fewer. */
};

static const char device_letters[] =
    "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz._-";

static int32_t *bucket_of(const struct holder *holder, const struct node_address *address)
{
    uint32_t hash = 2166136261U; /* FNV-1a */
    for (size_t i = 0; i < sizeof(address->bytes); i++)
        hash = (hash ^ address->bytes[i]) * 16777619U;
    return &holder->buckets[(hash ^ hash >> 16) & (uint32_t)(holder->capacity - 1)];
}

static bool is_same_address(const struct node_address *a, const struct node_address *b)
{
    return a->is_v6 == b->is_v6 && memcmp(a->bytes, b->bytes, sizeof(a->bytes)) == 0 &&
           (!node_address_is_link_local(a) || strcmp(a->device, b->device) == 0);
}

/* The next lease for this address on any device; `after` is NULL for the first one. */
static struct lease *next_with(struct holder *holder, const struct node_address *address,
                               const struct lease *after)
{
    int32_t i = after == NULL ? *bucket_of(holder, address) : after->next;
    while (i != END && !is_same_address(&holder->leases[i].address, address))
        i = holder->leases[i].next;
    return i == END ? NULL : &holder->leases[i];
}

#define FOR_EACH_WITH(holder, address, it)                                \
    for (struct lease *it = next_with(holder, address, NULL); it != NULL; \
         it = next_with(holder, address, it))

static void link_lease(struct holder *holder, struct lease *lease)
{
    int32_t *bucket = bucket_of(holder, &lease->address);
    lease->next = *bucket;
    *bucket = (int32_t)(lease - holder->leases);
}

void holder_init(struct holder *holder, struct lease *leases, int32_t *buckets, int32_t capacity)
{
    *holder = (struct holder){.leases = leases,
                              .buckets = buckets,
                              .capacity = capacity,
                              .share = {.least = SHARE_LEAST}};
    for (int32_t i = 0; i < capacity; i++)
        buckets[i] = END;
}

bool holder_parse_address(const char *word, struct node_address *address)
{
    char text[ADDRESS_SIZE];
    const char *device = strchr(word, '@');
    *address = (struct node_address){.is_v6 = false};
    if (device == NULL || (size_t)(device - word) >= sizeof(text))
        return false;
    memcpy(text, word, (size_t)(device - word));
    text[device++ - word] = '\0';
    address->is_v6 = strchr(text, ':') != NULL;
    return device[0] != '\0' && device[strspn(device, device_letters)] == '\0' &&
           text_copy(address->device, sizeof(address->device), device) &&
           inet_pton(address->is_v6 ? AF_INET6 : AF_INET, text, address->bytes) == 1;
}

struct lease *holder_find(struct holder *holder, const struct node_address *address)
{
    FOR_EACH_WITH (holder, address, lease)
        if (strcmp(lease->address.device, address->device) == 0)
            return lease;
    return NULL;
}

struct lease *holder_add(struct holder *holder, const struct node_address *address)
{
    char text[ADDRESS_SIZE];
    struct lease *lease = holder_find(holder, address);
    if (lease != NULL || holder->count == holder->capacity)
        return lease;
    lease = &holder->leases[holder->count++];
    *lease = (struct lease){.address = *address};
    inet_ntop(address->is_v6 ? AF_INET6 : AF_INET, address->bytes, text, sizeof(text));
    text_format(lease->word, sizeof(lease->word), "%s@%s", text, address->device);
    link_lease(holder, lease);
    holder->has_link_local |= node_address_is_link_local(address);
    return lease;
}

bool holder_has_twin(struct holder *holder, const struct lease *lease)
{
    FOR_EACH_WITH (holder, &lease->address, other)
        if (other != lease && other->is_here)
            return true;
    return false;
}

void holder_remove_unused(struct holder *holder)
{
    int32_t count = 0;
    bool has_cutovers = false; /* Their addresses and copies have no kind. */
    FOR_EACH_LEASE (holder, lease) {
        *bucket_of(holder, &lease->address) = END;
        has_cutovers |= lease->cutover.task != TASK_NONE || lease->cutover.is_blocked;
    }
    FOR_EACH_LEASE (holder, lease) {
        if (lease->kind == LEASE_UNNAMED && !lease->is_here && !has_cutovers) {
            holder->has_changed |= lease->was_reported;
            continue;
        }
        holder->leases[count] = *lease;
        link_lease(holder, &holder->leases[count++]);
    }
    holder->count = count;
}

/* ---------------------------------------------------------------- what the node has */

enum holder_need holder_list_addresses(struct holder *holder, holder_stage *then)
{
    FOR_EACH_LEASE (holder, lease) {
        lease->is_here = lease->is_foreign = lease->is_permanent = false;
        lease->place = PLACE_ALONE;
        lease->cutover.prefix = 0;
        lease->cutover.problem = NULL;
    }
    return holder_await(holder, NEED_ADDRESSES, then);
}

void holder_note_address(struct holder *holder, const struct node_address *address, bool has_mark)
{
    if (!has_mark) {
        FOR_EACH_WITH (holder, address, lease)
            lease->is_foreign = true;
        return;
    }
    struct lease *lease = holder_add(holder, address);
    if (lease != NULL)
        lease->is_here = true;
    else /* To leave it out of "held" would confirm its release. */
        text_copy(holder->error, sizeof(holder->error), "there are too many");
}

void holder_note_open_guard(struct holder *holder, const struct node_address *address,
                            int64_t left_ms)
{
    FOR_EACH_WITH (holder, address, lease)
        lease->is_open |= left_ms >= OPEN_MIN_MS;
}

void holder_note_shared_guard(struct holder *holder, const struct node_address *address,
                              int64_t left_ms)
{
    if (left_ms < OPEN_MIN_MS)
        return;
    holder->share.state = SHARING_BROKEN;
    FOR_EACH_WITH (holder, address, lease)
        lease->is_open = lease->is_shared = true;
}
