/* ephorctl replay: what another configuration would have done of what the log tells. The log is
 * read from its file, beside the daemon or without it. */
#include "orchestrator/machine/replay.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/ctl/log_file.h"
#include "orchestrator/machine/replay_policy.h"
#include "orchestrator/raft/raft.h"

#include <stdio.h>
#include <string.h>

enum { CHECKS_NAMED = 3 };

struct tally {
    uint32_t moves, restarts;
};

struct run {
    const struct ctl *ctl;
    struct replay replay;
    struct store_reader *reader;
    int64_t begin_wall_ms;
    uint64_t entries;
    uint32_t counts[3]; /* by enum compared */
    struct tally made, other;
    bool is_headed, has_parted;
    uint64_t strange_index; /* the first entry of which the journal tells something else; 0: none */
};

/* ---------------------------------------------------------------- decisions */

static bool is_wanted(const struct ctl *ctl, const char *object)
{
    for (int i = 0; i < ctl->operand_count; i++) {
        size_t size = strlen(ctl->operands[i]);
        if (strncmp(object, ctl->operands[i], size) == 0 &&
            (object[size] == '\0' || object[size] == ' ')) /* "web", "web on n1" */
            return true;
    }
    return ctl->operand_count == 0;
}

static void count(struct run *run, const struct compared_decision *d)
{
    bool moves = d->line.decided == DECIDED_MOVE;
    bool restarts = d->line.decided == DECIDED_RESTART;
    run->counts[d->compared]++;
    if (d->compared != COMPARED_NEW) {
        run->made.moves += moves;
        run->made.restarts += restarts;
    }
    if (d->compared != COMPARED_GONE) {
        run->other.moves += moves;
        run->other.restarts += restarts;
    }
}

static void print_json(const struct compared_decision *d)
{
    static const char *const words[] = {"same", "gone", "new"};
    char at[32];
    json_t *line =
        json_pack("{s:s, s:s, s:s, s:s, s:s}", "change", words[d->compared], "at",
                  text_from_wall(at, sizeof(at), d->wall_ms), "event", event_name(d->line.event),
                  "object", d->line.object, "text", d->line.text);
    json_dumpf(line, stdout, JSON_COMPACT | JSON_PRESERVE_ORDER);
    putchar('\n');
    json_decref(line);
}

static void print_text(struct run *run, const struct compared_decision *d)
{
    static const char *const colours[] = {"", "\033[31m", "\033[32m"};
    bool has_colour = run->ctl->has_colour && d->compared != COMPARED_SAME;
    char clock[32];
    printf("%s%c %s  ", has_colour ? colours[d->compared] : "", " -+"[d->compared],
           out_clock_of(d->wall_ms, clock));
    out_text(d->line.object);
    fputs(": ", stdout);
    out_text(d->line.text);
    puts(has_colour ? "\033[0m" : "");
    if (run->has_parted || d->compared == COMPARED_SAME || d->line.event != EVENT_DECISION)
        return;
    run->has_parted = true;
    puts("  (from here on the recorded checks are those of another history)");
}

/* ---------------------------------------------------------------- from when on */

static json_t *list_checks(const struct run *run, enum replay_record record)
{
    const struct machine *made = &run->replay.made;
    Ephor__Policy *recorded = machine_policy(made), *policy = machine_policy(&run->replay.other);
    json_t *list = json_array();
    for (size_t i = 0; recorded != NULL && policy != NULL && i < policy->n_checks; i++)
        if (replay_record_of(policy->checks[i], recorded, made->core) == record)
            json_array_append_new(list, json_string(policy->checks[i]->id));
    ephor__policy__free_unpacked(recorded, NULL);
    ephor__policy__free_unpacked(policy, NULL);
    return list;
}

static void print_checks(const struct run *run, enum replay_record record, const char *what)
{
    json_t *list = list_checks(run, record);
    size_t size = json_array_size(list);
    if (size > 0)
        printf("%zu check%s %s: ", size, size == 1 ? "" : "s", what);
    for (size_t i = 0; i < size && i < CHECKS_NAMED; i++) {
        fputs(i > 0 ? ", " : "", stdout);
        out_text(json_string_value(json_array_get(list, i)));
    }
    if (size > CHECKS_NAMED)
        printf(" and %zu more", size - CHECKS_NAMED);
    if (size > 0)
        putchar('\n');
    json_decref(list);
}

/* As soon as it is known from when on the log tells. */
static void print_head(struct run *run)
{
    char clock[32];
    const char *path = run->ctl->config;
    run->is_headed = true;
    run->begin_wall_ms = run->replay.wall_ms;
    if (run->ctl->is_json)
        return;
    printf("From %s on, ", out_clock_of(run->begin_wall_ms, clock));
    if (path == NULL) {
        puts("with the configurations that were active:");
        return;
    }
    printf("what was done (-) and what %s would have done (+):\n", path);
    print_checks(run, RECORD_NONE, "have no results in the log and therefore decide nothing");
    print_checks(run, RECORD_OTHERWISE, "had other settings; their recorded results are used");
}

static void on_decision(void *data, const struct compared_decision *decision)
{
    struct run *run = data;
    if (!is_wanted(run->ctl, decision->line.object))
        return;
    if (!run->is_headed)
        print_head(run);
    count(run, decision);
    if (run->ctl->is_json)
        print_json(decision);
    else
        print_text(run, decision);
}

/* ---------------------------------------------------------------- what came of it */

static bool differs(const struct run *run)
{
    return run->counts[COMPARED_GONE] + run->counts[COMPARED_NEW] > 0;
}

static const char *active_node(const struct core *core, const char *service)
{
    int32_t i = core_find_service(core, service);
    int32_t active = i == NONE ? NONE : core_service(core, i)->active;
    return active == NONE ? "" : core_node(core, core_member(core, active)->node)->name;
}

/* Services that would be active elsewhere now. */
static json_t *list_services(const struct run *run)
{
    const struct core *made = run->replay.made.core, *other = run->replay.other.core;
    json_t *list = json_array();
    for (int32_t i = 0; i < core_service_count(made); i++) {
        const char *name = service_name(core_service(made, i));
        const char *was = active_node(made, name), *would_be = active_node(other, name);
        if (strcmp(was, would_be) != 0 && is_wanted(run->ctl, name))
            json_array_append_new(
                list, json_pack("{s:s, s:s, s:s}", "name", name, "was", was, "would_be", would_be));
    }
    return list;
}

static void print_summary(const struct run *run)
{
    char from[32], to[32];
    json_t *json = json_pack(
        "{s:s, s:s, s:I, s:i, s:i, s:i, s:[ii], s:[ii], s:o, s:o, s:o}", "from",
        text_from_wall(from, sizeof(from), run->begin_wall_ms), "to",
        text_from_wall(to, sizeof(to), run->replay.wall_ms), "entries", (json_int_t)run->entries,
        "same", run->counts[COMPARED_SAME], "gone", run->counts[COMPARED_GONE], "new",
        run->counts[COMPARED_NEW], "moves", run->made.moves, run->other.moves, "restarts",
        run->made.restarts, run->other.restarts, "services", list_services(run), "unknown_checks",
        list_checks(run, RECORD_NONE), "other_checks", list_checks(run, RECORD_OTHERWISE));
    json_object_set_new(json, "strange_entry",
                        run->strange_index == 0 ? json_null()
                                                : json_integer((json_int_t)run->strange_index));
    json_dumpf(json, stdout, JSON_COMPACT | JSON_PRESERVE_ORDER);
    putchar('\n');
    json_decref(json);
}

static void print_end(const struct run *run)
{
    const uint32_t *counts = run->counts;
    char clock[32];
    json_t *services = list_services(run);
    printf("To %s, %llu entries: %u decision%s the same", out_clock_of(run->replay.wall_ms, clock),
           (unsigned long long)run->entries, counts[COMPARED_SAME],
           counts[COMPARED_SAME] == 1 ? "" : "s");
    if (differs(run))
        printf(", %u gone, %u new; moves %u -> %u, restarts %u -> %u", counts[COMPARED_GONE],
               counts[COMPARED_NEW], run->made.moves, run->other.moves, run->made.restarts,
               run->other.restarts);
    putchar('\n');
    FOR_EACH_JSON (service, services) {
        const char *would_be = json_text(service, "would_be"), *was = json_text(service, "was");
        printf("%s would %s%s, and %s%s\n", json_text(service, "name"),
               would_be[0] == '\0' ? "have no active member" : "be active on ", would_be,
               was[0] == '\0' ? "has no active member" : "is active on ", was);
    }
    json_decref(services);
    if (run->strange_index > 0)
        out_error("the journal has a different decision for entry %llu: another version decided "
                  "then; the actions shown as done are those that this version would have taken",
                  (unsigned long long)run->strange_index);
}

/* ---------------------------------------------------------------- the log */

static void compare_line(void *data, const struct journal_row *row)
{
    struct run *run = data;
    const struct effects *effects = run->replay.effects;
    const struct journal_line *line =
        row->line < effects->count ? effects_line(effects, row->line) : NULL;
    bool is_same = line != NULL && strcmp(row->text, line->text) == 0 &&
                   strcmp(row->object, line->object) == 0;
    if (!is_same && run->strange_index == 0)
        run->strange_index = row->index;
}

static int check_services(const struct run *run, struct errbuf *e)
{
    for (int i = 0; i < run->ctl->operand_count; i++)
        if (core_find_service(run->replay.made.core, run->ctl->operands[i]) == NONE &&
            core_find_service(run->replay.other.core, run->ctl->operands[i]) == NONE)
            return err_set(e, ERR_INVALID, "there is no service '%s'", run->ctl->operands[i]);
    return ERR_OK;
}

static int replay_entry(struct run *run, const struct store_entry *entry, struct errbuf *e)
{
    struct replay *replay = &run->replay;
    int err = entry->kind != RAFT_ENTRY_DATA
                  ? ERR_OK
                  : replay_apply(replay, entry->index, entry->term, entry->bytes, entry->size, e);
    if (err != ERR_OK || !replay->has_begun)
        return err;
    if (run->entries++ == 0 && check_services(run, e) != ERR_OK)
        return ERR_INVALID;
    if (!run->is_headed)
        print_head(run);
    return replay->effects->count == 0
               ? ERR_OK
               : store_reader_journal(run->reader, entry->index, compare_line, run, e);
}

static int replay_all(struct run *run, struct errbuf *e)
{
    const struct store_entry *entry;
    char clock[32];
    int err = ERR_OK;
    while (err == ERR_OK && (err = store_reader_next(run->reader, &entry, e)) == ERR_OK &&
           entry != NULL)
        err = replay_entry(run, entry, e);
    replay_end(&run->replay);
    if (err == ERR_OK && !run->replay.has_begun)
        return err_set(e, ERR_NOT_FOUND, "the log contains nothing since then; it ends at %s",
                       out_clock_of(run->replay.made.wall_ms, clock));
    return err;
}

static int run_policy(const struct ctl *ctl, const Ephor__Policy *policy, int64_t since_ms)
{
    struct run run = {.ctl = ctl};
    struct errbuf e = {.text = ""};
    int err = replay_open(&run.replay, policy, since_ms, on_decision, &run);
    if (err != ERR_OK)
        err_set(&e, err, "out of memory");
    if (err == ERR_OK)
        err = log_file_open(ctl, &run.reader, &run.replay.made, &e);
    if (err == ERR_OK)
        err = replay_all(&run, &e);
    if (err != ERR_OK)
        out_error("%s", e.text);
    else if (ctl->is_json)
        print_summary(&run);
    else
        print_end(&run);
    store_reader_close(run.reader);
    replay_close(&run.replay);
    if (err != ERR_OK)
        return DIFF_ERROR;
    return differs(&run) ? DIFF_DIFFERS : DIFF_SAME;
}

/* The file is judged as for another machine: what it names need not be here. */
static struct conf *load(const struct ctl *ctl)
{
    struct conf_report report;
    struct conf *conf;
    conf_report_init(&report);
    conf_load_flags(ctl->config, CONF_ELSEWHERE, &conf, &report);
    if (conf == NULL)
        report_config(ctl, ctl->config, NULL, &report);
    conf_report_close(&report);
    return conf;
}

int replay_log(const struct ctl *ctl)
{
    struct conf *conf = NULL;
    int64_t since_ms = 0;
    if (ctl->since != NULL && !read_time(ctl->since, &since_ms))
        return DIFF_ERROR;
    if (ctl->config != NULL && (conf = load(ctl)) == NULL)
        return DIFF_ERROR;
    int code = run_policy(ctl, conf == NULL ? NULL : conf_policy(conf), since_ms);
    conf_free(conf);
    return code;
}
