/* Any bytes as answers from a link: refused, or an address with its MAC, both of which are in the
 * packet. For libFuzzer: the first byte says of which family the rest is. */
#include "orchestrator/sys/net/neighbour_packet.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct neighbour neighbour;
    if (size == 0)
        return 0;
    bool is_v6 = (data[0] & 1) != 0;
    const uint8_t *packet = data + 1;
    size--;
    bool is_answer = is_v6 ? neighbour_read_advert(packet, size, &neighbour)
                           : neighbour_read_reply(packet, size, &neighbour);
    if (is_answer && (neighbour.address.is_v6 != is_v6 ||
                      memmem(packet, size, neighbour.mac, MAC_SIZE) == NULL ||
                      memmem(packet, size, neighbour.address.bytes, is_v6 ? 16 : 4) == NULL))
        abort();
    const uint8_t *beacon = neighbour_find_beacon(packet, size, is_v6);
    if (beacon != NULL && (is_answer || beacon + BEACON_SIZE > packet + size))
        abort();
    return 0;
}
