#include "orchestrator/status/view/roll_progress.h"

#include "orchestrator/base/text.h"

struct roll_view roll_progress_view(const struct feed *feed, int64_t now_wall_ms)
{
    const struct machine *m = &feed->machine;
    return roll_view_of(&m->rolling, m->core, m->policy, m->term,
                        real_time_now(m->core, now_wall_ms), now_wall_ms);
}

const char *roll_progress_wait(const struct roll_view *view, char text[LINE_SIZE])
{
    struct roll_decision d = {.node = NULL};
    if (ROLL_IS(view->roll, RUNNING))
        roll_decide(view, &d);
    text_copy(text, LINE_SIZE, d.node == NULL ? d.text : "");
    return text;
}

const char *roll_progress_detail(const struct roll_view *view, Ephor__RollNode *node,
                                 char text[LINE_SIZE])
{
    struct roll_decision d = {.action = ROLL_WAIT};
    if (roll_node_is_in_progress(node))
        roll_decide_node(view, node, &d);
    text_copy(text, LINE_SIZE, d.action == ROLL_WAIT || d.is_problem ? d.text : "");
    return text;
}
