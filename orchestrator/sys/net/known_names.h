/* The last addresses of the host names that a process uses. While the resolver works, its answers
 * apply. When it fails or hesitates, the last addresses do, as in RFC 8767, so that checks, logins
 * and notifications go on. resolver.h runs the lookups and stores the table.
 *
 * A list of addresses is a text such as "192.0.2.1,2001:db8::1", in the order of the resolver. It
 * is "" if none is known, and valid until the next turn of the loop. */
#ifndef SYS_NET_KNOWN_NAMES_H
#define SYS_NET_KNOWN_NAMES_H

#include "orchestrator/base/buf.h"
#include "orchestrator/base/dns_name.h"
#include "orchestrator/sys/loop/loop.h"

enum {
    KNOWN_NAMES_MAX = 32768,
    NAME_ADDRESS_SIZE = 64,
    NAME_ADDRESSES_MAX = 16,
    NAME_LIST_SIZE = NAME_ADDRESSES_MAX * NAME_ADDRESS_SIZE,
    NAME_FRESH_MS = 1000,    /* An answer is reused for so long. */
    NAME_PATIENCE_MS = 200,  /* A name with an address waits so long for a newer one. */
    NAME_TROUBLE_MS = 15000, /* A name is reported when it has failed for so long. */
};

enum name_answer { NAME_FOUND, NAME_MISSING, NAME_UNANSWERED };

struct known_names;

struct known_names_params {
    /* Begins a lookup, which ends later with known_names_answer. Returns false if it cannot. */
    bool (*look_up)(void *data, const char *host);
    void *data;
    /* A check has to notice a name that no longer exists, unless it is an expected one. Its names
     * also stay in use until the policy changes, because its interval may be long. */
    bool serves_checks;
};

struct known_names *known_names_new(struct loop *loop, const struct known_names_params *params);
void known_names_free(struct known_names *names); /* Call it after loop_free. */

void known_names_answer(struct known_names *names, const char *host, enum name_answer answer,
                        const char *addresses);

/* The functions of this group accept NULL for `names`, as loop_names may return, and ignore IP
 * addresses. */

/* A new policy ends the use of all names, and then expects some. Those are resolved in advance,
 * because the resolver may be dead when they are first needed. */
void known_names_release(struct known_names *names);
void known_names_expect(struct known_names *names, const char *host);

/* Does the same, but forgets the address if the name is deleted. */
void known_names_expect_strictly(struct known_names *names, const char *host);

/* Returns the addresses at once, and renews them in the background if they are not fresh. Returns
 * NULL if the table does not keep such a host. */
const char *known_names_use(struct known_names *names, const char *host, int64_t fresh_ms);

/* Does the same, but waits for that renewal as long as it is worthwhile. The callback runs once,
 * never from inside this call, and ends the wait. */
typedef void name_cb(void *data, const char *addresses);
struct name_wait *known_names_wait(struct known_names *names, const char *host, int64_t fresh_ms,
                                   name_cb *cb, void *data);
void known_names_cancel(struct name_wait *wait); /* NULL is fine. */

/* The next group is for programs, which resolve names themselves. */

bool known_names_has_expected(const struct known_names *names, const char *host); /* with address */

/* Returns true, and writes an address to pass instead of the name, if its lookup has failed or is
 * taking longer than patience_ms. */
bool known_names_substitute(const struct known_names *names, const char *host, int64_t patience_ms,
                            char address[NAME_ADDRESS_SIZE]);

/* These remember which commands, given by a hash, have worked with such an address. */
void known_names_add_proof(struct known_names *names, const char *host, uint64_t command);
bool known_names_has_proof(const struct known_names *names, const char *host, uint64_t command);

/* Returns what is wrong with the names in use, and writes an example. That stays the same while it
 * fails, so that a lasting failure is reported once. */
enum name_answer known_names_trouble(const struct known_names *names, char host[DNS_NAME_SIZE]);

/* The stored form has lines "NAME ADDRESSES". Reading skips invalid ones. Writing does nothing and
 * returns false if no address has changed since the last time. */
void known_names_read(struct known_names *names, const char *text);
bool known_names_write(struct known_names *names, struct buf *text);

/* Copies the first address of a list, and advances the list. Returns false at its end. */
bool name_list_next(const char **list, char address[NAME_ADDRESS_SIZE]);

#endif
