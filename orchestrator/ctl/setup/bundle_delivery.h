/* ephorctl setup --send-bundles: controllers that are also nodes are set up over SSH. */
#ifndef CTL_SETUP_BUNDLE_DELIVERY_H
#define CTL_SETUP_BUNDLE_DELIVERY_H

#include "orchestrator/config/config.h"
#include "orchestrator/ctl/setup/plan.h"

/* Runs ephorctl setup with the bundle on that controller, and deletes the bundle once it has
 * joined. After false, the reason was printed. */
bool bundle_deliver(const struct ctl *ctl, const struct conf *conf,
                    const struct plan_controller *controller, char *path);

#endif
