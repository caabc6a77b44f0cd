/* Serves the files of the public page: on listeners of their own, which have no other routes, and
 * below /public/ of the internal ones. */
#ifndef STATUS_PUBLIC_SITE_H
#define STATUS_PUBLIC_SITE_H

#include "orchestrator/status/view/feed.h"
#include "orchestrator/sys/loop/loop.h"

struct public_site;

struct public_site *public_site_new(const struct feed *feed); /* NULL: out of memory */
void public_site_free(struct public_site *site);              /* after archive_end */

void public_site_set_logo(struct public_site *site, const Ephor__Setup *setup);

/* fd is taken. */
void public_site_listen(struct public_site *site, struct loop *loop, int fd);

/* To be called every second: reads the daily figures when they are due. */
void public_site_refresh(struct public_site *site);

#endif
