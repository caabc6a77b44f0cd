/* The input is a known_hosts file, a NUL, and what a server sends when it is asked for its
 * certificate. The seeds certify "n1", so no change of them may be accepted for "n0". */
#include "orchestrator/sys/ssh/certificate_scan.h"
#include "orchestrator/sys/ssh/host_certificate.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct certificate_scan scan;
    struct ssh_wire certificate;
    struct errbuf e;
    size_t at = size == 0 ? 0 : strnlen((const char *)data, size);
    struct known_key *keys = known_hosts_read((const char *)data, at, "n0", 22);
    int err = ERR_AGAIN;
    certificate_scan_init(&scan);
    while (++at < size && err == ERR_AGAIN) {
        buf_append(&scan.in, data + at, 1);
        err = certificate_scan_advance(&scan, &certificate, &e);
    }
    if (err == ERR_OK && host_certificate_accept(&keys, certificate, "n0", 0, &e) == ERR_OK)
        abort();
    certificate_scan_close(&scan);
    known_hosts_free(keys);
    return 0;
}
