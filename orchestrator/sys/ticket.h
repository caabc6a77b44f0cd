/* Tickets are short statements that a controller signs with HMAC-SHA256 and gives to a browser.
 * Every controller with the same key can verify them without asking another one. */
#ifndef SYS_TICKET_H
#define SYS_TICKET_H

#include <stdbool.h>
#include <stdint.h>

enum { TICKET_MAC_SIZE = 44, TICKET_SUBJECT_SIZE = 256, TICKET_TEXT_SIZE = 432 };

struct ticket_key { /* for one purpose */
    char secret[TICKET_MAC_SIZE];
    int64_t lifetime_ms; /* 0: no ticket is valid */
};

struct ticket {
    uint64_t id; /* contains the time at which it was issued */
    uint64_t number;
    char subject[TICKET_SUBJECT_SIZE];
};

/* Writes the HMAC of a text in base64url, which may serve as a further secret. `mac` may be
 * `secret`. */
void ticket_derive(const char *secret, const char *text, char mac[TICKET_MAC_SIZE]);

/* Compares in a time that does not reveal how much of a secret was guessed. */
bool ticket_secrets_match(const char *one, const char *other);

uint64_t ticket_random(void);
uint64_t ticket_new_id(int64_t wall_ms);

/* The text needs no escaping in URLs and cookies. */
void ticket_write(const struct ticket_key *key, const struct ticket *ticket,
                  char text[TICKET_TEXT_SIZE]);

/* Returns ERR_DENIED if the text is NULL or not signed with this key, ERR_TIMEOUT if it has
 * expired. */
int ticket_read(const struct ticket_key *key, const char *text, int64_t wall_ms,
                struct ticket *ticket);

#endif
