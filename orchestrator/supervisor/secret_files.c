/* Reads files into the fields of a Setup message. A flaw only disables the feature that needs the
 * file, so it is logged and not returned. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/supervisor/secrets.h"

#include <stdlib.h>
#include <string.h>

ProtobufCBinaryData secrets_read_bytes(const char *setting, const struct file_kind *kind,
                                       const char *path, size_t *total)
{
    struct buf content = {.data = NULL};
    struct errbuf e;
    if (path[0] != '\0' && file_read(path, kind, &content, &e) != ERR_OK)
        log_error("secrets", "%s: %s", setting, e.text);
    if (conf_file_count(path, content.size, total, &e) != ERR_OK) {
        log_error("secrets", "%s: %s", setting, e.text);
        file_close(&content);
    }
    return (ProtobufCBinaryData){.len = content.size, .data = (uint8_t *)content.data};
}

char *secrets_read_text(const char *setting, const struct file_kind *kind, const char *path,
                        size_t *total)
{
    ProtobufCBinaryData bytes = secrets_read_bytes(setting, kind, path, total);
    char *text = strdup(bytes.len == 0 ? "" : (char *)bytes.data);
    PRE(text != NULL);
    secrets_wipe(&bytes);
    return text;
}

void secrets_wipe(ProtobufCBinaryData *bytes)
{
    if (bytes->data != NULL)
        explicit_bzero(bytes->data, bytes->len);
    free(bytes->data);
}

void secrets_wipe_text(char *text)
{
    explicit_bzero(text, strlen(text));
    free(text);
}
