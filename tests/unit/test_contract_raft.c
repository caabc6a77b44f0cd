/* The contract of engine.h with our own Raft. */
#include "tests/unit/engine_contract.h"

#include <stdlib.h>

int main(void)
{
    static const struct engine_kind raft = {.name = "raft"};
    setenv("CK_EXCLUDE_TAGS", "long", 0); /* make check-engines runs these, too */
    return engine_contract_run(&raft) != 0;
}
