/* NTP (RFC 5905): is the server synchronised, and how far is this machine's clock from its? */
#include "checks/kinds/list.h"

#include <string.h>

enum { PACKET_SIZE = 48, STRATUM_MAX = 15, LEAP_ALARM = 3, MODE_SERVER = 4, ASKED_MAX = 4 };

static const int64_t SECONDS_1900_TO_1970 = 2208988800;

struct question {
    int64_t sent_us;
    uint8_t stamp[8]; /* as sent: the answer repeats it */
};

struct ntp {
    struct question asked[ASKED_MAX]; /* the latest ones */
    unsigned count;
};

static uint64_t read_number(const uint8_t *bytes, size_t size)
{
    uint64_t number = 0;
    for (size_t i = 0; i < size; i++)
        number = number << 8 | bytes[i];
    return number;
}

/* Seconds since 1900 and their fraction, to microseconds of the Unix clock. Ends wrap in 2036: the
 * first bit tells the eras apart. */
static int64_t read_time_us(const uint8_t bytes[8])
{
    int64_t seconds = (int64_t)read_number(bytes, 4);
    int64_t fraction = (int64_t)read_number(bytes + 4, 4);
    if (seconds < INT64_C(1) << 31)
        seconds += INT64_C(1) << 32;
    return (seconds - SECONDS_1900_TO_1970) * 1000000 + (fraction * 1000000 >> 32);
}

/* Also called when an answer is late: each question has a time of its own, or the offset would be
 * wrong by half of what passed in between. */
static void begin(struct ephor_talk *talk)
{
    struct ntp *ntp = talk->own;
    struct question *question = &ntp->asked[ntp->count++ % ASKED_MAX];
    uint8_t packet[PACKET_SIZE] = {0x23}; /* version 4, client */
    question->sent_us = ephor_now_us(talk);
    for (int i = 0; i < 8; i++) /* any number that nobody guesses does */
        question->stamp[i] =
            (uint8_t)((uint64_t)question->sent_us * UINT64_C(0x5851F42D4C95) >> 8 * i);
    memcpy(packet + 40, question->stamp, sizeof(question->stamp));
    ephor_send(talk, packet, sizeof(packet));
}

static const struct question *find_question(const struct ntp *ntp, const uint8_t stamp[8])
{
    for (unsigned i = 0; i < ASKED_MAX && i < ntp->count; i++)
        if (memcmp(stamp, ntp->asked[i].stamp, sizeof(ntp->asked[i].stamp)) == 0)
            return &ntp->asked[i];
    return NULL;
}

/* With stratum 0 comes a code (RFC 5905, section 7.4). These concern the client, others such as
 * INIT and STEP the server. */
static bool is_refusal(const uint8_t *code)
{
    static const char *const refusals[] = {"DENY", "RSTR", "RATE", "AUTH", "AUTO", "CRYP", "NKEY"};
    for (size_t i = 0; i < sizeof(refusals) / sizeof(refusals[0]); i++)
        if (memcmp(code, refusals[i], 4) == 0)
            return true;
    return false;
}

static size_t take(struct ephor_talk *talk, const char *bytes, size_t size)
{
    const struct ntp *ntp = talk->own;
    const uint8_t *packet = (const uint8_t *)bytes;
    const struct question *question = size < PACKET_SIZE || (packet[0] & 7) != MODE_SERVER
                                          ? NULL
                                          : find_question(ntp, packet + 24);
    if (question == NULL)
        return size; /* not the answer to this question */
    int64_t now_us = ephor_now_us(talk);
    int64_t offset_us =
        (read_time_us(packet + 32) - question->sent_us + read_time_us(packet + 40) - now_us) / 2;
    double offset = (double)offset_us / 1e6;
    if (packet[1] == 0 && is_refusal(packet + 12)) {
        ephor_end(talk, EPHOR_UNKNOWN, "refusal", "it refuses to send the time: %.4s", bytes + 12);
        return size;
    }
    if (packet[0] >> 6 == LEAP_ALARM || packet[1] == 0 || packet[1] > STRATUM_MAX) {
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "it is not synchronised itself");
        return size;
    }
    ephor_measure(talk, "offset", offset, "s", ephor_setting(talk, "warning"),
                  ephor_setting(talk, "critical"));
    ephor_measure(talk, "stratum", packet[1], "", "", "");
    ephor_end(talk, EPHOR_OK, "", "its clock is %.3f ms %s this one, stratum %d",
              offset < 0 ? -offset * 1e3 : offset * 1e3, offset < 0 ? "behind" : "ahead of",
              packet[1]);
    return size;
}

const struct ephor_kind kind_ntp = {
    .api = EPHOR_CHECK_API,
    .name = "ntp",
    .way = EPHOR_DATAGRAM,
    .port = 123,
    .own_size = sizeof(struct ntp),
    .begin = begin,
    .take = take,
    .begins_again = true,
};

const struct kind_settings settings_ntp = {.takes = "warning|critical"};
