/* Questions and answers about who has an address on a link: ARP (RFC 826) for IPv4, neighbour
 * discovery (RFC 4861) for IPv6. Bytes only, without a socket; those that come in are anybody's. */
#ifndef SYS_NET_NEIGHBOUR_PACKET_H
#define SYS_NET_NEIGHBOUR_PACKET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    MAC_SIZE = 6,
    MAC_TEXT_SIZE = 18,
    ARP_SIZE = 28,     /* from behind the Ethernet header */
    SOLICIT_SIZE = 32, /* from behind the IPv6 header */
    BEACON_SIZE = 13,  /* With its mark, it fits into the padding of an ARP frame. */
    BEACON_MARK = 0x45706831,
    QUESTION_SIZE_MAX = SOLICIT_SIZE + 24,
};

struct ip_address {
    bool is_v6;
    uint8_t bytes[16]; /* IPv4: the first four; the others are 0 */
};

struct neighbour {
    struct ip_address address;
    uint8_t mac[MAC_SIZE];
};

/* A literal. False: it is none. */
bool neighbour_parse_address(const char *text, struct ip_address *address);

/* "02:00:00:00:00:01" */
const char *neighbour_format_mac(char text[MAC_TEXT_SIZE], const uint8_t mac[MAC_SIZE]);

/* "Who has target? Tell sender", for all on the link. */
void neighbour_write_request(uint8_t packet[ARP_SIZE], const uint8_t mac[MAC_SIZE],
                             const uint8_t sender[4], const uint8_t target[4]);
void neighbour_write_solicit(uint8_t packet[SOLICIT_SIZE], const uint8_t mac[MAC_SIZE],
                             const uint8_t target[16]);

/* Appends a beacon (quorum/pair/beacon_rule.h) to a question, and returns the size of both. Other
 * machines ignore it as padding, or as an unknown option (RFC 4861, section 4.3). */
size_t neighbour_add_beacon(uint8_t packet[QUESTION_SIZE_MAX], bool is_v6,
                            const uint8_t beacon[BEACON_SIZE]);
const uint8_t *neighbour_find_beacon(const uint8_t *packet, size_t size, bool is_v6); /* or NULL */

/* "target is at mac", to one who asked. False: it is anything else; announcements are. */
bool neighbour_read_reply(const uint8_t *packet, size_t size, struct neighbour *neighbour);
bool neighbour_read_advert(const uint8_t *packet, size_t size, struct neighbour *neighbour);

#endif
