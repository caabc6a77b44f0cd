/* Signed tickets, the list of spent ones, and the URLs to which logins may lead. */
#include "orchestrator/base/err.h"
#include "orchestrator/base/url.h"
#include "orchestrator/machine/spent_tickets.h"
#include "orchestrator/sys/ticket.h"
#include "tests/harness/harness.h"

#include <string.h>

static const int64_t now_ms = 1800000000000;
static const struct ticket_key key = {"one", 1000};

TEST(the_mac_is_that_of_rfc_4231)
{
    char mac[TICKET_MAC_SIZE];
    ticket_derive("Jefe", "what do ya want for nothing?", mac);
    ck_assert_str_eq(mac, "W9zBRr9gdU5qBCQmCJV1x1oAPwidJzmDnexYuWTsOEM");
}

TEST(only_an_unchanged_ticket_is_valid_and_only_for_its_lifetime)
{
    struct ticket ticket = {.id = ticket_new_id(now_ms), .number = UINT64_MAX}, read;
    char text[TICKET_TEXT_SIZE];
    for (size_t size = 0; size < TICKET_SUBJECT_SIZE; size++) {
        memset(ticket.subject, '~', size);
        ticket_write(&key, &ticket, text);
        ck_assert_int_eq(ticket_read(&key, text, now_ms + 999, &read), ERR_OK);
        ck_assert_str_eq(read.subject, ticket.subject);
        ck_assert(read.id == ticket.id && read.number == ticket.number);
    }
    ck_assert_int_eq(ticket_read(&key, text, now_ms + 1000, &read), ERR_TIMEOUT);
    ck_assert_int_eq(ticket_read(&key, text, now_ms - 3600000, &read), ERR_TIMEOUT);
    ck_assert_int_eq(ticket_read(&(struct ticket_key){"two", 1000}, text, now_ms, &read),
                     ERR_DENIED);
    ck_assert_int_eq(ticket_read(&(struct ticket_key){"one", 0}, text, now_ms - 1, &read),
                     ERR_DENIED);
    for (char *c = text; *c != '\0'; c++) {
        char right = *c;
        *c ^= 1;
        ck_assert_int_eq(ticket_read(&key, text, now_ms, &read), ERR_DENIED);
        *c = '\0';
        ck_assert_int_eq(ticket_read(&key, text, now_ms, &read), ERR_DENIED);
        *c = right;
    }
}

TEST(a_full_list_revives_no_ticket)
{
    enum { COUNT = 2 * SPENT_TICKETS_MAX };
    static struct spent_tickets spent;
    ck_assert(!spent_tickets_have(&spent, 1));
    for (uint64_t i = 0; i < COUNT; i++)
        spent_tickets_add(&spent, i * 77 % COUNT * 2);
    for (uint64_t id = 0; id / 2 <= COUNT - 1; id++)
        ck_assert(spent_tickets_have(&spent, id) == (id % 2 == 0 || id < COUNT));
}

TEST(plain_http_is_private_only_on_this_machine)
{
    ck_assert(url_is_private("https://example.org") && url_is_private("http://[::1]:80/a"));
    ck_assert(!url_is_private("http://localhost.example.org"));
    ck_assert(!url_is_private("http://localhost:80@example.org"));
    ck_assert(!url_is_private("https://example.org/\r\nHeader:1"));
}
