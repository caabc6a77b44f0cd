/* Which changes of the recent policies would a file take back? It does so if it differs from the
 * active policy in an object, a setting or an element of a list that they have changed. */
#ifndef QUORUM_POLICY_UNDONE_CHANGES_H
#define QUORUM_POLICY_UNDONE_CHANGES_H

#include "orchestrator/machine/machine.h"

enum { UNDONE_TEXT_SIZE = 200 };

enum undoable { UNDO_NOTHING, UNDO_ALL_BUT_ADDITIONS, UNDO_ALL }; /* of the changes of a policy */

/* Only policies behind the position `base` of the history count; with NONE, all do. If the file is
 * more like an earlier one, as a restored backup is, then that is its base. */
struct undone_search {
    const ProtobufCBinaryData *file;
    int32_t base;
    enum undoable (*may_undo)(const void *data, const struct past_policy *policy); /* or NULL */
    const void *data;
};

/* Returns the newest policy of which the file would undo a change, or NULL. The text names these
 * changes: "remove vips.db, services.db and revert checks.http.interval". */
const struct past_policy *undone_changes_find(const struct machine *machine,
                                              const struct undone_search *search,
                                              char text[UNDONE_TEXT_SIZE]);

#endif
