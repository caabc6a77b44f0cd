/* The requests of operators that have a flat JSON body. status/actions.c reads and starts them, and
 * ephorctl takes their paths from here. */
#ifndef STATUS_API_REQUEST_LIST_H
#define STATUS_API_REQUEST_LIST_H

enum { REQUEST_NAMES_MAX = 1000 };

/* X(type, key, size): each key of a body is a member of struct body. */
/* clang-format off */
#define REQUEST_FIELD_LIST(X) \
    X(TEXT, reason, TEXT_SIZE)     X(TEXT, service, NAME_SIZE)    X(TEXT, node, NAME_SIZE) \
    X(TEXT, object, ID_SIZE)       X(TEXT, receiver, NAME_SIZE)   X(TEXT, name, NAME_SIZE) \
    X(TEXT, address, 128)          X(TEXT, gateway, 128)          X(TEXT, fingerprint, 65) \
    X(TEXT, kind, 16)              X(TEXT, replaces, DIGEST_SIZE) X(TEXT, digest, DIGEST_SIZE) \
    X(TEXT, hours, TEXT_SIZE)                                     X(TEXT, zone, ZONE_NAME_SIZE)    \
    X(TEXT, source, NAME_SIZE)     X(NAMES, nodes, REQUEST_NAMES_MAX) \
    X(FLAG, on, 0)                 X(FLAG, done, 0)               X(FLAG, stopped, 0) \
    X(FLAG, accept_loss, 0)        X(FLAG, allow_outage, 0)       X(FLAG, fence, 0) \
    X(FLAG, trial, 0)              X(FLAG, force, 0)              X(FLAG, strict, 0) \
    X(FLAG, overwrite, 0) \
    X(NUMBER, number, 0)           X(NUMBER, for_ms, 0)           X(NUMBER, from_ms, 0)

/* R(X, name in the code, name in metrics, path, role that it needs,
 *   function that starts it, verb of its message or 0, required fields, optional fields) */
#define REQUEST_LIST(R, X) \
    R(X, FAILOVER, "failover", "/api/v1/failover", TOKEN_OPERATE, \
      start_failover, EPHOR__VERB__FAILOVER, \
      HAS(service), HAS(node) | HAS(accept_loss) | HAS(stopped) | HAS(reason)) \
    R(X, RESTART, "restart", "/api/v1/restart", TOKEN_OPERATE,                                     \
      start_new_verb, EPHOR__VERB__RESTART_MEMBER, HAS(service), HAS(node) | HAS(reason))          \
    R(X, STOP, "stop", "/api/v1/stop", TOKEN_OPERATE, \
      start_stop, EPHOR__VERB__STOP_SERVICE, HAS(service), HAS(reason)) \
    R(X, START, "start", "/api/v1/start", TOKEN_OPERATE, \
      start_stop, EPHOR__VERB__START_SERVICE, HAS(service), HAS(reason)) \
    R(X, RECHECK, "recheck", "/api/v1/recheck", TOKEN_OPERATE,                                     \
      start_new_verb, EPHOR__VERB__RECHECK, HAS(object), 0)                                        \
    R(X, ADOPT, "adopt", "/api/v1/adopt", TOKEN_OPERATE, \
      start_cutover, EPHOR__VERB__ADOPT, HAS(service), HAS(done) | HAS(reason)) \
    R(X, HAND_BACK, "hand_back", "/api/v1/hand-back", TOKEN_OPERATE, \
      start_cutover, EPHOR__VERB__HAND_BACK, HAS(service), HAS(done) | HAS(reason)) \
    R(X, PAUSE, "pause", "/api/v1/pause", TOKEN_OPERATE, \
      start_pause, EPHOR__VERB__PAUSE, 0, HAS(object) | HAS(for_ms) | HAS(reason)) \
    R(X, RESUME, "resume", "/api/v1/resume", TOKEN_OPERATE, \
      start_pause, EPHOR__VERB__RESUME, 0, HAS(object) | HAS(accept_loss) | HAS(reason)) \
    R(X, MAINTENANCE, "maintenance", "/api/v1/maintenance", TOKEN_OPERATE, \
      start_maintenance, 0, HAS(node) | HAS(on), HAS(for_ms) | HAS(allow_outage) | HAS(reason)) \
    R(X, FENCE, "fence", "/api/v1/fence", TOKEN_OPERATE, \
      start_fence, 0, HAS(node) | HAS(done), HAS(reason)) \
    R(X, ACKNOWLEDGE, "acknowledge", "/api/v1/acknowledge", TOKEN_OPERATE, \
      start_silence, EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT, \
      HAS(object), HAS(on) | HAS(for_ms) | HAS(from_ms) | HAS(reason)) \
    R(X, DOWNTIME, "downtime", "/api/v1/downtime", TOKEN_OPERATE, \
      start_silence, EPHOR__SILENCE_KIND__DOWNTIME, \
      HAS(object), HAS(on) | HAS(for_ms) | HAS(from_ms) | HAS(reason) | HAS(hours) | HAS(zone))    \
    R(X, ACCEPT_ABSENCE, "discovery_accept", "/api/v1/discovery/accept", TOKEN_OPERATE, \
      start_accept, 0, HAS(source), HAS(nodes)) \
    R(X, NOTIFY_TEST, "notify_test", "/api/v1/notify/test", TOKEN_OPERATE, \
      start_notify_test, 0, HAS(receiver), 0) \
    R(X, CONFIG_APPLY, "config_apply", "/api/v1/config/apply", TOKEN_ADMIN, \
      start_apply, 0, HAS(replaces) | HAS(digest), HAS(trial) | HAS(force) | HAS(overwrite)) \
    R(X, CONFIG_ROLLBACK, "config_rollback", "/api/v1/config/rollback", TOKEN_ADMIN, \
      start_rollback, 0, HAS(replaces), HAS(number) | HAS(trial) | HAS(force)) \
    R(X, CLUSTER_ADD, "cluster_add", "/api/v1/cluster/add", TOKEN_ADMIN, \
      start_add, EPHOR__CLUSTER_VERB__CLUSTER_ADD, \
      HAS(name) | HAS(fingerprint), HAS(address) | HAS(kind) | HAS(reason)) \
    R(X, CLUSTER_REMOVE, "cluster_remove", "/api/v1/cluster/remove", TOKEN_ADMIN, \
      start_cluster, EPHOR__CLUSTER_VERB__CLUSTER_REMOVE, HAS(name), HAS(reason)) \
    R(X, CLUSTER_PROMOTE, "cluster_promote", "/api/v1/cluster/promote", TOKEN_ADMIN, \
      start_cluster, EPHOR__CLUSTER_VERB__CLUSTER_PROMOTE, HAS(name), HAS(reason)) \
    R(X, CLUSTER_ENGINE, "cluster_engine", "/api/v1/cluster/engine", TOKEN_ADMIN, \
      start_cluster, EPHOR__CLUSTER_VERB__CLUSTER_ENGINE, HAS(name), HAS(reason)) \
    R(X, CLUSTER_TAKEOVER, "cluster_takeover", "/api/v1/cluster/takeover", TOKEN_ADMIN, \
      start_cluster, EPHOR__CLUSTER_VERB__CLUSTER_TAKE_OVER, 0, \
      HAS(accept_loss) | HAS(force) | HAS(reason)) \
    R(X, CLUSTER_CLEAR_DROPPED, "cluster_clear_dropped", "/api/v1/cluster/clear-dropped", \
      TOKEN_ADMIN, start_cluster, EPHOR__CLUSTER_VERB__CLUSTER_CLEAR_DROPPED, 0, HAS(reason)) \
    R(X, CLUSTER_TIE_BREAKER, "cluster_tie_breaker", "/api/v1/cluster/tie-breaker", TOKEN_ADMIN, \
      start_cluster, EPHOR__CLUSTER_VERB__CLUSTER_TIE_BREAKER, \
      0, HAS(gateway) | HAS(fence) | HAS(strict) | HAS(reason)) \
    R(X, CLUSTER_TRANSFER, "cluster_transfer", "/api/v1/cluster/transfer", TOKEN_ADMIN, \
      start_cluster, EPHOR__CLUSTER_VERB__CLUSTER_TRANSFER, 0, HAS(name) | HAS(reason))
/* clang-format on */

#endif
