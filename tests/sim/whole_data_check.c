/* DATA-FIRST, as doc/databases.md promises it. A member that is promoted may lack acknowledged
 * writes only in these cases:
 *
 *   asynchronous, after a failure   those after the last position of the primary in Ephor's log,
 *                                   and max_lag of the others
 *   asynchronous, --accept-loss     any
 *   synchronous                     those that no standby confirmed, if no position in the log ever
 *                                   showed that synchronous replication was off
 *
 * A rejoin may discard only what such a promotion has given up. */
#include "tests/sim/whole_database.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/replication/replication.h"
#include "tests/sim/whole_forks.h"

#include <string.h>

/* ---- what Ephor knows */

/* The words "bBRANCH:END" and "bBRANCH/x:END" of whole_database.c. */
static void note_position(struct whole_database *db, const char *position)
{
    char copy[POSITION_TEXT_SIZE];
    char *save = NULL;
    text_copy(copy, sizeof(copy), position);
    for (char *word = strtok_r(copy, " \n", &save); word != NULL;
         word = strtok_r(NULL, " \n", &save)) {
        const char *colon = strchr(word, ':');
        int64_t branch, end;
        db->knows_unsynchronized |= strcmp(word, "synchronous=0") == 0;
        if (word[0] != 'b' || colon == NULL || !text_parse_int(colon + 1, 0, WHOLE_WRITES, &end))
            continue;
        word[strcspn(word, "/:")] = '\0';
        if (text_parse_int(word + 1, 0, WHOLE_BRANCHES - 1, &branch) && end > db->known[branch])
            db->known[branch] = (uint16_t)end;
    }
}

void whole_data_check_fact(struct whole *whole, const struct whole_truth *truth, uint32_t leader,
                           const Ephor__Fact *fact)
{
    uint8_t phase = truth->services[0].phase;
    if (whole->database == NULL || fact->body_case != EPHOR__FACT__BODY_POSITIONS ||
        fact->positions->controller != leader ||
        fact->positions->order != (phase == PHASE_COMPARING ? truth->services[0].order : 0))
        return;
    for (size_t i = 0; i < fact->positions->n_members; i++) {
        const Ephor__MemberPosition *member = fact->positions->members[i];
        if (whole_node_of(whole, member->node)->index != truth->services[0].member)
            continue;
        if (phase == PHASE_STEADY || phase == PHASE_COMPARING) /* else the choice may be made */
            note_position(whole->database, member->written);
        if (member->position[0] != '\0') /* A step may follow a report that has no position. */
            whole->database->is_read_only = text_starts_with(member->position, "standby");
    }
}

void whole_data_check_row(struct whole *whole, const struct journal_row *row)
{
    struct whole_database *db = whole->database;
    if (db == NULL)
        return;
    if (text_starts_with(row->text, "chose "))
        db->denies_loss = strstr(row->text, "lacks no known write") != NULL;
    if (strstr(row->text, " went back") != NULL && !db->has_gone_back)
        sim_broken(whole->world, "TRUTHFUL", "no data is lost, and the journal says: %.150s",
                   row->text);
}

/* ---- the decision */

static bool is_owed(const struct whole_write *write)
{
    return write->is_acknowledged && !write->is_given_up;
}

struct loss { /* acknowledged writes that a member lacks */
    uint32_t all, known, promised;
};

static struct loss give_up_missing(struct whole_database *db, int32_t node)
{
    struct loss loss = {0};
    for (uint32_t i = 0; i < db->write_count; i++) {
        struct whole_write *write = &db->writes[i];
        if (db->copies[node].has[i])
            write->is_given_up = false;
        if (db->copies[node].has[i] || !is_owed(write) || write->is_dropped)
            continue;
        write->is_given_up = true;
        loss.all++;
        loss.known += write->number <= db->known[write->branch];
        loss.promised += !write->is_unconfirmed || db->knows_unsynchronized;
    }
    return loss;
}

/* Returns why these writes must not be lost, or NULL if an exception allows it. */
static const char *find_flaw(struct whole *whole, const struct core *core, struct loss loss,
                             bool is_accepted)
{
    bool is_synchronous = whole->profile.synchronous > 0;
    bool is_planned = replication_of(core, 0)->is_planned;
    bool exceeds_lag = !is_synchronous && loss.known > whole->profile.max_lag;
    if (is_synchronous && !whole_excuse(whole, EXCEPTION_UNSYNCHRONIZED, loss.promised == 0))
        return "replication is synchronous";
    if (loss.known > 0 && whole->database->denies_loss)
        return "the journal reports no loss";
    if (is_synchronous ? !is_planned
                       : whole_excuse(whole, EXCEPTION_ASYNCHRONOUS, !is_planned && !exceeds_lag))
        return NULL;
    if (whole_excuse(whole, EXCEPTION_ACCEPTED_LOSS, is_accepted))
        return NULL;
    return is_planned ? "the move is a planned one" : "that is more than max_lag";
}

static void check_choice(struct whole *whole, const struct whole_truth *truth,
                         const struct core *core, int32_t node)
{
    struct whole_database *db = whole->database;
    struct loss loss = give_up_missing(db, node);
    const char *flaw =
        loss.all == 0 ? NULL : find_flaw(whole, core, loss, truth->services[0].accepts_loss);
    whole->totals->lost_writes += loss.all;
    if (flaw != NULL)
        sim_broken(whole->world, "DATA-FIRST",
                   "n%d is chosen without %u acknowledged writes, %u of them known, and %s",
                   node + 1, loss.all, loss.known, flaw);
    db->denies_loss = false;
    db->chosen = &whole->nodes[node];
}

void whole_data_check_step(struct whole *whole, const struct whole_truth *truth,
                           const struct core *core)
{
    const struct service *s = core_service(core, 0);
    if (whole->database == NULL || s->phase != PHASE_STARTING || s->order != core->index)
        return;
    whole->database->has_primary = true;
    check_choice(whole, truth, core, core_member(core, s->target)->node);
}

/* ---- the commands */

void whole_data_check_acknowledged(const struct whole_node *node, uint16_t write)
{
    const struct whole_database *db = node->whole->database;
    if (db->chosen != NULL && !db->copies[db->chosen->index].has[write])
        sim_broken(node->whole->world, "DATA-FIRST",
                   "%s acknowledges a write after %s was chosen without it", node->name,
                   db->chosen->name);
}

void whole_data_check_promoted(const struct whole_node *node)
{
    const struct whole_database *db = node->whole->database;
    if (node->whole->forks != NULL) {
        whole_forks_check_promoted(node);
        return;
    }
    if (node->whole->isolation != NULL && node != db->chosen)
        return; /* It was replaced during its promotion; the check above judges its commits. */
    for (uint32_t i = 0; i < db->write_count; i++)
        if (is_owed(&db->writes[i]) && !db->writes[i].is_dropped && !db->copies[node->index].has[i])
            sim_broken(node->whole->world, "DATA-FIRST",
                       "%s is promoted without b%u:%u, which was not given up when it was chosen",
                       node->name, db->writes[i].branch, db->writes[i].number);
}

void whole_data_check_discarded(const struct whole_node *node, uint16_t write)
{
    const struct whole_write *w = &node->whole->database->writes[write];
    bool has_chosen = node->whole->forks != NULL && node->whole->forks->has_chosen;
    if (is_owed(w) && !whole_excuse(node->whole, EXCEPTION_ACCEPTED_LOSS, has_chosen))
        sim_broken(node->whole->world, "DATA-FIRST",
                   "a rejoin discards b%u:%u on %s, which was acknowledged", w->branch, w->number,
                   node->name);
}
