/* Figures of a node. A node may be hostile: whatever it sends is either the numbers that were asked
 * for, or an UNKNOWN that shows it. */
#include "checks/figure.h"

#include "checks/plugin_output.h"
#include "checks/range.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DIGITS_MAX = 20 };

struct figures { /* while one answer is judged */
    const Ephor__Check *check;
    const char *rest; /* of the answer */
    struct observation *o;
    bool has_dropped;   /* Some figures did not fit into the performance data. */
    Ephor__State state; /* of the item at hand */
    char text[RESULTS_OUTPUT_SIZE];
    char texts[EPHOR__STATE__STATE_UNKNOWN + 1][RESULTS_OUTPUT_SIZE]; /* of the others, by state */
};

/* ---------------------------------------------------------------- what came */

/* A number and the blanks before it. Not even a sign: nothing here is below zero. */
static bool take_number(struct figures *f, double *value)
{
    const char *s = f->rest + strspn(f->rest, " ");
    size_t size = strspn(s, "0123456789.");
    char digits[DIGITS_MAX + 1], *end;
    if (size == 0 || size > DIGITS_MAX)
        return false;
    memcpy(digits, s, size);
    digits[size] = '\0';
    *value = strtod(digits, &end);
    f->rest = s + size;
    return *end == '\0';
}

static bool take_numbers(struct figures *f, double *values, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (!take_number(f, &values[i]))
            return false;
    return true;
}

static bool take_text(struct figures *f, const char *text)
{
    const char *s = f->rest + strspn(f->rest, " ");
    if (!text_starts_with(s, text))
        return false;
    f->rest = s + strlen(text);
    return true;
}

/* ---------------------------------------------------------------- what is said */

static void add_text(struct figures *f, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Behind what was said before. */
static void add_text(struct figures *f, const char *fmt, ...)
{
    size_t used = strlen(f->text);
    char text[RESULTS_OUTPUT_SIZE];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    text_sanitize(f->text + used, sizeof(f->text) - used, text, strlen(text));
}

static void worsen(struct figures *f, Ephor__State state)
{
    if (state > f->state)
        f->state = state;
}

static void add_clause(char list[RESULTS_OUTPUT_SIZE], const char *text)
{
    size_t used = strlen(list);
    if (text[0] != '\0')
        text_format(list + used, RESULTS_OUTPUT_SIZE - used, "%s%s", used == 0 ? "" : "; ", text);
}

/* The name is NULL if the check has only this item. */
static void end_item(struct figures *f, const char *name)
{
    if (name != NULL)
        observation_add_item(f->o, name, f->state);
    if (f->state > f->o->state)
        f->o->state = f->state;
    add_clause(f->texts[f->state], f->text);
    f->state = EPHOR__STATE__STATE_OK;
    f->text[0] = '\0';
}

/* The worst items come first, because subjects of messages are cut. */
static void write_output(struct figures *f)
{
    end_item(f, NULL);
    for (int state = EPHOR__STATE__STATE_UNKNOWN; state >= EPHOR__STATE__STATE_OK; state--)
        add_clause(f->o->output, f->texts[state]);
}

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

/* A figure, its performance data and, with a prefix for the names of its ranges ("", "swap_"), what
 * it means. Quotes in a label are doubled. */
static void measure(struct figures *f, const char *label, double value, const char *unit,
                    const char *prefix)
{
    const char *warning = prefix == NULL ? "" : param_of(f, prefix, "warning");
    const char *critical = prefix == NULL ? "" : param_of(f, prefix, "critical");
    char item[512], name[128];
    size_t size = 0, used = strlen(f->o->perfdata);
    if (range_breaks(critical, value))
        worsen(f, EPHOR__STATE__STATE_CRITICAL);
    else if (range_breaks(warning, value))
        worsen(f, EPHOR__STATE__STATE_WARNING);
    for (; *label != '\0' && size < sizeof(name) - 2; label++) {
        name[size++] = *label;
        if (*label == '\'')
            name[size++] = '\'';
    }
    name[size] = '\0';
    if (text_format(item, sizeof(item), "%s'%s'=%.10g%s;%s;%s", used == 0 ? "" : " ", name, value,
                    unit, warning, critical) &&
        used + strlen(item) < sizeof(f->o->perfdata))
        text_copy(f->o->perfdata + used, sizeof(f->o->perfdata) - used, item);
    else
        f->has_dropped = f->o->is_truncated = true;
}

static double percent(double part, double whole)
{
    return whole > 0 ? round(part / whole * 1000) / 10 : 0;
}

static const char *format_kib(char dst[32], double kib)
{
    static const char *const units[] = {"KiB", "MiB", "GiB", "TiB", "PiB"};
    size_t unit = 0;
    for (; kib >= 1024 && unit < 4; unit++)
        kib /= 1024;
    text_format(dst, 32, kib < 10 ? "%.1f %s" : "%.0f %s", kib, units[unit]);
    return dst;
}

/* ---------------------------------------------------------------- one function for each figure */

/* "0-3,8": how many are these? */
static double count_processors(struct figures *f)
{
    double count = 0, first, last;
    while (take_number(f, &first)) {
        last = first;
        if (take_text(f, "-") && !take_number(f, &last))
            return 0;
        if (last < first)
            return 0;
        count += last - first + 1;
        if (!take_text(f, ","))
            break;
    }
    return count;
}

/* 0.52 0.58 0.59 1/467 12345 0-3 */
static bool judge_load(struct figures *f)
{
    double load[3], tasks[3];
    if (!take_numbers(f, load, 3) || !take_number(f, &tasks[0]) || !take_text(f, "/") ||
        !take_numbers(f, tasks + 1, 2))
        return false;
    double processors = count_processors(f);
    double each = round(load[1] / (processors > 0 ? processors : 1) * 100) / 100;
    add_text(f, "load %.2f for each of %.0f processors (%.2f, %.2f, %.2f)", each,
             processors > 0 ? processors : 1, load[0], load[1], load[2]);
    measure(f, "load", each, "", "");
    measure(f, "load1", load[0], "", NULL);
    measure(f, "load5", load[1], "", NULL);
    measure(f, "load15", load[2], "", NULL);
    return true;
}

/* In KiB: MemTotal: 8048116 MemAvailable: 6121340 SwapTotal: 0 SwapFree: 0 */
static bool judge_memory(struct figures *f)
{
    double total, available, swap, swap_free;
    char free_text[32];
    if (!take_text(f, "MemTotal:") || !take_number(f, &total) || !take_text(f, "MemAvailable:") ||
        !take_number(f, &available) || !take_text(f, "SwapTotal:") || !take_number(f, &swap) ||
        !take_text(f, "SwapFree:") || !take_number(f, &swap_free))
        return false;
    double used = percent(total - available, total);
    double swapped = percent(swap - swap_free, swap);
    add_text(f, "%.0f%% of memory in use, %s available", used, format_kib(free_text, available));
    measure(f, "memory", used, "%", "");
    end_item(f, "memory");
    if (swap > 0)
        add_text(f, "%.0f%% of swap in use", swapped);
    measure(f, "swap", swapped, "%", "swap_");
    end_item(f, "swap");
    return true;
}

/* One line: block size, blocks, free ones, those that users may have, inodes, free ones, path. As
 * df(1) has it, what is kept for root is no space. */
static bool judge_disk(struct figures *f, const char *path)
{
    double n[6];
    char label[128], free_text[32];
    if (!take_numbers(f, n, 6) || !take_text(f, path) || (*f->rest != '\n' && *f->rest != '\0'))
        return false;
    f->rest += *f->rest == '\n';
    double full = percent(n[1] - n[2], n[1] - n[2] + n[3]);
    double inodes = percent(n[4] - n[5], n[4]);
    add_text(f, "%s is %.0f%% full, %s free", path, full,
             format_kib(free_text, n[3] * n[0] / 1024));
    measure(f, path, full, "%", "");
    if (n[4] == 0) /* some file systems do not count them */
        return true;
    Ephor__State of_space = f->state;
    text_format(label, sizeof(label), "%s inodes", path);
    measure(f, label, inodes, "%", "inodes_");
    if (inodes >= 50 || f->state != of_space)
        add_text(f, ", %.0f%% of its inodes in use", inodes);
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
            worsen(f, EPHOR__STATE__STATE_CRITICAL);
            add_text(f, "%s cannot be read", path);
            if (error[0] != '\0') /* Further lines would end the summary. */
                add_text(f, " (%.*s)", (int)strcspn(error, "\n"), error);
            error[0] = '\0';
        }
        end_item(f, path);
    }
    return *f->rest == '\0';
}

static bool judge_processes(struct figures *f)
{
    double count;
    if (!take_number(f, &count))
        return false;
    add_text(f, count == 1 ? "%.0f process is called %s" : "%.0f processes are called %s", count,
             f->check->argv[1]);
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
    if (take_text(f, "missing")) {
        worsen(f, state_of(param_of(f, "", "missing")));
        add_text(f, "there is no %s", f->check->argv[1]);
        return true;
    }
    if (!take_number(f, &changed) || !take_number(f, &size) || !take_text(f, "\n") ||
        !take_number(f, &now))
        return false;
    double seconds = now > changed ? now - changed : 0;
    text_from_age(age, sizeof(age), seconds < 1e12 ? (int64_t)seconds * 1000 : 0);
    add_text(f, "%s was changed %s ago", f->check->argv[1], age);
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
    if (strcmp(what, "load") == 0)
        return judge_load(f);
    if (strcmp(what, "memory") == 0)
        return judge_memory(f);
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
        write_output(&f);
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
