/* Any bytes as the answer of etcd, behind one that chooses the HTTP status. */
#include "orchestrator/consensus/external/etcd/etcd_reply.h"

#include <stdlib.h>
#include <xxhash.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct etcd_range range;
    struct errbuf e;
    json_t *reply;
    if (size == 0)
        return 0;
    int err =
        etcd_reply_open(data[0] == '2' ? 200 : 400, (const char *)data + 1, size - 1, &reply, &e);
    if ((err == ERR_OK) != (reply != NULL))
        abort();
    if (etcd_range_open(&range, reply, "/t/log/", &e) == ERR_OK)
        for (size_t i = 0; i < range.count; i++)
            if (range.records[i].number == 0 || range.records[i].size > size ||
                XXH3_64bits(range.records[i].bytes, range.records[i].size) == 0)
                abort();
    etcd_range_close(&range);
    json_decref(reply);
    return 0;
}
