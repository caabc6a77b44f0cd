#include "orchestrator/quorum/members/saved_controllers.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/durable_file.h"
#include "orchestrator/base/file.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

enum { CONTACTS_MAX_BYTES = 64 * 1024 }; /* of a dozen controllers, each with less than 1 KiB */

static bool path_of(char path[PATH_MAX], const char *state_dir, const char *name)
{
    return text_format(path, PATH_MAX, "%s/%s", state_dir, name);
}

static Ephor__Membership *parse(const uint8_t *bytes, size_t size, uint64_t cluster)
{
    Ephor__Membership *m = ephor__membership__unpack(NULL, size, bytes);
    if (m != NULL && (cluster == 0 || m->cluster == cluster) && m->n_members > 0)
        return m;
    ephor__membership__free_unpacked(m, NULL);
    return NULL;
}

Ephor__Membership *saved_controllers_load(const char *state_dir, uint64_t cluster)
{
    static const struct file_kind kind = {.size_max = CONTACTS_MAX_BYTES,
                                          .flags = FILE_BINARY | FILE_NO_LINK};
    char path[PATH_MAX];
    struct buf bytes;
    struct errbuf e;
    if (!path_of(path, state_dir, "controllers"))
        return NULL;
    int err = file_read(path, &kind, &bytes, &e);
    Ephor__Membership *members =
        err == ERR_OK ? parse((const uint8_t *)bytes.data, bytes.size, cluster) : NULL;
    if (err == ERR_OK && members == NULL)
        err = err_set(&e, ERR_INVALID, "%s does not list controllers of this cluster", path);
    if (err != ERR_OK && err != ERR_NOT_FOUND)
        log_warning("contacts", "trying the controllers of the cluster directory: %s", e.text);
    file_close(&bytes);
    return members;
}

void saved_controllers_save(const char *state_dir, const Ephor__Membership *members)
{
    size_t size = ephor__membership__get_packed_size(members);
    if (size > CONTACTS_MAX_BYTES)
        return;
    uint8_t *bytes = malloc(size + 1);
    PRE(bytes != NULL);
    ephor__membership__pack(members, bytes);
    int error = durable_file_replace(state_dir, "controllers", bytes, size);
    if (error != 0)
        log_warning("contacts",
                    "write %s/controllers: %s; after a restart the controllers of the cluster "
                    "directory are tried",
                    state_dir, strerror(error));
    free(bytes);
}
