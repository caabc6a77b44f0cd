/* What a request asks for, of those things that pages know. */
#ifndef STATUS_PAGE_REQUEST_H
#define STATUS_PAGE_REQUEST_H

#include "orchestrator/status/pages/page.h"
#include "orchestrator/sys/http/http_server.h"

/* The page at `path`, as the query has it. The format is what the path ends in, else ?format=, else
 * the first of HTML, JSON, CSV that the reader accepts, else text. False: the format is none. */
bool page_request_read(struct page_request *page, const struct http_request *request,
                       const char *path);

/* Only the language and the time zone: by ?lang= and ?tz=, else by Accept-Language and the cookie
 * that the script sets. False: the format is JSON or CSV, which have neither. */
bool page_request_locale(const struct http_request *request, struct locale *locale);

#endif
