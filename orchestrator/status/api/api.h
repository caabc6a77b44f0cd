/* The answers of the API as JSON. Moments are RFC 3339 in UTC, null when there is none. */
#ifndef STATUS_API_API_H
#define STATUS_API_API_H

#include "orchestrator/base/buf.h"
#include "orchestrator/base/jsonw.h"
#include "orchestrator/status/view/view.h"

enum { API_BODY_LIMIT = 512 << 20, API_JOURNAL_MAX = 2000 };

/* The status for a screen: of services and nodes at most so many that are not ok, the worst first,
 * and so many that are; no checks. */
void api_status_brief(const struct view *view, uint32_t rows, uint32_t silences, struct buf *out);

/* The brief or the whole status in slices, each until the monotonic clock reaches end_ms. Returns
 * true when the answer is complete. */
struct api_cursor {
    const char *about;
    uint32_t rows;     /* 0: the whole status */
    uint32_t silences; /* It lists at most so many; 0: all. */
    struct jsonw w;    /* this and the rest begin zeroed */
    uint32_t list, next, written;
};
bool api_status_continue(const struct view *view, struct api_cursor *cursor, int64_t end_ms,
                         struct buf *out);

/* How many are in which state, and services that are not ok by cause. */
void api_write_diagnosis(struct jsonw *w, const struct diagnosis *diagnosis);

/* "problems": those about this name; NULL: all. */
void api_write_problems(struct jsonw *w, const struct view *view, const char *name);

void api_write_summary(struct jsonw *w, const struct view *view);
typedef enum state api_state_fn(const struct view *view, int32_t i);

/* One of them, as it stands in the status. */
void api_service(const struct view *view, int32_t service, struct buf *out);
void api_node(const struct view *view, int32_t node, struct buf *out);
void api_check(const struct view *view, int32_t check, struct buf *out);

/* The rules as they were looked at for one service. */
void api_why(const struct view *view, int32_t service, struct buf *out);

/* What was known of a service, node, address or check at a moment: the last word of each thing that
 * concerns it, of the view's lines. */
void api_was(const struct view *view, const char *name, int64_t at_wall_ms, struct buf *out);

/* Those lines (of which api_was takes the last ones). */
void api_was_wish(const struct view *view, const char *name, struct line_wish *wish);

/* The newest `count` of the view's lines about an object ("" = all), oldest first. False: there may
 * be older ones that are asked for as well; nothing was written. */
bool api_journal(const struct view *view, uint32_t count, const char *object, struct buf *out);

/* The incidents in the view's lines, oldest first; number > 0: only those of that number, with
 * their timelines. False: there is none, and nothing was written. */
bool api_incidents(const struct view *view, uint64_t number, struct buf *out);

/* "logins" of a node: those of the controllers that have tried. */
void api_write_logins(struct jsonw *w, const struct view *view, int32_t node);

/* "placement", "opinions" and "census" of a check. */
void api_write_vantage(struct jsonw *w, const struct view *view, int32_t check);

/* A moment by the wall clock; null where there is none. */
void api_write_time(struct jsonw *w, const char *key, int64_t wall_ms);
void api_write_mode(struct jsonw *w, const struct view *view, int32_t service);
void api_write_stop(struct jsonw *w, const struct view *view, int32_t service);
void api_write_profile(struct jsonw *w, const struct view *view);

/* One line as an open object, so that more can be added. */
void api_line_begin(struct jsonw *w, const struct line *line);

/* The controllers: who leads, who is linked, how far each one's log is. */
void api_cluster(const struct view *view, struct buf *out);

/* What became of a change of the cluster, with the members as they are now. */
void api_cluster_reply(const Ephor__ClusterReply *reply, struct buf *out);

/* The configuration file, and the policies that are and were in force. */
void api_config(const struct view *view, struct buf *out);

#endif
