/* Any bytes as the body of a request about a roll, and as a fact or the roll of a snapshot while a
 * roll is in progress: the machine goes on, and its snapshots stay readable. */
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/status/api/roll_body.h"
#include "tests/unit/roll_fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void take_body(const uint8_t *data, size_t size)
{
    const struct label_index labels = {.count = 0};
    json_t *json = json_loadb((const char *)data, size, 0, NULL);
    for (int verb = ROLL_VERB(START); json != NULL && verb <= ROLL_VERB(CANCEL); verb++) {
        struct roll_body body;
        struct errbuf e;
        if (roll_body_read(&body, (Ephor__RollVerb)verb, json, w.machine.core, &labels, &e) ==
            ERR_OK)
            APPLY(ROLL_REQUEST, roll_request, &body.request);
        roll_body_close(&body);
    }
    json_decref(json);
}

static void take_messages(const uint8_t *data, size_t size)
{
    Ephor__Fact *fact = message_unpack(&ephor__fact__descriptor, size, data);
    Ephor__Snapshot snapshot = EPHOR__SNAPSHOT__INIT;
    if (fact != NULL && rolling_takes(fact))
        apply(fact);
    if (fact != NULL)
        ephor__fact__free_unpacked(fact, NULL);
    snapshot.roll = message_unpack(&ephor__roll__descriptor, size, data);
    if (snapshot.roll == NULL)
        return;
    if (rolling_is_valid(&snapshot))
        rolling_restore(&w.machine.rolling, &snapshot);
    ephor__roll__free_unpacked(snapshot.roll, NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    world_open();
    take_body(data, size);
    request(ROLL_VERB(START), NULL);
    pass(2000);
    take_messages(data, size);
    for (int steps = 0; steps < 20; steps++) {
        w.now_ms += 10000;
        lead();
        roll_remaining_ms(roll(), w.now_ms);
    }
    compare_and_restore_twin();
    world_close();
    return 0;
}
