/* Figures of a node. A node may be hostile: whatever it sends is either the numbers that were asked
 * for, or an UNKNOWN that shows it. */
#include "checks/figure.h"

#include "checks/host.h"
#include "checks/match.h"
#include "checks/plugin_output.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"

#include <math.h>
#include <string.h>

static const char *param_of(const struct figures *f, const char *prefix, const char *name)
{
    size_t size = strlen(prefix);
    for (size_t i = 0; i < f->check->n_params; i++) {
        const char *param = f->check->params[i];
        if (strncmp(param, prefix, size) == 0 && text_starts_with(param + size, name) &&
            param[size + strlen(name)] == '=')
            return param + size + strlen(name) + 1;
    }
    return "";
}

/* The prefix ("", "swap_") selects the ranges. With NULL the figure is only recorded. */
static void measure(struct figures *f, const char *label, double value, const char *unit,
                    const char *prefix)
{
    figure_measure(f, label, value, unit, prefix == NULL ? "" : param_of(f, prefix, "warning"),
                   prefix == NULL ? "" : param_of(f, prefix, "critical"));
}

static bool judge_load(struct figures *f)
{
    struct figure_load load;
    if (!figure_take_load(f, &load))
        return false;
    figure_add_text(f, "load %.2f for each of %.0f processors (%.2f, %.2f, %.2f)", load.each,
                    load.processors, load.averages[0], load.averages[1], load.averages[2]);
    measure(f, "load", load.each, "", "");
    measure(f, "load1", load.averages[0], "", NULL);
    measure(f, "load5", load.averages[1], "", NULL);
    measure(f, "load15", load.averages[2], "", NULL);
    return true;
}

/* In KiB: MemTotal: 8048116 MemAvailable: 6121340 SwapTotal: 0 SwapFree: 0 */
static bool judge_memory(struct figures *f)
{
    double total, available, swap, swap_free;
    char free_text[32];
    if (!figure_take_text(f, "MemTotal:") || !figure_take_numbers(f, &total, 1) ||
        !figure_take_text(f, "MemAvailable:") || !figure_take_numbers(f, &available, 1) ||
        !figure_take_text(f, "SwapTotal:") || !figure_take_numbers(f, &swap, 1) ||
        !figure_take_text(f, "SwapFree:") || !figure_take_numbers(f, &swap_free, 1))
        return false;
    double used = figure_percent(total - available, total);
    double swapped = figure_percent(swap - swap_free, swap);
    figure_add_text(f, "%.0f%% of memory in use, %s available", used,
                    figure_format_kib(free_text, available));
    measure(f, "memory", used, "%", "");
    figure_end_item(f, "memory");
    if (swap > 0)
        figure_add_text(f, "%.0f%% of swap in use", swapped);
    measure(f, "swap", swapped, "%", "swap_");
    figure_end_item(f, "swap");
    return true;
}

static bool judge_disk(struct figures *f, const char *path)
{
    struct figure_space space;
    char label[128], free_text[32];
    if (!figure_take_space(f, &space) || !figure_take_text(f, path) ||
        (*f->rest != '\n' && *f->rest != '\0'))
        return false;
    f->rest += *f->rest == '\n';
    double full = fmax(space.full, 0), inodes = space.inodes;
    figure_add_text(f, "%s is %.0f%% full, %s free", path, full,
                    figure_format_kib(free_text, space.free_kib));
    measure(f, path, full, "%", "");
    if (inodes < 0)
        return true;
    Ephor__State of_space = f->state;
    text_format(label, sizeof(label), "%s inodes", path);
    measure(f, label, inodes, "%", "inodes_");
    if (inodes >= 50 || f->state != of_space)
        figure_add_text(f, ", %.0f%% of its inodes in use", inodes);
    return true;
}

/* A path that is not there has no line: its error is told instead. */
static bool judge_disks(struct figures *f, const struct exec_result *result)
{
    char error[256];
    mask_sanitize(error, sizeof(error), result->err, result->err_size);
    for (size_t i = 1; i < f->check->n_argv; i++) {
        const char *line = f->rest, *path = f->check->argv[i];
        if (!judge_disk(f, path)) {
            if (result->code == 0)
                return false;
            f->rest = line;
            figure_worsen(f, EPHOR__STATE__STATE_CRITICAL);
            figure_add_text(f, "%s cannot be read", path);
            if (error[0] != '\0') /* Further lines would end the summary. */
                figure_add_text(f, " (%.*s)", (int)strcspn(error, "\n"), error);
            error[0] = '\0';
        }
        figure_end_item(f, path);
    }
    return *f->rest == '\0';
}

static bool judge_processes(struct figures *f)
{
    double count;
    if (!figure_take_numbers(f, &count, 1))
        return false;
    figure_add_text(f, count == 1 ? "%.0f process is called %s" : "%.0f processes are called %s",
                    count, f->check->argv[1]);
    measure(f, "processes", count, "", "");
    return true;
}

/* After the line "arguments", each line has a count and the arguments of so many processes. These
 * may hold passwords, so no result shows them. */
static bool judge_arguments(struct figures *f, bool is_cut)
{
    struct match match = {.wanted = param_of(f, "", "arguments"), .compare = match_contains};
    struct match_term failed;
    char shown[MATCH_SHOWN_SIZE];
    double count = 0, equal;
    bool is_known = figure_take_text(f, "arguments\n");
    while (is_known && !is_cut && figure_take_numbers(f, &equal, 1)) {
        const char *line = f->rest + strspn(f->rest, " ");
        size_t size = strcspn(line, "\n");
        f->rest = line + size + (line[size] == '\n');
        while (size > 0 && line[size - 1] == ' ')
            size--;
        match.found = 0;
        match_see(&match, line, size);
        count += match_has_all(&match, &failed) ? equal : 0;
    }
    if (!is_known || is_cut || match.has_given_up || *f->rest != '\0') {
        figure_worsen(f, EPHOR__STATE__STATE_UNKNOWN);
        figure_add_text(f, "%s",
                        !is_known ? "the node does not list arguments; if it has a gate, renew "
                                    "that, see 'ephorctl config gate --program'"
                        : match.has_given_up ? MATCH_GAVE_UP
                                             : "the arguments of these processes exceed 64 KiB");
        return true;
    }
    figure_add_text(f,
                    count == 1 ? "%.0f process is called %s and has %s"
                               : "%.0f processes are called %s and have %s",
                    count, f->check->argv[1], match_describe(match.wanted, "and", shown));
    measure(f, "processes", count, "", "");
    return true;
}

static Ephor__State state_of(const char *word)
{
    return strcmp(word, "ok") == 0        ? EPHOR__STATE__STATE_OK
           : strcmp(word, "warning") == 0 ? EPHOR__STATE__STATE_WARNING
           : strcmp(word, "unknown") == 0 ? EPHOR__STATE__STATE_UNKNOWN
                                          : EPHOR__STATE__STATE_CRITICAL;
}

/* "missing", or when it was changed and its size, and in a second line what time it is. */
static bool judge_file(struct figures *f)
{
    double changed, size, now;
    char age[32];
    if (figure_take_text(f, "missing")) {
        figure_worsen(f, state_of(param_of(f, "", "missing")));
        figure_add_text(f, "there is no %s", f->check->argv[1]);
        return true;
    }
    if (!figure_take_numbers(f, &changed, 1) || !figure_take_numbers(f, &size, 1) ||
        !figure_take_text(f, "\n") || !figure_take_numbers(f, &now, 1))
        return false;
    double seconds = now > changed ? now - changed : 0;
    text_from_age(age, sizeof(age), seconds < 1e12 ? (int64_t)seconds * 1000 : 0);
    figure_add_text(f, "%s was changed %s ago", f->check->argv[1], age);
    measure(f, "age", seconds, "s", "");
    measure(f, "size", size, "B", NULL);
    return true;
}

static bool judge(struct figures *f, const struct exec_result *result)
{
    const Ephor__Check *check = f->check;
    const char *what = check->n_argv == 0 ? "" : check->argv[0];
    if (strcmp(what, "disk") == 0)
        return result->code <= 1 && judge_disks(f, result);
    if (result->code != 0)
        return false;
    if (strcmp(what, "host") == 0)
        return host_judge(f, result->is_out_truncated);
    if (strcmp(what, "load") == 0)
        return judge_load(f);
    if (strcmp(what, "memory") == 0)
        return judge_memory(f);
    if (strcmp(what, "process") == 0 && check->n_argv == 3)
        return judge_arguments(f, result->is_out_truncated);
    if (check->n_argv != 2)
        return false;
    return strcmp(what, "process") == 0 ? judge_processes(f)
           : strcmp(what, "file") == 0  ? judge_file(f)
                                        : false;
}

void figure_judge(const Ephor__Check *check, const struct exec_result *result,
                  struct observation *observation)
{
    char said[256];
    struct figures f = {.check = check, .rest = result->out, .o = observation};
    observation->state = EPHOR__STATE__STATE_OK;
    observation->reason[0] = observation->output[0] = observation->perfdata[0] = '\0';
    observation->item_count = observation->omitted_items = 0;
    if (judge(&f, result)) {
        figure_write_output(&f);
        if (f.has_dropped)
            plugin_output_report_cut(observation->output, sizeof(observation->output),
                                     observation->perfdata);
        if (observation->state != EPHOR__STATE__STATE_OK)
            text_copy(observation->reason, sizeof(observation->reason), "threshold");
        return;
    }
    observation->state = EPHOR__STATE__STATE_UNKNOWN;
    observation->perfdata[0] = '\0';
    observation->item_count = observation->omitted_items = 0;
    text_copy(observation->reason, sizeof(observation->reason), "bad-answer");
    mask_sanitize(said, sizeof(said), result->err_size > 0 ? result->err : result->out,
                  result->err_size > 0 ? result->err_size : result->out_size);
    text_format(observation->output, sizeof(observation->output),
                "the node does not report it (status %d): %s", result->code, said);
}
