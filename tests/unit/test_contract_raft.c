/* The contract of engine.h with our own Raft. */
#include "tests/harness/harness.h"
#include "tests/unit/engine_contract.h"

#include <stdlib.h>

const struct engine_kind engine_kind = {.name = "raft"};

bool engine_kind_prepare(void)
{
    setenv("CK_EXCLUDE_TAGS", "long", 0); /* make check-engines runs these, too */
    return true;
}
