#include "orchestrator/quorum/pair/gateway_rule.h"

/* Two probes in a row may be lost, but only one directly after the last contact. */
int64_t gateway_gap_max_ms(int64_t x_ms)
{
    return 3 * x_ms / 2;
}

void gateway_note_contact(struct gateway_view *view, int64_t contact_ms)
{
    if (contact_ms > view->connected_ms)
        view->connected_ms = contact_ms;
    gateway_note_heard(view, contact_ms);
}

void gateway_note_heard(struct gateway_view *view, int64_t heard_ms)
{
    if (heard_ms >= view->silent_since_ms)
        view->silent_since_ms = 0;
}

/* An answer came at some time during its probe, so each rule uses the less favourable end. */
void gateway_note_probe(struct gateway_view *view, const struct gateway_probe *probe, int64_t x_ms)
{
    if (probe->ended_ms - view->connected_ms > gateway_gap_max_ms(x_ms))
        view->connected_ms = 0;
    if (view->connected_ms != 0 && probe->gateway_answers && probe->asked_ms > view->connected_ms)
        view->connected_ms = probe->asked_ms;
    if (!probe->gateway_answers || probe->peer_answers)
        view->silent_since_ms = 0;
    else if (view->silent_since_ms == 0)
        view->silent_since_ms = probe->asked_ms;
    view->silent_until_ms = probe->asked_ms;
}

int64_t gateway_extend_until_ms(const struct gateway_view *view, int64_t x_ms)
{
    return view->connected_ms == 0 ? 0 : view->connected_ms + gateway_gap_max_ms(x_ms);
}

/* The margin covers different clock rates, and the time that a question takes on the link. */
int64_t gateway_silence_ms(int64_t x_ms)
{
    return gateway_gap_max_ms(x_ms) + x_ms / 10;
}

static bool is_silence_enough(const struct gateway_view *view, int64_t until_ms, int64_t x_ms)
{
    return view->silent_since_ms != 0 &&
           until_ms - view->silent_since_ms > gateway_silence_ms(x_ms);
}

bool gateway_is_silent(const struct gateway_view *view, int64_t x_ms)
{
    return is_silence_enough(view, view->silent_until_ms, x_ms);
}

bool gateway_allows_takeover(const struct gateway_view *view, int64_t now_ms, int64_t x_ms)
{
    return now_ms < gateway_extend_until_ms(view, x_ms) && gateway_is_silent(view, x_ms);
}

bool gateway_lacks_one_probe(const struct gateway_view *view, int64_t now_ms, int64_t x_ms)
{
    return view->connected_ms != 0 && is_silence_enough(view, now_ms, x_ms) &&
           !gateway_is_silent(view, x_ms);
}
