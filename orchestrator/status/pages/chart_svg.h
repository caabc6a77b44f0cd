/* One chart as an HTML figure with SVG. Positions of texts are percentages and only the lines are
 * stretched, so it is sharp at any width without a script. */
#ifndef STATUS_PAGES_CHART_SVG_H
#define STATUS_PAGES_CHART_SVG_H

#include "orchestrator/status/pages/chart_scale.h"
#include "orchestrator/status/pages/page_writer.h"

/* The plot and its legend. */
void chart_draw(struct page *p, const struct series_chart *chart, const struct time_axis *times,
                const char *title);

/* "web moved from n1 to n2" */
const char *chart_move_text(char text[LINE_SIZE], const struct series_move *move);

#endif
