#include "orchestrator/status/notify/couriers.h"

#include "orchestrator/base/text.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/status/notify/cut_off_notice.h"
#include "orchestrator/status/notify/notice_identity.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

struct courier *courier_of(struct notifier *n, const char *receiver)
{
    for (uint32_t i = 0; i < n->courier_count; i++)
        if (strcmp(n->couriers[i].receiver, receiver) == 0)
            return &n->couriers[i];
    return NULL;
}

void courier_release(struct courier *courier)
{
    ephor__notification__free_unpacked(courier->told, NULL);
    free(courier->notice);
    courier->told = NULL;
    courier->notice = NULL;
    courier->step = COURIER_FREE;
    courier->tells_cut_off = courier->is_probing = false;
    courier->sent_orphan = 0;
}

static uint64_t hash_settings(const Ephor__Receiver *receiver)
{
    ProtobufCBinaryData bytes = message_to_bytes(receiver);
    uint64_t hash = notice_hash_more(1, bytes.data, bytes.len);
    free(bytes.data);
    return hash;
}

bool courier_start(struct notifier *n, struct courier *courier, const Ephor__Receiver *receiver,
                   const struct notice *notice)
{
    if (!delivery_start(n->delivery, receiver, notice, ++n->deliveries))
        return false;
    courier->step = COURIER_SENDS;
    courier->delivery = n->deliveries;
    courier->settings = hash_settings(receiver);
    return true;
}

bool courier_is_free(const struct courier *courier)
{
    return courier->step == COURIER_FREE ||
           (courier->step == COURIER_PAUSES && now_mono_ms() >= courier->until_ms);
}

const Ephor__Receiver *notifier_find_receiver(const struct notifier *n, const char *name,
                                              size_t *place)
{
    const Ephor__Policy *policy = n->feed->machine.policy;
    for (size_t i = 0; policy != NULL && i < policy->n_receivers; i++, ++*place) {
        *place %= policy->n_receivers;
        if (strcmp(policy->receivers[*place]->name, name) == 0)
            return policy->receivers[*place];
    }
    return NULL;
}

const Ephor__Receiver *courier_receiver(const struct notifier *n, struct courier *courier)
{
    return notifier_find_receiver(n, courier->receiver, &courier->place);
}

uint32_t couriers_count_busy(const struct notifier *n)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < n->courier_count; i++)
        count += courier_is_busy(&n->couriers[i]);
    return count;
}

void couriers_match(struct notifier *n)
{
    const Ephor__Policy *policy = n->feed->machine.policy;
    bool has_courier[RECEIVERS_MAX] = {false};
    uint32_t kept = 0;
    for (uint32_t i = 0; i < n->courier_count; i++) {
        struct courier *courier = &n->couriers[i];
        const Ephor__Receiver *receiver = courier_receiver(n, courier);
        bool is_needed = receiver != NULL;
        /* A receiver that has been corrected need not wait for its next try. */
        if (is_needed && courier->step == COURIER_PAUSES &&
            courier->settings != hash_settings(receiver)) {
            courier->step = COURIER_FREE;
            n->looked_ms = 0;
        }
        if (is_needed)
            has_courier[courier->place] = true;
        if (is_needed || courier->step == COURIER_SENDS)
            n->couriers[kept++] = *courier;
        else
            courier_release(courier);
    }
    n->courier_count = kept;
    for (size_t i = 0; i < policy->n_receivers && n->courier_count < TOLD_RECEIVERS_MAX; i++) {
        if (has_courier[i])
            continue;
        struct courier *courier = &n->couriers[n->courier_count++];
        *courier = (struct courier){.step = COURIER_FREE, .place = i};
        text_copy(courier->receiver, sizeof(courier->receiver), policy->receivers[i]->name);
        courier->cut_off_incidents = cut_off_count_marked(n->dir, courier->receiver);
    }
}
