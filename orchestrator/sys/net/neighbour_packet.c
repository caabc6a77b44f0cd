#include "orchestrator/sys/net/neighbour_packet.h"

#include "orchestrator/base/text.h"

#include <arpa/inet.h>
#include <netinet/icmp6.h>
#include <string.h>

/* Where the fields of an ARP packet of Ethernet and IPv4 are. */
enum { ARP_OPERATION = 7, ARP_SENDER_MAC = 8, ARP_SENDER = 14, ARP_TARGET = 24 };
enum { ARP_REQUEST = 1, ARP_REPLY = 2 };

static const uint8_t arp_head[] = {0, 1 /* Ethernet */, 8, 0 /* IPv4 */, MAC_SIZE, 4, 0};

/* And of the messages of neighbour discovery: flags, the target, options in units of eight bytes.
 */
enum { ADVERT_FLAGS = 4, TARGET = 8, OPTIONS = 24, OPTION_UNIT = 8, SOLICITED = 0x40 };

bool neighbour_parse_address(const char *text, struct ip_address *address)
{
    memset(address, 0, sizeof(*address));
    if (inet_pton(AF_INET, text, address->bytes) == 1)
        return true;
    address->is_v6 = inet_pton(AF_INET6, text, address->bytes) == 1;
    return address->is_v6;
}

const char *neighbour_format_mac(char text[MAC_TEXT_SIZE], const uint8_t mac[MAC_SIZE])
{
    text_format(text, MAC_TEXT_SIZE, "%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2],
                mac[3], mac[4], mac[5]);
    return text;
}

void neighbour_write_request(uint8_t packet[ARP_SIZE], const uint8_t mac[MAC_SIZE],
                             const uint8_t sender[4], const uint8_t target[4])
{
    memset(packet, 0, ARP_SIZE);
    memcpy(packet, arp_head, sizeof(arp_head));
    packet[ARP_OPERATION] = ARP_REQUEST;
    memcpy(packet + ARP_SENDER_MAC, mac, MAC_SIZE);
    memcpy(packet + ARP_SENDER, sender, 4);
    memcpy(packet + ARP_TARGET, target, 4);
}

bool neighbour_read_reply(const uint8_t *packet, size_t size, struct neighbour *neighbour)
{
    memset(neighbour, 0, sizeof(*neighbour));
    if (size < ARP_SIZE || memcmp(packet, arp_head, sizeof(arp_head)) != 0 ||
        packet[ARP_OPERATION] != ARP_REPLY ||
        memcmp(packet + ARP_SENDER, packet + ARP_TARGET, 4) == 0)
        return false;
    memcpy(neighbour->mac, packet + ARP_SENDER_MAC, MAC_SIZE);
    memcpy(neighbour->address.bytes, packet + ARP_SENDER, 4);
    return true;
}

void neighbour_write_solicit(uint8_t packet[SOLICIT_SIZE], const uint8_t mac[MAC_SIZE],
                             const uint8_t target[16])
{
    memset(packet, 0, SOLICIT_SIZE);
    packet[0] = ND_NEIGHBOR_SOLICIT; /* the checksum is the kernel's business */
    memcpy(packet + TARGET, target, 16);
    packet[OPTIONS] = ND_OPT_SOURCE_LINKADDR;
    packet[OPTIONS + 1] = 1;
    memcpy(packet + OPTIONS + 2, mac, MAC_SIZE);
}

bool neighbour_read_advert(const uint8_t *packet, size_t size, struct neighbour *neighbour)
{
    memset(neighbour, 0, sizeof(*neighbour));
    if (size < OPTIONS || packet[0] != ND_NEIGHBOR_ADVERT || packet[1] != 0 ||
        (packet[ADVERT_FLAGS] & SOLICITED) == 0)
        return false;
    neighbour->address.is_v6 = true;
    memcpy(neighbour->address.bytes, packet + TARGET, 16);
    for (size_t at = OPTIONS; at + OPTION_UNIT <= size && packet[at + 1] > 0;
         at += (size_t)packet[at + 1] * OPTION_UNIT) {
        if (packet[at] != ND_OPT_TARGET_LINKADDR || packet[at + 1] != 1)
            continue;
        memcpy(neighbour->mac, packet + at + 2, MAC_SIZE);
        return true;
    }
    return false;
}

/* The option is one of those that RFC 4727 leaves to experiments. */
enum { BEACON_OPTION = 253, OPTION_HEAD = 2 };

static size_t mark_offset(bool is_v6)
{
    return is_v6 ? SOLICIT_SIZE + OPTION_HEAD : ARP_SIZE;
}

size_t neighbour_add_beacon(uint8_t packet[QUESTION_SIZE_MAX], bool is_v6,
                            const uint8_t beacon[BEACON_SIZE])
{
    const uint32_t mark = htonl(BEACON_MARK);
    if (is_v6) {
        memset(packet + SOLICIT_SIZE, 0, QUESTION_SIZE_MAX - SOLICIT_SIZE);
        packet[SOLICIT_SIZE] = BEACON_OPTION;
        packet[SOLICIT_SIZE + 1] = (QUESTION_SIZE_MAX - SOLICIT_SIZE) / OPTION_UNIT;
    }
    memcpy(packet + mark_offset(is_v6), &mark, sizeof(mark));
    memcpy(packet + mark_offset(is_v6) + sizeof(mark), beacon, BEACON_SIZE);
    return is_v6 ? QUESTION_SIZE_MAX : ARP_SIZE + sizeof(mark) + BEACON_SIZE;
}

/* Some gateways copy the padding into their reply, so only a question counts. */
const uint8_t *neighbour_find_beacon(const uint8_t *packet, size_t size, bool is_v6)
{
    const uint32_t mark = htonl(BEACON_MARK);
    size_t at = mark_offset(is_v6);
    if (size < at + sizeof(mark) + BEACON_SIZE || memcmp(packet + at, &mark, sizeof(mark)) != 0)
        return NULL;
    bool is_question =
        is_v6 ? packet[0] == ND_NEIGHBOR_SOLICIT : packet[ARP_OPERATION] == ARP_REQUEST;
    return is_question ? packet + at + sizeof(mark) : NULL;
}
