/* Are all standbys that can confirm a primary's commits members of its service? No single server
 * knows that, so the outputs of the position commands are compared. These words may follow their
 * first line (doc/database-commands.md):
 *
 *   [name=NAME] [session=ID] [address=ADDRESS]... [follower=NAME[@ADDRESS]]...
 *   [listed=NAME]... [absent=NAME]...
 *
 * A follower that is no member is an outsider. It is only called so if no member can be behind it,
 * because that verdict prevents failovers. */
#ifndef BASE_FOLLOWERS_H
#define BASE_FOLLOWERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    FOLLOWERS_MAX = 24, /* A longer list is cut, but has more than a service has members. */
    FOLLOWER_SIZE = 128,
    FOLLOWER_ADDRESSES_SIZE = 1024,
    /* The members are read at different moments, and one behind NAT is recognized in the second
     * round of its session. */
    FOLLOWER_ROUNDS = 3,
};

struct follower {
    char text[FOLLOWER_SIZE];
    bool is_proven;      /* A member has had this name and address while it was listed. */
    bool is_explained;   /* In the present round, a member is or may be behind it. */
    uint8_t unexplained; /* This counts rounds in a row, up to FOLLOWER_ROUNDS. */
};

/* What one member has reported. It begins zeroed, and outlasts rounds without an answer. */
struct followers {
    bool has_answered, is_primary; /* These are of the present round. */
    bool is_described;             /* Its last answer had one of the words. */
    bool is_session_proven;        /* A server has listed it as it has described itself. */
    bool is_session_missed;        /* A primary has answered without doing so. */
    bool is_translated;            /* Its address is evidently not the one that its source sees. */
    bool is_taken;                 /* It accounts for a follower of the primary that is judged. */
    char name[FOLLOWER_SIZE], session[FOLLOWER_SIZE];
    /* These followers were taken for it because of their name: in this session, and in the last. */
    char namesake[FOLLOWER_SIZE], former_namesake[FOLLOWER_SIZE];
    char addresses[FOLLOWER_ADDRESSES_SIZE]; /* Each stands between two blanks. */
    /* A primary accepts confirmations under the first names, and has suspended the second. */
    char listed[FOLLOWER_ADDRESSES_SIZE], absent[FOLLOWER_ADDRESSES_SIZE];
    size_t count;
    struct follower list[FOLLOWERS_MAX];
};

/* Takes a member's output of this round, which is NULL if it has no position. */
void followers_read(struct followers *member, const char *output, bool is_primary);

/* Compares the members at the end of a round. */
void followers_judge(struct followers *const members[], size_t count);

/* Returns an outsider that can confirm the commits of this member, or NULL. Between the two calls
 * above, it knows those of earlier rounds that are still connected. */
const char *followers_find_outsider(const struct followers *member);

/* Is it certain that this primary accepts no confirmation from that one of the members? */
bool followers_exclude(const struct followers *primary, const struct followers *member,
                       struct followers *const members[], size_t count);

/* Has this primary suspended the member's name, so that only a rejoin lets it confirm again? */
bool followers_suspend(const struct followers *primary, const struct followers *member);

/* A new policy may have removed the member that a follower was proven to be. */
void followers_forget_proofs(struct followers *member);

#endif
