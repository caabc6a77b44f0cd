#include "orchestrator/status/notify/notice_identity.h"

#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <string.h>

uint64_t notice_hash_more(uint64_t hash, const void *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++)
        hash = (hash ^ ((const uint8_t *)bytes)[i]) * UINT64_C(0x100000001b3);
    return hash;
}

uint64_t notice_hash(const struct notifier *n, const char *name, uint64_t number)
{
    const Ephor__FeedState *state = n->feed->state;
    const char *cluster = n->feed->machine.core->name;
    uint64_t drawn = state == NULL || state->members == NULL ? 0 : state->members->cluster;
    uint64_t hash = notice_hash_more(UINT64_C(0xcbf29ce484222325), cluster, strlen(cluster) + 1);
    hash = notice_hash_more(hash, name, strlen(name) + 1);
    hash = notice_hash_more(hash, &drawn, sizeof(drawn));
    return notice_hash_more(hash, &number, sizeof(number));
}

uint64_t notice_hash_for(const struct notifier *n, const char *receiver, uint64_t number)
{
    const struct notified_receiver *known =
        notifications_receiver(&n->feed->machine.notifications, receiver);
    return notice_hash(n, known != NULL && known->key_name[0] != '\0' ? known->key_name : receiver,
                       number);
}

struct notice notice_begin(const struct notifier *n, enum notice_kind kind)
{
    struct notice notice = {.kind = kind, .wall_ms = now_wall_ms(), .items = n->items};
    text_copy(notice.cluster, sizeof(notice.cluster), n->feed->machine.core->name);
    text_copy(notice.controller, sizeof(notice.controller), n->feed->controller_name);
    text_copy(notice.url, sizeof(notice.url), n->feed->page_url);
    return notice;
}

void notice_sign(struct notice *notice, uint64_t incident, uint64_t key)
{
    for (uint32_t i = 0; i < notice->item_count; i++) {
        const struct notice_item *item = &notice->items[i];
        key = notice_hash_more(key, item->object, strlen(item->object) + 1);
        key = notice_hash_more(key, &item->state, sizeof(item->state));
    }
    key = notice_hash_more(key, &notice->kind, sizeof(notice->kind));
    text_format(notice->incident, sizeof(notice->incident), "ephor-%016llx",
                (unsigned long long)incident);
    text_format(notice->key, sizeof(notice->key), "ephor-%016llx-%016llx",
                (unsigned long long)incident, (unsigned long long)key);
}
