/* Facts between struct fact and the bytes of a log entry. */
#ifndef MACHINE_FACT_MESSAGE_H
#define MACHINE_FACT_MESSAGE_H

#include "orchestrator/core/core.h"
#include "orchestrator/proto/ephor.pb-c.h"

enum { OPINIONS_MAX = 64, CENSUS_MAX = 64, READY_MAX = 64 }; /* checks, members in one fact */
struct fact_parts {                                          /* what a fact points to */
    struct opinion_change changes[OPINIONS_MAX];
    struct census_change census[CENSUS_MAX];
    struct member_ready members[READY_MAX];
    struct member_position positions[REPLICAS_MAX];
    struct seat seats[CONTROLLERS_MAX];
};

/* A fact that was packed, without its policy, which may be large: that stays where it stands in the
 * bytes (*policy; data NULL: there is none). NULL: it is no fact. Aborts when there is no memory.
 */
Ephor__Fact *fact_unpack(const void *bytes, size_t size, ProtobufCBinaryData *policy);

/* Make a struct fact of a message (all but a policy). Strings stay in the message, lists are put
 * into parts (both borrowed). False: not a fact that this version knows. */
bool fact_from_message(const Ephor__Fact *message, uint64_t index, uint64_t term, struct fact *fact,
                       struct fact_parts *parts);

bool fact_from_request(const Ephor__Request *message, struct fact *fact);

/* Are the times of this fact such as a clock could tell? fact_from_message asks; for a policy,
 * which it does not read, the one who adopts it has to. */
bool fact_has_times(const Ephor__Fact *message);

/* Of a boot_id, as struct node has it, or of a name; 0 for "". */
uint64_t fact_digest(const char *text);

#endif
