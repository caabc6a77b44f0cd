/* Starts a check by the operations of its kind. */
#include "checks/check_ops.h"
#include "checks/plugin_names.h"
#include "orchestrator/base/network_plugins.h"
#include "orchestrator/sys/now.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

static const struct check_ops *ops_of(const struct check_context *context,
                                      const Ephor__Check *check)
{
    switch (check->kind) {
    case EPHOR__CHECK_KIND__PLUGIN:
        return check->resident && context->residents != NULL ? &check_resident_ops
                                                             : &check_plugin_ops;
    case EPHOR__CHECK_KIND__TCP:
        return &check_talk_ops;
    case EPHOR__CHECK_KIND__TALK:
        return strcmp(check->type, "icmp") == 0 ? &check_icmp_ops : &check_talk_ops;
    case EPHOR__CHECK_KIND__HTTP:
        return &check_http_ops;
    case EPHOR__CHECK_KIND__HOLDER:
        return &check_holder_ops;
    case EPHOR__CHECK_KIND__COMPARE:
        return &check_compare_ops;
    case EPHOR__CHECK_KIND__NODE_PLUGIN:
    case EPHOR__CHECK_KIND__NODE_FIGURE:
    case EPHOR__CHECK_KIND__NODE_AGENT:
    case EPHOR__CHECK_KIND__FENCE_DEVICE:
        return &check_remote_check_ops;
    case EPHOR__CHECK_KIND__PASSIVE: /* never started */
    case _EPHOR__CHECK_KIND_IS_INT_SIZE:
        break;
    }
    return NULL;
}

struct check_run *check_start(struct check_context *context, const Ephor__Check *check,
                              observation_cb *cb, void *data)
{
    struct check_run *run = calloc(1, sizeof(*run));
    if (run == NULL)
        return NULL;
    run->context = context;
    run->cb = cb;
    run->data = data;
    run->started_us = now_mono_us();
    run->slow_ms = check->slow_ms;
    run->ops = ops_of(context, check);
    int err;
    if (run->ops == NULL) {
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "unsupported",
                         "this version does not support checks of kind %d", (int)check->kind);
        err = check_finish_later(run);
    } else if (check->kind == EPHOR__CHECK_KIND__PLUGIN) {
        bool is_known = network_plugin_find(check->argv, check->n_argv) != NETWORK_PLUGIN_NONE;
        run->observation.has_known_words = is_known;
        run->observation.may_be_local = !is_known && check->scope == EPHOR__SCOPE__NODE;
        err = plugin_names_start(run, check);
    } else {
        err = run->ops->start(run, check);
    }
    if (err == ERR_OK)
        return run;
    check_run_free(run);
    return NULL;
}

void check_cancel(struct check_run *run)
{
    if (run->later != NULL)
        return; /* ends in this very turn of the loop */
    run->ops->cancel(run);
}
