/* The headline says in one line what is new. situation.c says in sentences what that means. */
#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/status/view/findings.h"
#include "orchestrator/status/view/leaderless.h"
#include "orchestrator/status/view/stops.h"

#include <string.h>

static void write_looks_headline(struct view *view)
{
    const Ephor__FeedState *state = view->feed->state;
    const Ephor__FeedLooks *looks = state->looks;
    uint32_t checks = looks->silent;
    for (size_t i = 0; i < looks->n_states; i++)
        checks += looks->states[i];
    uint32_t ok = looks->n_states > 0 ? looks->states[STATE_OK] : 0;
    char well[TEXT_SIZE];
    text_format(well, sizeof(well), P_("%u of them is ok", "%u of them are ok", ok), ok);
    text_format(view->headline, sizeof(view->headline),
                P_("An observer: it runs %u check for %u of %zu controllers; %s",
                   "An observer: it runs %u checks for %u of %zu controllers; %s", checks),
                checks, view_count_linked(state), state->n_peers, well);
}

static void write_loss_headline(struct view *view)
{
    struct leaderless_counts counts = leaderless_count(view);
    uint32_t down = counts.down, total = view->core->shape.services;
    const char *what =
        quorum_loss_is_short(&view->loss) ? _("No quorum") : _("No controller leads");
    if (view->loss.is_repaired)
        text_format(view->headline, sizeof(view->headline),
                    _("%s: no service can move; %u working, %u down, %u unknown"), what,
                    counts.working, down, counts.unknown);
    else if (down + counts.unknown == 0 && counts.working < total)
        text_format(view->headline, sizeof(view->headline),
                    _("%s: no service would be restarted or moved; %u working, %u stopped"), what,
                    counts.working, total - counts.working);
    else if (down + counts.unknown == 0)
        text_format(view->headline, sizeof(view->headline),
                    _("%s: all services still work, but none would be restarted or moved"), what);
    else if (down == 0)
        text_format(
            view->headline, sizeof(view->headline),
            P_("%s: the state of %u service is unknown, and none would be restarted or moved",
               "%s: the state of %u services is unknown, and none would be restarted or moved",
               counts.unknown),
            what, counts.unknown);
    else
        text_format(view->headline, sizeof(view->headline),
                    total == 1
                        ? _("%s: %u of %u service is down, and no service is restarted or moved")
                        : P_("%s: %u of %u services is down, and no service is restarted or moved",
                             "%s: %u of %u services are down, and no service is restarted or moved",
                             down),
                    what, down, total);
}

static void add_count(char text[TEXT_SIZE], uint32_t count, const char *words)
{
    size_t used = strlen(text);
    if (count > 0)
        text_format(text + used, TEXT_SIZE - used, "%s%u %s", used > 0 ? ", " : "", count, words);
}

/* "2 acknowledged, 1 in downtime or maintenance"; "". */
static const char *write_handled(const struct view *view, char text[TEXT_SIZE])
{
    text[0] = '\0';
    add_count(text, view->acknowledged_count, _("acknowledged"));
    add_count(text, view->planned_count, _("in downtime or maintenance"));
    add_count(text, view->tolerated_count, _("tolerated"));
    add_count(text, view->recovering_count, _("recovering"));
    return text;
}

const char *headline_write_counts(const struct view *view, char text[LINE_SIZE])
{
    char handled[TEXT_SIZE];
    const char *comma = write_handled(view, handled)[0] == '\0' ? "" : ", ";
    if (view->new_count == 0)
        text_format(text, LINE_SIZE, _("Nothing new; %s"), handled);
    else
        text_format(text, LINE_SIZE,
                    P_("%u new problem%s%s", "%u new problems%s%s", view->new_count),
                    view->new_count, comma, handled);
    return text;
}

const char *headline_write_problem(const struct problem *problem, size_t size,
                                   char text[WORST_SIZE])
{
    text_format_words(text, WORST_SIZE, problem->is_predicate ? "%s %.*s" : "%s: %.*s",
                      problem->object, (int)size, problem->text);
    return text;
}

static void write_problem_headline(struct view *view)
{
    char counts[LINE_SIZE], worst[WORST_SIZE];
    if (view->new_count == 0)
        headline_write_counts(view, view->headline);
    else
        text_format(view->headline, sizeof(view->headline),
                    view->new_count == 1 ? "%s. %s" : _("%s. Worst: %s"),
                    headline_write_counts(view, counts),
                    headline_write_problem(view->problems, strlen(view->problems->text), worst));
}

void view_write_headline(struct view *view)
{
    char why[ERR_TEXT_SIZE];
    if (view_is_observer(view->feed))
        write_looks_headline(view);
    else if (view->core == NULL)
        text_copy(view->headline, sizeof(view->headline), _("No data yet"));
    else if (view->loss.is_lost)
        write_loss_headline(view);
    else if (!view_is_ready(view->feed, why))
        text_format_words(view->headline, sizeof(view->headline), _("Outdated data: %s"), why);
    else if (view->problem_count > 0)
        write_problem_headline(view);
    else if (view->core->shape.services == 0)
        text_copy(view->headline, sizeof(view->headline), _("No problems"));
    else if (stops_write_headline(view->core, why))
        text_copy(view->headline, sizeof(view->headline), why);
    else
        text_copy(view->headline, sizeof(view->headline),
                  view->core->shape.services == 1 ? _("The service is up")
                                                  : _("All services are up"));
}
