#include "orchestrator/ctl/setup/tie_breaker.h"

#include "orchestrator/base/text.h"
#include "orchestrator/sys/net/neighbours.h"

#include <stdio.h>
#include <string.h>

/* A switch may limit ARP, and a gateway may be slow to answer it. */
enum { ASK_EVERY_MS = 500, QUESTIONS_MAX = 6 };

struct gateway_test {
    struct loop *loop;
    struct neighbours *neighbours;
    struct segment segment;
    struct question question;
    int asked;
    int err;
};

const char *tie_breaker_drop_zone(const char *text, char address[ADDRESS_SIZE])
{
    struct ip_address parsed;
    const char *zone = strchr(text, '%');
    if (zone == NULL || zone[1] == '\0' ||
        !text_format(address, ADDRESS_SIZE, "%.*s", (int)(zone - text), text))
        return text;
    return neighbour_parse_address(address, &parsed) && parsed.is_v6 ? address : text;
}

static void on_answer(void *data, const uint8_t mac[MAC_SIZE])
{
    struct gateway_test *test = data;
    (void)mac;
    test->err = ERR_OK;
    loop_stop(test->loop);
}

/* Other errors may pass, as when the link-local address of this machine is still tentative. */
static void on_due(void *data)
{
    struct gateway_test *test = data;
    if (test->asked++ == QUESTIONS_MAX) {
        loop_stop(test->loop);
    } else if (neighbours_ask(test->neighbours, &test->question, &test->segment) == ERR_DENIED) {
        test->err = ERR_DENIED;
        loop_stop(test->loop);
    }
}

/* Returns 0 after an answer, ERR_TIMEOUT without one, or why it cannot ask. */
static int ask_gateway(struct gateway_test *test)
{
    test->loop = loop_new();
    if (test->loop == NULL)
        return ERR_NOMEM;
    test->neighbours = neighbours_new(test->loop);
    struct timer *timer = timer_new(test->loop, on_due, test);
    test->err = test->neighbours == NULL || timer == NULL ? ERR_NOMEM : ERR_TIMEOUT;
    if (test->err == ERR_TIMEOUT) {
        timer_start(timer, 0, ASK_EVERY_MS);
        loop_run(test->loop);
        neighbours_end(test->neighbours, &test->question);
    }
    timer_free(timer);
    neighbours_free(test->neighbours);
    loop_free(test->loop);
    return test->err;
}

/* Returns ERR_REFUSED if the gateway cannot work, and another error if that is not known. */
static int test_gateway(const char *gateway, struct errbuf *e)
{
    struct gateway_test test = {.question = {.names_us = true, .cb = on_answer, .data = &test}};
    int err = neighbour_parse_address(gateway, &test.question.address)
                  ? segment_find_gateway(&test.question.address, NULL, &test.segment)
                  : ERR_NOT_FOUND;
    if (err == ERR_NOT_FOUND)
        return err_set(e, ERR_REFUSED,
                       "it is neither in the network of an Ethernet interface of this machine, nor "
                       "its default router");
    if (err == ERR_CLOSED) /* The link may be coming up. */
        err = ERR_OK;
    if (err == ERR_OK && test.segment.has_address)
        return err_set(e, ERR_REFUSED, "it is an address of this machine");
    if (err == ERR_OK)
        err = ask_gateway(&test);
    if (err == ERR_TIMEOUT)
        return err_set(e, ERR_REFUSED, "it does not answer %s on %s",
                       test.question.address.is_v6 ? "NDP" : "ARP", test.segment.interface);
    return err == ERR_OK
               ? ERR_OK
               : err_set(e, err, "%s", err == ERR_DENIED ? "that needs root" : err_text(err));
}

bool tie_breaker_verify(const struct ctl *ctl, const char *gateway, const char *way_out)
{
    struct errbuf e;
    int err = gateway[0] == '\0' ? ERR_OK : test_gateway(gateway, &e);
    if (err == ERR_REFUSED && !ctl->is_dry_run) {
        out_error("the tie-breaker %s cannot work: %s; %s", gateway, e.text, way_out);
        return false;
    }
    if (err != ERR_OK)
        fprintf(stderr, "warning: the tie-breaker %s %s: %s\n", gateway,
                err == ERR_REFUSED ? "cannot work on this machine" : "was not tested", e.text);
    return true;
}
