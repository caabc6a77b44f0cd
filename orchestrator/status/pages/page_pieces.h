/* What several pages show; for page_*.c. Each writes one section, or one table within it. */
#ifndef STATUS_PAGE_PIECES_H
#define STATUS_PAGE_PIECES_H

#include "orchestrator/status/archive/archive.h"
#include "orchestrator/status/pages/page_list.h"
#include "orchestrator/status/pages/page_writer.h"

enum banner {
    BANNER_FULL,
    BANNER_LINE,
    BANNER_COUNT, /* above one object, where the text of another problem would pass for its own */
};

/* The state of everything in plain words. */
void piece_banner(struct page *p, enum banner kind);

/* The state that colours the page: of the problems that are not handled; grey if all are. */
enum state page_tone(const struct view *view);

/* The sign in the browser's tab, as an address: a shape and a colour for the state. */
void page_icon(const struct view *view, struct buf *out);

/* What is wrong, the worst first, and what to do about it. */
void piece_problems(struct page *p);

/* The same for one object and its parts. Returns the number of rows. */
uint32_t piece_object_problems(struct page *p, const struct object *object);

/* Two sections: the name and state of an object, and its problems. */
void piece_head(struct page *p, const struct object *object, enum state state, const char *name);

/* Is the finding about the object or one of its parts, or does it name a check of them? */
bool page_finding_concerns(const struct view *view, const struct finding *finding,
                           const struct object *object);

/* The progress of a roll, while there is one. */
void piece_roll(struct page *p);
void piece_sources(struct page *p);

/* Who is told of a service's or node's problem, and the way to end or begin that. */
void piece_notifications(struct page *p, const char *name);

/* In HTML: the fields for the comment and the end of an acknowledgement. */
void put_acknowledge_fields(struct page *p);
void put_choice(struct page *p, const char *name, const char *title, const char *const choices[][2],
                const char *chosen);
void put_comment(struct page *p);
void put_length(struct page *p, const char *usual);
void put_period_fields(struct page *p); /* a start and a length */
void put_hidden(struct page *p, const char *name, const char *value);

/* Begins a form for api/form.h, which returns to the page at this folder and name. */
void page_form(struct page *p, const char *classes, const char *what, const char *folder,
               const char *name);
void page_form_end(struct page *p, const char *button);

/* A section with the buttons for an object, or for the cluster if the name is "". */
void piece_actions(struct page *p, const struct object *object, const char *name);

/* A section with its description, runbook and labels. */
void piece_about(struct page *p, const struct object *object);
void put_runbook(struct page *p, const char *url, const char *text);

/* On the overview: the form that chooses problems, services and nodes by label. */
void piece_label_filter(struct page *p);

/* Without a token no form can work: says so, and names the command instead. */
bool page_has_forms(struct page *p, const char *command);

/* In HTML: a link to where an object is acknowledged; nothing for what cannot be. */
void put_silence(struct page *p, const char *name, const char *text);

extern const struct listing service_listing, node_listing, vip_listing, check_listing;
extern const struct listing server_listing, monitored_listing; /* They divide the nodes in HTML. */

/* A section: the nodes that have this parent, the worst first. */
void piece_nodes_behind(struct page *p, int32_t parent);

/* A table of the given checks. */
void table_checks(struct page *p, const int32_t *checks, uint32_t count);

/* The newest lines about any of these names (NULL ends them; none: about anything). */
void table_journal(struct page *p, const char *const *names, uint32_t rows_max);

/* A section with them, and a link to all that is kept of the first name. */
void piece_journal(struct page *p, const char *const *names, uint32_t rows_max);

/* What happened, behind the cell that says when. */
void event_cells(struct page *p, const struct line *line);
void put_event(struct page *p, const struct line *line);

/* A section: the incidents of a service, or of all (NONE), each with a link to its report. */
void piece_incidents(struct page *p, int32_t service);

/* Who sees what: the controllers as columns, checks as rows. */
void table_sights(struct page *p, const int32_t *checks, uint32_t count);

/* A section: what would happen if it failed now. */
void piece_service_forecast(struct page *p, int32_t service);
void piece_node_forecast(struct page *p, int32_t node);

void piece_processes(struct page *p);

/* Sections: the settings in force, of the objects that the address names. */
void piece_settings(struct page *p);

/* Below older lines: from when on they are kept, or why there are none. */
void put_beginning(struct page *p);

/* The last 24 hours as a drawing, for the eye only: the same is told as facts and in the history.
 */
void piece_day(struct page *p, enum archive_kind kind, int32_t object);

/* What an address is, and for how long it may be held. */
void put_phase(struct page *p, int32_t vip);
void put_vip_service(struct page *p, const struct vip *vip);
void put_lease(struct page *p, const struct vip *vip);

/* The addresses of a service with their holders, in a cell. */
void put_vips(struct page *p, int32_t service, uint32_t max);

/* Where a service is active. */
void put_active(struct page *p, int32_t service);

/* Can commands be run there? Live lists omit the round-trip time, which changes constantly. */
void put_reach(struct page *p, int32_t node, bool has_time);
void put_node_address(struct page *p, int32_t node);
void put_maintenance(struct page *p, int32_t node);

/* Is there another controller or an observer? */
bool page_has_controllers(const struct page *p);

/* "3 sites and 2 hosts" */
void put_monitored_count(struct page *p);

enum { CHECKS_SHOWN_MAX = 100 };

/* The checks of a page, the worst first; the others are only counted. */
struct checks {
    int32_t list[CHECKS_SHOWN_MAX];
    uint32_t count;
    uint32_t left_out;
};
void checks_add_list(struct checks *checks, const struct core *core, int32_t first);

/* A section each: their results, and those of each controller. */
void piece_checks(struct page *p, const struct checks *checks);
void piece_sights(struct page *p, const struct checks *checks);

#endif
