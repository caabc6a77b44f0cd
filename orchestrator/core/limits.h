/* Capacities of the core, each with its reason. All can be overridden at compile time, so that the
 * explorer can work on very small states. */
#ifndef CORE_LIMITS_H
#define CORE_LIMITS_H

#ifndef NAME_SIZE
#define NAME_SIZE 48 /* a name of the configuration; text_is_name allows 47 bytes */
#endif
#ifndef ID_SIZE
#define ID_SIZE 152 /* a check's identity: three names and two slashes */
#endif
#ifndef TEXT_SIZE
#define TEXT_SIZE 120 /* evidence kept with a verdict: one line on an 80 or 120 column screen */
#endif
#ifndef ADDRESS_SIZE
#define ADDRESS_SIZE 48 /* INET6_ADDRSTRLEN is 46 */
#endif
#ifndef INTERFACE_SIZE
#define INTERFACE_SIZE 16 /* IFNAMSIZ */
#endif
#ifndef CONTROLLERS_MAX
#define CONTROLLERS_MAX 9 /* controller ids are 1 to 9; at most 7 of them vote */
#endif
enum {
    PARTNERS_MAX = 7,      /* of one grant (partners.h) */
    PEERS_MAX = 64,        /* nodes that one lease line names, including its own */
    PROMISE_KEY_SIZE = 33, /* 128 bits, in hexadecimal */
    PROMISE_PORT = 7490,
};
#ifndef PARENTS_MAX
#define PARENTS_MAX 4 /* a machine hangs on two switches, perhaps on a host or two */
#endif
#ifndef SITES_MAX
#define SITES_MAX 16 /* The failure analysis cuts the link between each two of them. */
#endif
#define SITE_NAME_MAX 40 /* With SITE_PREFIX, it fits where requests have the name of a node. */
#ifndef VANTAGE_NAMES_MAX
#define VANTAGE_NAMES_MAX 32 /* controllers that `vantage` lists of one policy may name */
#endif
#ifndef OBSERVERS_MAX
#define OBSERVERS_MAX 512 /* as many links as a controller has no trouble with */
#endif
#ifndef BUDGET_MAX
#define BUDGET_MAX 8 /* remembered restarts or moves; the largest budget one can configure */
#endif
#ifndef PAUSES_MAX
#define PAUSES_MAX 32 /* objects that are paused at once; who needs more pauses Ephor */
#endif
#ifndef DEPENDENCIES_MAX
#define DEPENDENCIES_MAX 12 /* that one service has with others */
#endif
#ifndef WAITS_MAX
#define WAITS_MAX 100 /* services that wait one for the other: more is a mistake, too */
#endif
#ifndef POSITION_PARTS_MAX
#define POSITION_PARTS_MAX 48 /* timelines, or servers that ever wrote, in one position */
#endif
#define POSITION_TEXT_SIZE 2816 /* as many UUIDs with their numbers fit */
#define REPLICAS_MAX 16         /* members of a replicated service: their positions are one fact */
#define OUTCOMES_MAX \
    128 /* in one fact; the first ones are acted on while the others are committed */
#ifndef EFFECTS_MAX
#define EFFECTS_MAX 128 /* journal lines of one fact; 64 opinions each with its consequence fit */
#endif
#ifndef LINE_SIZE
#define LINE_SIZE 256 /* text of one journal line */
#endif

/* The longest lease; sums of it with margins fit into 32 bits by far. */
#define LEASE_MAX_MS 3600000
/* The fast profile (profile.h): its lease, and the election timeout and heartbeat with which a new
 * leader renews that in time. */
#define FAST_LEASE_MS 200
#define FAST_ELECTION_MS 60
#define FAST_HEARTBEAT_MS 10
/* How long to wait for the end of what is kept. */
#define WAIT_NEVER_MS UINT32_MAX

/* More contradicting answers in a row are not told apart; as many as `fall` may be. */
#define ATTEMPTS_MAX 100
/* What a settled opinion is worth where answers are counted: more than any `fall` asks for. */
#define SETTLED 1000
/* The deadline of an order beyond its command's own timeout: reaching the node and hearing back. */
#define ORDER_SLACK_MS 3000
/* A fence agent that is past its timeout is surely gone after this (sys/process/exec.h), and only
 * then is the next device told. */
#define FENCE_ENDS_MS 3000
/* A node that may be hidden behind its parents is switched off when their checks would have told
 * it, with this much for the way of what they say, but not later than this after it was lost. */
#define JUDGED_SLACK_MS 1000
#define JUDGED_MAX_MS 60000
/* A grant not confirmed in this time is taken back. A node may be busy with all addresses of
 * the policy, so each hundred of them adds a second, up to a limit. */
#define ACQUIRE_MS 5000
#define ACQUIRE_MORE_MAX_MS 20000
/* At the beginning, wait this long for the first answers of all members. Checkers spread their
 * first runs over 10 s, which is all that earlier rules waited for. */
#define PLACING_MS 15000
#define EARLIER_PLACING_MS 10000
/* A member that could not take over is not tried again for this long; if there is no other, for
 * this long. */
#define AVOID_MS 60000
#define AVOID_ALONE_MS 5000
/* ... or, as long as its node says that it could not, for this long. */
#define AVOID_UNREADY_MS 300000
/* A standby whose node came back is not restarted before its checks had this long to look again:
 * what they say is from the time when they could not reach it. */
#define RETURN_MS 10000
/* Members that fail in the same way within this time probably have one cause. */
#define ALIKE_MS 30000
/* So many lapses (lapses.h) within STRETCH_MS are a problem. Each further one doubles the leases.
 */
#define LAPSES_MIN 3
#define LAPSE_STRETCHES_MAX 3
/* Nodes that fail within this time of each other fail at once (rule 21) ... */
#define MANY_WINDOW_MS 10000
/* ... which takes more than half of all nodes, and as many as this; then nothing is done for ... */
#define MANY_NODES_MIN 3
/* ... so long after the last of them. */
#define MANY_HOLD_MS 60000
/* An address is announced for this long after each move; where it is not seen by then, that is
 * told. */
#define ANNOUNCED_MS 10000
/* A VIP that vanished from its holder is put back at most this often in this time: never a fight in
 * a loop. */
#define REGRANTS_MAX 3
#define REGRANT_MS 10000
/* So long after its holder said that it cannot have it, and after twice as long for each move of
 * late, the service goes where another node can. */
#define DENIED_MS 30000
#define DENIED_ADDRESS_MS 2000 /* if only addresses have to move */
/* For so long after that its lease is twice as long, and again if that was too short as well. */
#ifndef STRETCH_MS
#define STRETCH_MS 600000
#endif
#define STRETCHES_MAX 2
/* What ran out is told by a new leader within this time: it has to reach the node first. */
#define LEADER_NEW_MS 10000
/* Commands that run at once on a node: sshd allows 10 channels, and leases, readiness and checks
 * need some. In all: what an actor does beside thousands of leases. */
#define COMMANDS_NODE_MAX 6
#define COMMANDS_MAX 64
/* Addresses that planned moves hand over at once. Their clients wait for the whole batch. */
#define HANDOVERS_MAX 64
/* After a new policy, what controllers said of the one before may still be on its way. */
#define ADOPTED_MS 1000
/* A stop that was not confirmed is tried again at most this often. */
#define STOP_AGAIN_MS 10000
/* ... and where a service may run that left long ago, as often as this. */
#define LEFTOVER_AGAIN_MS 60000
/* Each of so many failures in a row, but the first, doubles these times, up to a limit. */
#ifndef FAILED_STOPS_MAX
#define FAILED_STOPS_MAX 5
#endif
#define STOP_AGAIN_MAX_MS 900000
/* A node that could not be switched off is tried again after this long, then twice as long ... */
#define FENCE_AGAIN_MS 10000
/* ... but at least this often. */
#define FENCE_AGAIN_MAX_MS 300000
/* One that the leader has lost, and that another controller reaches which does not get to lead, is
 * left alone for this long: the leader may find it again. */
#define FENCE_LEFT_MS 60000
/* A primary's last position counts if it failed this soon after the next one was due: so long may
 * it take to notice the failure. */
#define POSITION_SLACK_MS 30000
/* A failover waits this long for writes that max_lag allows it to lose, if they can still arrive.
 */
#define CATCH_UP_BRIEFLY_MS 2000
/* A planned move whose target did not catch up was an outage: no automatic one for this long. */
#define PLANNED_AGAIN_MS 3600000
/* A service returns to a drained site within this time after the request, or not at all: a much
 * later interruption would surprise the operator. */
#define SITE_RETURN_MS 900000
/* A failed rejoin is repeated after this long, then twice as long, up to ten minutes. */
#define REJOIN_AGAIN_MS 5000
#define REJOIN_DOUBLINGS_MAX 7
/* A standby that breaks again after its rejoin gets the next one after this time. */
#define REJOIN_RELAPSE_MS 30000
/* While a member has trouble, positions are read at least this often. */
#define POSITION_HURRY_MS 2000
/* For this long after a promotion, a rejoin is a part of the move. */
#define REJOIN_OF_MOVE_MS 120000
/* For this long after a promotion, a primary that waits for its first rejoin is no problem. */
#define REJOIN_EXPECTED_MS 20000
/* A primary that takes no writes is critical if the next reading, which gets this long to reach the
 * log, has not withdrawn that. */
#define NO_WRITES_SLACK_MS 3000
/* A standby's position can end inside a record, which its promotion discards. No record is assumed
 * to be longer than a WAL segment of PostgreSQL. */
#define RECORD_BYTES_MAX (16 << 20)
/* A planned move waits this long for its expected target before another member may be promoted. */
#define CATCH_UP_TARGET_MS 1000
/* What requires a service that moves has this long to stop, beyond its own timeout. */
#define CLEAR_SLACK_MS 5000
/* A pause or maintenance that ends by itself does so within a year. */
#define SWITCH_MAX_MS (INT64_C(366) * 24 * 3600 * 1000)
/* No time lies beyond (300 000 years): one that does is damage, and sums could overflow. */
#define TIME_MAX_MS (INT64_C(1) << 53)

enum { NOTE_SIZE = 401 }; /* of a description, and of the URL of a runbook */

#endif
