/* A reload may still be under way when ephord stops, so messages can follow the order to stop. */
#include "orchestrator/proto/envelope.h"
#include "orchestrator/sys/link.h"
#include "orchestrator/sys/process/process.h"
#include "tests/harness/harness.h"

#include <sys/socket.h>

static struct process *started;
static int received;

static int on_start(void *data, struct process *process, const Ephor__Setup *setup,
                    struct errbuf *e)
{
    (void)data, (void)setup, (void)e;
    started = process;
    return ERR_OK;
}

static void on_message(void *data, const Ephor__Message *m, int fd)
{
    (void)data, (void)m, (void)fd;
    received++;
}

static void on_stop(void *data)
{
    (void)data;
    process_done(started);
}

TEST(a_process_that_stops_receives_no_more_messages)
{
    const struct process_ops ops = {
        .on_start = on_start, .on_message = on_message, .on_stop = on_stop};
    Ephor__Setup setup = EPHOR__SETUP__INIT;
    Ephor__PolicyOffer offer = EPHOR__POLICY_OFFER__INIT;
    Ephor__Stop stop = EPHOR__STOP__INIT;
    struct loop *loop = loop_new();
    int ends[2];
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    struct link *link = link_new(loop, ends[0], NULL, NULL);
    link_send(link, MESSAGE_OF(SETUP, setup, &setup), -1);
    link_send(link, MESSAGE_OF(POLICY_OFFER, policy_offer, &offer), -1);
    link_send(link, MESSAGE_OF(STOP, stop, &stop), -1);
    link_send(link, MESSAGE_OF(POLICY_OFFER, policy_offer, &offer), -1);
    ck_assert_int_eq(process_run(EPHOR__ROLE__QUORUM, 0, ends[1], &ops, NULL), 0);
    ck_assert_int_eq(received, 1);
    link_free(link);
    loop_free(loop);
}
