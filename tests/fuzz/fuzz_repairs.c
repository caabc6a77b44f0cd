/* Any bytes as the file "repairs" of a keeper: it is read, and written again. For libFuzzer. */
#include "orchestrator/base/contract.h"
#include "orchestrator/quorum/pair/repair_file.h"
#include "orchestrator/quorum/quorum.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct repair_file {
    const uint8_t *bytes;
    size_t size;
} input;

struct repair_file *repair_file_new(struct loop *loop, const char *state_dir, repair_file_cb *cb,
                                    void *data)
{
    (void)loop, (void)state_dir, (void)cb, (void)data;
    return &input;
}

void repair_file_free(struct repair_file *file)
{
    (void)file;
}

Ephor__Repairs *repair_file_load(const struct repair_file *file)
{
    return ephor__repairs__unpack(NULL, file->size, file->bytes);
}

bool repair_file_save(struct repair_file *file, const Ephor__Repairs *repairs)
{
    (void)file;
    for (size_t i = 0; i < repairs->n_repairs; i++)
        POST(repairs->repairs[i]->count > 0 && repairs->repairs[i]->n_wall_ms <= BUDGET_MAX);
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct quorum quorum;
    struct repair_log log = {.version = 1};
    input = (struct repair_file){data, size};
    repair_log_open(&log, &quorum, "");
    repair_log_save(&log);
    repair_log_close(&log);
    return 0;
}
