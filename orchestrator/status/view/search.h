/* The search of the status page: an object matches if each word occurs in one of its names,
 * addresses or labels, in any case. */
#ifndef STATUS_VIEW_SEARCH_H
#define STATUS_VIEW_SEARCH_H

#include "orchestrator/status/view/view.h"

struct search {
    char words[ID_SIZE + 1]; /* each ends with NUL, and an empty one ends them */
};

/* Spaces and '*' separate words. Without a word, everything matches. */
void search_init(struct search *search, const char *text);

static inline bool search_is_empty(const struct search *search)
{
    return search->words[0] == '\0';
}

/* Its name, labels and addresses. */
bool search_service(const struct search *search, const struct view *view, int32_t service);
bool search_node(const struct search *search, const struct view *view, int32_t node);

/* Its identity, which contains the names of its service and node. */
bool search_check(const struct search *search, const struct view *view, int32_t check);

/* Its name and address, and the name of its service. */
bool search_vip(const struct search *search, const struct view *view, int32_t vip);

#endif
