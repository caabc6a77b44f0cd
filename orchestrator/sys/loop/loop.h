/* The event loop: a thin layer over libuv, so that only this folder knows libuv. One loop a
 * process, one thread. Handles come from *_new and go with *_free, also from inside their own
 * callback; after *_free no callback of that handle runs. */
#ifndef SYS_LOOP_LOOP_H
#define SYS_LOOP_LOOP_H

#include "orchestrator/base/err.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

struct loop;
struct timer;
struct watch;

struct loop *loop_new(void);      /* NULL: out of memory */
void loop_run(struct loop *loop); /* until loop_stop */
void loop_stop(struct loop *loop);
void loop_free(struct loop *loop); /* closes what is left open */

/* Timers. delay and repeat in ms; repeat 0 = once. Starting a started timer moves it. One that
 * starts itself again with delay 0 runs after descriptors that are ready have been served. */
typedef void timer_cb(void *data);
struct timer *timer_new(struct loop *loop, timer_cb *cb, void *data);
void timer_start(struct timer *timer, int64_t delay_ms, int64_t repeat_ms);
void timer_stop(struct timer *timer);
void timer_free(struct timer *timer); /* NULL is fine */

/* From now on the timer fires up to `slack_ms` early if the loop is awake anyway, which saves a
 * wake-up. The slack must be shorter than its delays. This is for a few periodic timers only,
 * because each turn of the loop visits them all. */
void timer_set_slack(struct timer *timer, int64_t slack_ms);

/* File descriptors that become ready; they must not block. The fd stays the caller's: close it
 * after watch_free. */
enum watch_events {
    WATCH_NONE = 0,
    WATCH_READ = 1,
    WATCH_WRITE = 2,
    WATCH_CHANGES = 4, /* with these: told when it becomes ready, not as long as it is; such a watch
                          does not keep the loop running */
};
typedef void watch_cb(void *data, int events);
struct watch *watch_new(struct loop *loop, int fd, watch_cb *cb, void *data);
void watch_set(struct watch *watch, int events); /* WATCH_NONE pauses */
void watch_free(struct watch *watch);            /* NULL is fine */

/* watch_free and close in one, for a system call less. Only if there is no other descriptor for the
 * same file: none by dup, and none in another process. */
void watch_close(struct watch *watch);

/* What is left to do once when this turn of the loop ends, before it waits: one write for all that
 * a turn has to say. They run in the order in which they were started; starting a started one
 * changes nothing; a callback may start others. Unlike other handles they must go before the loop
 * does. */
typedef void turn_end_cb(void *data);
struct turn_end;
struct turn_end *turn_end_new(struct loop *loop, turn_end_cb *cb, void *data); /* NULL: no memory */
void turn_end_start(struct turn_end *end);
void turn_end_free(struct turn_end *end); /* NULL is fine */

/* Signals, for as long as the loop lives. */
typedef void signal_cb(void *data, int signo);
int loop_on_signal(struct loop *loop, int signo, signal_cb *cb, void *data);

/* Run `work` on a thread of the pool, then `done` on the loop, exactly once. `work` may touch only
 * what `data` owns. Returns 0 or an error, and then calls neither. */
typedef void work_fn(void *data);
int loop_work(struct loop *loop, work_fn *work, work_fn *done, void *data);

/* The same on a thread of its own, for what may take as long as others like. */
int loop_thread(struct loop *loop, work_fn *work, work_fn *done, void *data);

/* Resolve host and port: a name on the pool, a literal without waiting for names. The callback runs
 * exactly once, never from inside this call, with 0 and the first address, or with an error. It
 * cannot be called off: data must live until then. */
enum {
    RESOLVES_MAX = 128
}; /* names under way at once; then ERR_AGAIN: a dead resolver cannot pile them up */
typedef void resolve_cb(void *data, int err, const struct sockaddr *address, socklen_t size);
int loop_resolve(struct loop *loop, const char *host, uint16_t port, resolve_cb *cb, void *data);

/* The same for a name with all of its addresses, in the order of RFC 6724. To connect to one, see
 * address_search.h. */
struct addrinfo;
typedef void resolve_all_cb(void *data, int err, const struct addrinfo *list);
int loop_resolve_all(struct loop *loop, const char *host, uint16_t port, resolve_all_cb *cb,
                     void *data);

/* The processes of ephord resolve through known_names.h instead. Other loops have NULL. */
struct known_names;
struct known_names *loop_names(const struct loop *loop);
void loop_set_names(struct loop *loop, struct known_names *names);

/* A literal alone, at once. Returns the size of its address; 0: it is a name. */
socklen_t loop_parse_address(const char *host, uint16_t port, struct sockaddr_storage *address);

#endif
