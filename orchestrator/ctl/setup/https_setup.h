/* Adds to the configuration what it lacks for access with tokens over https. */
#ifndef CTL_SETUP_HTTPS_SETUP_H
#define CTL_SETUP_HTTPS_SETUP_H

#include "orchestrator/config/config.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/sys/pki/pki.h"

struct https_site {
    char url[SERVER_SIZE];
    char fingerprint[PKI_FINGERPRINT_TEXT_SIZE]; /* "": a proxy has the certificate */
    bool needs_restart;
};

/* Loads ctl->config. Returns NULL after it has printed the errors. */
struct conf *https_load_config(const struct ctl *ctl);

/* Returns the configuration with that setting, or NULL after it has printed the error. */
struct conf *https_add_tokens_file(const struct ctl *ctl, const struct conf *conf);

/* Asks before a change, and then replaces *conf. `host` is the name or address by which others
 * reach this machine, or NULL for its host name. Returns an exit status. */
int https_set_up(const struct ctl *ctl, const char *host, struct conf **conf,
                 struct https_site *site);

#endif
