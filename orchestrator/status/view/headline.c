/* The headline: what is new, in one line. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/view/findings.h"

enum { WORST_SIZE = 120 }; /* of the worst problem: three lines on a phone */

static void write_looks_headline(struct view *view)
{
    const Ephor__FeedState *state = view->feed->state;
    const Ephor__FeedLooks *looks = state->looks;
    uint32_t checks = looks->silent;
    for (size_t i = 0; i < looks->n_states; i++)
        checks += looks->states[i];
    text_format(view->headline, sizeof(view->headline),
                "An observer: it runs %u check%s for %u of %zu controllers; %u of them %s ok",
                checks, checks == 1 ? "" : "s", view_count_linked(state), state->n_peers,
                looks->n_states > 0 ? looks->states[STATE_OK] : 0,
                looks->n_states > 0 && looks->states[STATE_OK] == 1 ? "is" : "are");
}

static void write_loss_headline(struct view *view)
{
    uint32_t down = 0, total = view->core->shape.services;
    for (uint32_t i = 0; i < total; i++)
        down += view_service_state(view, (int32_t)i) == STATE_CRITICAL;
    const char *what = quorum_loss_is_short(&view->loss) ? "No quorum" : "No controller leads";
    if (down == 0)
        text_format(view->headline, sizeof(view->headline),
                    "%s: no service is restarted or moved; services may still be up", what);
    else
        text_format(view->headline, sizeof(view->headline),
                    "%s: %u of %u service%s %s down, and no service is restarted or moved", what,
                    down, total, total == 1 ? "" : "s", down == 1 ? "is" : "are");
}

/* "2 acknowledged, 1 in downtime or maintenance"; "". */
static const char *write_handled(const struct view *view, char text[TEXT_SIZE])
{
    uint32_t acknowledged = view->acknowledged_count, planned = view->planned_count;
    text[0] = '\0';
    if (acknowledged > 0 && planned > 0)
        text_format(text, TEXT_SIZE, "%u acknowledged, %u in downtime or maintenance", acknowledged,
                    planned);
    else if (acknowledged > 0)
        text_format(text, TEXT_SIZE, "%u acknowledged", acknowledged);
    else if (planned > 0)
        text_format(text, TEXT_SIZE, "%u in downtime or maintenance", planned);
    return text;
}

static void write_problem_headline(struct view *view)
{
    char handled[TEXT_SIZE], worst[WORST_SIZE];
    const char *comma = write_handled(view, handled)[0] == '\0' ? "" : ", ";
    text_format_words(worst, sizeof(worst), "%s: %s", view->problems[0].object,
                      view->problems[0].text);
    if (view->new_count == 0)
        text_format(view->headline, sizeof(view->headline), "Nothing new; %s", handled);
    else if (view->new_count == 1)
        text_format(view->headline, sizeof(view->headline), "1 new problem%s%s. %s", comma, handled,
                    worst);
    else
        text_format(view->headline, sizeof(view->headline), "%u new problems%s%s. Worst: %s",
                    view->new_count, comma, handled, worst);
}

void view_write_headline(struct view *view)
{
    char why[ERR_TEXT_SIZE];
    if (view_is_observer(view->feed))
        write_looks_headline(view);
    else if (view->core == NULL)
        text_copy(view->headline, sizeof(view->headline), "No data yet");
    else if (view->loss.is_lost)
        write_loss_headline(view);
    else if (!view_is_ready(view->feed, why))
        text_format_words(view->headline, sizeof(view->headline), "Outdated data: %s", why);
    else if (view->problem_count > 0)
        write_problem_headline(view);
    else
        text_copy(view->headline, sizeof(view->headline),
                  view->core->shape.services == 1 ? "The service is up" : "All services are up");
}
