/* The state machine with three simulated nodes, in virtual time. The nodes carry out the words of
 * each order, so a command of the wrong definition misses its instance as it would in reality.
 *
 * The last word of a command, such as "id=2", names the instance. The record calls instance 1 of
 * web "web", and instance 2 "web#2". */
#ifndef TESTS_DEFINITIONS_CLUSTER_H
#define TESTS_DEFINITIONS_CLUSTER_H

#include "tests/harness/harness.h"
#include "tests/unit/fleet_fixture.h"

#define ON_2 "members = ( { node = \"n1\"; priority = 3; }, { node = \"n2\"; priority = 2; } ); "
#define ON_3                                                                           \
    "members = ( { node = \"n1\"; priority = 3; }, { node = \"n2\"; priority = 2; }, " \
    "{ node = \"n3\"; priority = 1; } ); "
#define AGENT(id) "agent = [ \"ocf:test:Dummy\", \"id=" #id "\" ]; checks = [ \"monitor\" ]; "
#define CLONE(id) AGENT(id) "run = \"everywhere\"; "
#define REQUIRES(name) "requires = [ \"" name "\" ]; "
#define SERVICE(name, settings) name " : { " settings "}; "

extern struct fleet cluster;

/* Nothing runs at first. `services` is the content of that map. */
void cluster_open(const char *services);
void cluster_open_with_rules(const char *services, uint32_t rules);
void cluster_close(void);

/* Opens it, lets everything start, and forgets the record of that. */
void cluster_start(const char *services);

/* Returns what the journal says about services, each line as "web will be ...\n". */
const char *cluster_apply(const char *services);
const char *cluster_text(const char *services);

/* Lets so much time pass, and returns the commands since the last call: "stop web n1, ...". */
const char *cluster_run(int64_t ms);

/* Returns the instances that run: "web n1, db* n2, ", where the star marks a promoted one. */
const char *cluster_instances(void);

enum fault {
    FAULT_NONE,
    FAULT_FAILS,
    FAULT_HANGS,
    FAULT_FAILS_AFTER_ALL, /* It has its effect, but reports a failure. */
    FAULT_IS_USELESS       /* It only reports success. */
};

/* It applies to each command whose record begins like this. There is one fault at a time. */
void cluster_set_fault(const char *command, enum fault fault);

/* They last until the next cluster_apply. */
void cluster_add_fence_devices(void);

/* Checks then report only so often, so that they miss a quick restart. */
void cluster_set_interval(int64_t ms);

void cluster_crash(const char *service, const char *node);
void cluster_start_by_hand(const char *service, const char *node);
void cluster_power_off(const char *node);
void cluster_power_on(const char *node);
void cluster_cut(const char *node, bool is_cut);
void cluster_cut_ssh(const char *node, bool is_cut); /* Its checks go on. */
void cluster_ask(Ephor__Verb verb, const char *service, const char *node);

/* Goes on from a snapshot, which has to give the same snapshot again. */
void cluster_restore(void);

#endif
