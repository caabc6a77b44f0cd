#include "orchestrator/quorum/pair/repair_file.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/durable_file.h"
#include "orchestrator/base/file.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/sys/loop/worker.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define NAME "repairs"

struct repair_file {
    struct worker *worker;
    repair_file_cb *cb;
    void *data;
    char dir[PATH_MAX];
    bool is_writing;
    ProtobufCBinaryData bytes;
    int error, logged_error; /* errno */
};

static void write_file(void *data)
{
    struct repair_file *file = data;
    file->error = file->bytes.len == 0
                      ? durable_file_remove(file->dir, NAME)
                      : durable_file_replace(file->dir, NAME, file->bytes.data, file->bytes.len);
}

static void on_written(void *data)
{
    struct repair_file *file = data;
    file->is_writing = false;
    if (file->error != 0 && file->error != file->logged_error)
        log_error("repair", "write %s/" NAME ": %s; nothing is repaired without a leader meanwhile",
                  file->dir, strerror(file->error));
    file->logged_error = file->error;
    file->cb(file->data, file->error == 0);
}

bool repair_file_save(struct repair_file *file, const Ephor__Repairs *repairs)
{
    PRE(!file->is_writing);
    free(file->bytes.data);
    file->bytes = message_to_bytes(repairs);
    file->is_writing = worker_start(file->worker) == ERR_OK;
    return file->is_writing;
}

Ephor__Repairs *repair_file_load(const struct repair_file *file)
{
    static const struct file_kind kind = {.size_max = 4 << 20, .flags = FILE_BINARY | FILE_NO_LINK};
    char path[PATH_MAX];
    struct buf bytes;
    struct errbuf e;
    if (!text_format(path, sizeof(path), "%s/" NAME, file->dir))
        return NULL;
    int err = file_read(path, &kind, &bytes, &e);
    Ephor__Repairs *repairs =
        err == ERR_OK ? ephor__repairs__unpack(NULL, bytes.size, (const uint8_t *)bytes.data)
                      : NULL;
    if (err == ERR_OK && repairs == NULL)
        err = err_set(&e, ERR_CORRUPT, "%s is damaged", path);
    if (err != ERR_OK && err != ERR_NOT_FOUND)
        log_warning("repair", "the journal will lack repairs without a leader: %s", e.text);
    file_close(&bytes);
    return repairs;
}

struct repair_file *repair_file_new(struct loop *loop, const char *state_dir, repair_file_cb *cb,
                                    void *data)
{
    struct repair_file *file = malloc(sizeof(*file));
    PRE(file != NULL);
    *file = (struct repair_file){
        .worker = worker_new(loop, write_file, on_written, file), .cb = cb, .data = data};
    PRE(file->worker != NULL);
    text_copy(file->dir, sizeof(file->dir), state_dir);
    return file;
}

void repair_file_free(struct repair_file *file)
{
    if (file->is_writing)
        worker_wait(file->worker);
    worker_free(file->worker);
    free(file->bytes.data);
    free(file);
}
