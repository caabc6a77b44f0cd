/* Any bytes as the file stop.snapshot, and as the state in it. For libFuzzer. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/consensus/store/stop_snapshot.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char dir[] = P_tmpdir "/ephor-fuzz-XXXXXX", path[64];
    const struct engine_mark mark = stop_snapshot_mark(size + 1, 1, data, size);
    struct engine_mark found;
    struct errbuf e;
    log_init("fuzz", LOG_LEVEL_ERROR);
    PRE(mkdtemp(dir) != NULL);
    PRE(stop_snapshot_write(dir, &mark, data, size, &e) == ERR_OK);
    struct kept_snapshot *kept = stop_snapshot_take(dir, &found);
    POST(kept != NULL && memcmp(&found, &mark, sizeof(mark)) == 0);
    POST(kept->size == size && (size == 0 || memcmp(kept->bytes, data, size) == 0));
    free(kept);

    text_format(path, sizeof(path), "%s/stop.snapshot", dir);
    FILE *file = fopen(path, "we");
    PRE(file != NULL && (size == 0 || fwrite(data, size, 1, file) == 1) && fclose(file) == 0);
    kept = stop_snapshot_take(dir, &found);
    POST(kept == NULL || kept->size < size);
    free(kept);
    POST(rmdir(dir) == 0); /* The file is gone in any case. */
    return 0;
}
