/* The name of this machine with its domain: many mail servers refuse senders and greetings without
 * one (Postfix: reject_non_fqdn_sender, reject_non_fqdn_helo_hostname). */
#ifndef STATUS_MAIL_DOMAIN_H
#define STATUS_MAIL_DOMAIN_H

#include "orchestrator/sys/loop/loop.h"

enum { MAIL_DOMAIN_SIZE = 256 };

struct mail_domain;

/* Looks for it on a thread of its own. NULL: out of memory. */
struct mail_domain *mail_domain_new(struct loop *loop);
void mail_domain_free(struct mail_domain *domain); /* NULL is fine */

/* "": there is none, or it is not known yet. */
const char *mail_domain_name(const struct mail_domain *domain);

/* The first that has a domain: the host name, its canonical name in the resolver, and what
 * /etc/mailname says. Pure. */
void mail_domain_choose(const char *host, const char *canonical, const char *mailname,
                        char name[MAIL_DOMAIN_SIZE]);

#endif
