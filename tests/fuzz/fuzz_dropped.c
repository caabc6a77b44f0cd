/* Any bytes as the file "dropped" of a controller: it reports each history to the state machine,
 * whose snapshot stays readable. For libFuzzer. */
#include "orchestrator/base/contract.h"
#include "orchestrator/machine/log_forks.h"
#include "tests/unit/roll_fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    Ephor__DroppedHistories *all = ephor__dropped_histories__unpack(NULL, size, data);
    if (all == NULL)
        return 0;
    world_open();
    for (size_t i = 0; i < all->n_list; i++) {
        Ephor__HistoryChange change = EPHOR__HISTORY_CHANGE__INIT;
        change.body_case = EPHOR__HISTORY_CHANGE__BODY_DROPPED;
        change.dropped = all->list[i];
        APPLY(HISTORY_CHANGE, history_change, &change);
        /* Otherwise the controller would report it for ever. */
        POST(log_forks_contain(w.machine.dropped, all->list[i]->id));
    }
    compare_and_restore_twin();
    world_close();
    ephor__dropped_histories__free_unpacked(all, NULL);
    return 0;
}
