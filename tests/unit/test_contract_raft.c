/* The contract of engine.h with our own Raft. */
#include "tests/unit/engine_contract.h"

int main(void)
{
    static const struct engine_kind raft = {.name = "raft"};
    return engine_contract_run(&raft) != 0;
}
