/* The text of a ticket is ID.NUMBER.SUBJECT.MAC, with two hexadecimal and two base64url parts. */
#include "orchestrator/sys/ticket.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/base64.h"
#include "orchestrator/sys/token.h"

#include <inttypes.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

enum { RANDOM_BITS = 20, CLOCKS_DIFFER_MS = 300000 };

void ticket_derive(const char *secret, const char *text, char mac[TICKET_MAC_SIZE])
{
    uint8_t bytes[TOKEN_HASH_SIZE];
    const uint8_t *result = HMAC(EVP_sha256(), secret, (int)strlen(secret), (const uint8_t *)text,
                                 strlen(text), bytes, NULL);
    PRE(result != NULL);
    base64url_encode(mac, TICKET_MAC_SIZE, bytes, sizeof(bytes));
}

bool ticket_secrets_match(const char *one, const char *other)
{
    return strlen(one) == strlen(other) && CRYPTO_memcmp(one, other, strlen(one)) == 0;
}

uint64_t ticket_random(void)
{
    uint64_t random = 0;
    ssize_t size = getrandom(&random, sizeof(random), 0);
    PRE(size == (ssize_t)sizeof(random));
    return random;
}

uint64_t ticket_new_id(int64_t wall_ms)
{
    return (uint64_t)wall_ms << RANDOM_BITS | ticket_random() >> (64 - RANDOM_BITS);
}

void ticket_write(const struct ticket_key *key, const struct ticket *ticket,
                  char text[TICKET_TEXT_SIZE])
{
    char subject[TICKET_TEXT_SIZE], mac[TICKET_MAC_SIZE];
    base64url_encode(subject, sizeof(subject), ticket->subject, strlen(ticket->subject));
    text_format(text, TICKET_TEXT_SIZE, "%" PRIx64 ".%" PRIx64 ".%s", ticket->id, ticket->number,
                subject);
    ticket_derive(key->secret, text, mac);
    text_format(text + strlen(text), TICKET_TEXT_SIZE - strlen(text), ".%s", mac);
}

static bool parse(const char *text, struct ticket *ticket)
{
    struct buf subject;
    char *end;
    ticket->id = strtoull(text, &end, 16);
    if (*end != '.')
        return false;
    ticket->number = strtoull(end + 1, &end, 16);
    buf_init(&subject, TICKET_TEXT_SIZE);
    bool is_whole = *end == '.' && base64url_decode(&subject, end + 1, strlen(end + 1)) &&
                    text_copy(ticket->subject, sizeof(ticket->subject), buf_string(&subject));
    buf_close(&subject);
    return is_whole;
}

int ticket_read(const struct ticket_key *key, const char *text, int64_t wall_ms,
                struct ticket *ticket)
{
    char copy[TICKET_TEXT_SIZE], mac[TICKET_MAC_SIZE];
    char *dot = text != NULL && text_copy(copy, sizeof(copy), text) ? strrchr(copy, '.') : NULL;
    if (dot == NULL || key->lifetime_ms == 0)
        return ERR_DENIED;
    *dot = '\0';
    ticket_derive(key->secret, copy, mac);
    if (!ticket_secrets_match(mac, dot + 1) || !parse(copy, ticket))
        return ERR_DENIED;
    int64_t age_ms = wall_ms - (int64_t)(ticket->id >> RANDOM_BITS);
    return age_ms >= key->lifetime_ms || age_ms < -CLOCKS_DIFFER_MS ? ERR_TIMEOUT : ERR_OK;
}
