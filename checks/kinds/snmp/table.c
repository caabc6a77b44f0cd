#include "checks/kinds/snmp/table.h"

#include "checks/range.h"
#include "orchestrator/base/text.h"

#include <math.h>
#include <stdlib.h>

/* RFC 2578, section 7.1. */
enum { ADDRESS = 0x40, COUNTER32, GAUGE32, TIME_TICKS, OPAQUE, COUNTER64 = 0x46 };
enum { NO_SUCH_OBJECT = 0x80, LISTED_MAX = 4, LIST_SIZE = 600 };

struct list {
    unsigned count;
    char text[LIST_SIZE];
};

struct tally {
    struct list all, unexpected, not_numbers, absent, overdue;
    unsigned pending; /* rows whose rate is not known yet */
    bool may_abstain;
    bool is_alerting, is_critical;
};

/* ---------------------------------------------------------------- values */

double snmp_parse_number(const char *text)
{
    char *end;
    double number = strtod(text, &end);
    return end > text && end[strspn(end, " \r\n")] == '\0' && isfinite(number) ? number
                                                                               : (double)NAN;
}

/* Windows includes the final NUL in its texts. Other octets, such as a MAC, become hexadecimal. */
static void read_octets(struct ber in, struct snmp_value *value)
{
    size_t size = in.size > 0 && in.at[in.size - 1] == '\0' ? in.size - 1 : in.size;
    bool is_text = true;
    for (size_t i = 0; i < size; i++)
        is_text &= in.at[i] >= ' ' || (in.at[i] >= '\t' && in.at[i] <= '\r');
    if (is_text) {
        text_sanitize(value->text, sizeof(value->text), (const char *)in.at, size);
        value->number = snmp_parse_number(value->text);
    }
    for (size_t i = 0; !is_text && i < in.size && 3 * i + 3 < sizeof(value->text); i++)
        text_format(value->text + 3 * i, 4, "%02x%s", in.at[i], i + 1 < in.size ? ":" : "");
    for (char *end = value->text; (end = strchr(end, '\n')) != NULL;)
        *end = ' ';
}

/* Net-SNMP and some devices wrap a float in an Opaque (draft-perkins-opaque-01). */
static bool read_float(struct ber in, struct snmp_value *value)
{
    uint64_t wide;
    float number;
    if (in.size != 7 || memcmp(in.at, "\x9f\x78\x04", 3) != 0 ||
        !ber_read_unsigned((struct ber){in.at + 3, 4}, &wide))
        return false;
    memcpy(&number, &(uint32_t){(uint32_t)wide}, sizeof(number));
    text_format(value->text, sizeof(value->text), "%.7g", (double)number);
    value->number = snmp_parse_number(value->text);
    return true;
}

void snmp_read_value(const struct snmp_binding *binding, struct snmp_value *value)
{
    struct ber in = binding->value;
    int type = binding->type;
    bool is_unsigned = (type >= COUNTER32 && type <= TIME_TICKS) || type == COUNTER64;
    *value = (struct snmp_value){.type = type, .number = (double)NAN};
    if (type == BER_NULL || type >= NO_SUCH_OBJECT) {
        value->type = 0;
    } else if (is_unsigned && ber_read_unsigned(in, &value->count)) {
        value->number = (double)value->count;
        text_format(value->text, sizeof(value->text), "%llu", (unsigned long long)value->count);
    } else if (type == BER_INTEGER && ber_read_unsigned(in, &value->count)) {
        if (in.at[0] > 0x7f && in.size < 8)
            value->count |= UINT64_MAX << 8 * in.size;
        value->number = (double)(int64_t)value->count;
        text_format(value->text, sizeof(value->text), "%lld", (long long)value->count);
    } else if (type == ADDRESS && in.size == 4) {
        text_format(value->text, sizeof(value->text), "%u.%u.%u.%u", in.at[0], in.at[1], in.at[2],
                    in.at[3]);
    } else if (type == BER_OID && in.size > 0 && in.at[0] < 80) {
        char rest[SNMP_TEXT_SIZE];
        oid_format_index(rest, sizeof(rest), (struct ber){in.at + 1, in.size - 1});
        text_format(value->text, sizeof(value->text), "%d.%d%s%s", in.at[0] / 40, in.at[0] % 40,
                    rest[0] == '\0' ? "" : ".", rest);
    } else if (type != OPAQUE || !read_float(in, value)) {
        read_octets(in, value);
        if (value->number >= 0 && value->number < 0x1p64)
            value->count = (uint64_t)value->number;
    }
}

/* ---------------------------------------------------------------- counters */

struct kept_counters {
    struct snmp_wait wait; /* until all rows have a rate */
    size_t count;
    struct snmp_counter list[];
};

/* This is FNV-1a. A new interface may reuse the index or the name of an earlier one. */
static uint64_t hash_row(const struct snmp_row *row)
{
    uint64_t hash = UINT64_C(0xcbf29ce484222325), prime = UINT64_C(0x100000001b3);
    for (size_t i = 0; i < row->index.size; i++)
        hash = (hash ^ row->index.bytes[i]) * prime;
    for (const char *c = row->name; *c != '\0'; c++)
        hash = (hash ^ (uint8_t)*c) * prime;
    return hash;
}

static void load_counters(struct snmp_table *table, const struct kept_counters *kept)
{
    for (size_t i = 0; i < table->count; i++) {
        struct snmp_counter *counter = &table->rows[i].counter;
        counter->row = hash_row(&table->rows[i]);
        for (size_t k = 0; k < kept->count; k++) /* Most rows have kept their position. */
            if (kept->list[(i + k) % kept->count].row == counter->row) {
                *counter = kept->list[(i + k) % kept->count];
                break;
            }
    }
}

/* ---------------------------------------------------------------- the result */

static void list_row(struct list *list, const char *name, const char *value)
{
    size_t used = strlen(list->text);
    if (list->count++ < LISTED_MAX)
        text_format(list->text + used, sizeof(list->text) - used, "%s%s is %s",
                    used == 0 ? "" : ", ", name, value);
}

static const char *close_list(struct list *list)
{
    size_t used = strlen(list->text);
    if (list->count > LISTED_MAX)
        text_format(list->text + used, sizeof(list->text) - used, " and %u more",
                    list->count - LISTED_MAX);
    return list->text;
}

/* hrStorageSize and hrStorageUsed are Integer32, which some agents let overflow on large disks. */
static double undo_overflow(double number)
{
    return number < 0 ? number + 0x1p32 : number;
}

/* Returns NAN while the rate is not known. */
static double compute(const struct ephor_talk *talk, const struct snmp_table *table,
                      struct snmp_row *row)
{
    double number = row->value.number, scale = snmp_parse_number(ephor_setting(talk, "scale"));
    if (table->window_ticks > 0)
        number =
            snmp_rate_add(&row->counter.rate, (struct snmp_sample){row->value.count, row->ticks},
                          row->value.type == COUNTER32, table->window_ticks);
    if (table->has_totals)
        number =
            100 * (row->total < 0 ? undo_overflow(number) : number) / undo_overflow(row->total);
    return isnan(scale) ? number : number * scale;
}

static void await_rate(struct ephor_talk *talk, const struct snmp_table *table,
                       struct snmp_row *row, struct tally *tally)
{
    tally->pending++;
    if (snmp_wait_extend(&row->counter.wait, ephor_now_us(talk), table->window_ticks))
        return;
    list_row(&tally->overdue, row->name, "without a rate");
    ephor_item(talk, row->name, EPHOR_UNKNOWN);
}

static void measure_row(struct ephor_talk *talk, const struct snmp_table *table,
                        struct snmp_row *row, struct tally *tally)
{
    const char *warning = ephor_setting(talk, "warning"),
               *critical = ephor_setting(talk, "critical");
    bool is_rate = table->window_ticks > 0;
    bool is_counter = !is_rate && (row->value.type == COUNTER32 || row->value.type == COUNTER64);
    const char *unit = table->has_totals ? "%" : is_counter ? "c" : "";
    double number = compute(talk, table, row);
    char label[SNMP_NAME_SIZE], text[48];
    if (!isfinite(number)) {
        await_rate(talk, table, row, tally);
        return;
    }
    row->counter.wait.runs = 0;
    text_format(text, sizeof(text), fabs(number) >= 1e4 && fabs(number) < 1e20 ? "%.0f" : "%.5g",
                number);
    if (is_rate || table->has_totals) /* Further digits would only fill the performance data. */
        number = strtod(text, NULL);
    text_copy(text + strlen(text), 3, table->has_totals ? "%" : is_rate ? "/s" : "");
    text_copy(label, sizeof(label), row->name);
    for (char *c = label; (c = strpbrk(c, " \t='|")) != NULL;)
        *c = '_';
    ephor_measure(talk, label, number, unit, warning, critical);
    list_row(&tally->all, row->name, text);
    tally->is_critical |= range_breaks(critical, number);
    tally->is_alerting |= tally->is_critical || range_breaks(warning, number);
}

static enum ephor_state state_without_data(const struct ephor_talk *talk)
{
    const char *name = ephor_setting(talk, "no_data");
    return strcmp(name, "ok") == 0         ? EPHOR_OK
           : strcmp(name, "warning") == 0  ? EPHOR_WARNING
           : strcmp(name, "critical") == 0 ? EPHOR_CRITICAL
                                           : EPHOR_UNKNOWN;
}

/* Tables have gaps, virtual file systems have no size, and ports without a link no speed. That
 * matters only for a row that the user has named. */
static void skip_row(struct ephor_talk *talk, const struct snmp_table *table,
                     const struct snmp_row *row, struct tally *tally)
{
    if (!patterns_have_name(&table->patterns, row->name))
        return;
    list_row(&tally->absent, row->name,
             row->value.type == 0 ? "without a value" : "without a total");
    ephor_item(talk, row->name, state_without_data(talk));
}

static void judge_row(struct ephor_talk *talk, const struct snmp_table *table, struct snmp_row *row,
                      struct tally *tally)
{
    const char *expect = ephor_setting(talk, "expect");
    char quoted[SNMP_TEXT_SIZE + 2];
    if (row->value.type == 0 || (table->has_totals && !isnormal(row->total))) {
        skip_row(talk, table, row, tally);
        return;
    }
    bool is_number = !isnan(row->value.number);
    text_format(quoted, sizeof(quoted), is_number ? "%s" : "'%s'", row->value.text);
    if (expect[0] != '\0' && strcmp(expect, row->value.text) != 0) {
        list_row(&tally->unexpected, row->name, quoted);
        ephor_item(talk, row->name, EPHOR_CRITICAL);
    }
    if (is_number)
        measure_row(talk, table, row, tally);
    else if (table->has_totals || table->window_ticks > 0 ||
             ephor_setting(talk, "warning")[0] != '\0' ||
             ephor_setting(talk, "critical")[0] != '\0')
        list_row(&tally->not_numbers, row->name, quoted);
    else
        list_row(&tally->all, row->name, quoted);
}

/* Returns true if it has ended the check because of rows that could not be measured. */
static bool report_gaps(struct ephor_talk *talk, const struct snmp_table *table,
                        struct tally *tally)
{
    enum ephor_state missing = state_without_data(talk);
    char pattern[PATTERN_SIZE];
    if (tally->not_numbers.count > 0)
        ephor_end(talk, EPHOR_UNKNOWN, "unsupported", "%s, wanted a number",
                  close_list(&tally->not_numbers));
    else if (missing != EPHOR_OK && patterns_find_unmatched(&table->patterns, pattern))
        ephor_end(talk, missing, "no-data", "no row of %.200s matches '%s'",
                  ephor_setting(talk, "names_oid"), pattern);
    else if (missing != EPHOR_OK && tally->absent.count > 0)
        ephor_end(talk, missing, "no-data", "%s", close_list(&tally->absent));
    else if (tally->overdue.count > 0)
        ephor_end(talk, EPHOR_UNKNOWN, "no-data",
                  "%s: use a 64-bit counter or a shorter interval, and verify that sysUpTime grows",
                  close_list(&tally->overdue));
    else
        return false;
    return true;
}

static void report_pending(struct ephor_talk *talk, const struct snmp_table *table,
                           const struct tally *tally)
{
    if (tally->may_abstain)
        ephor_abstain(talk);
    ephor_end(talk, EPHOR_UNKNOWN, "no-data",
              "no rate yet: it needs two readings that are %u s apart", table->window_ticks / 100);
}

/* A row that is missing or unreadable must not hide a critical one. */
static void report(struct ephor_talk *talk, const struct snmp_table *table, struct tally *tally)
{
    enum ephor_state missing = state_without_data(talk);
    const char *reason = missing == EPHOR_OK ? "" : "no-data";
    bool is_single = ephor_setting(talk, "names_oid")[0] == '\0';
    if (tally->unexpected.count == 0 && !tally->is_critical && report_gaps(talk, table, tally))
        return;
    if (tally->unexpected.count > 0)
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "%s, wanted %.256s",
                  close_list(&tally->unexpected), ephor_setting(talk, "expect"));
    else if (tally->is_alerting) /* The checker adds the values and their thresholds. */
        ephor_end(talk, EPHOR_OK, "", "%.200s", ephor_setting(talk, "oid"));
    else if (tally->all.count > 0 && !tally->may_abstain)
        ephor_end(talk, EPHOR_OK, "", "%s", close_list(&tally->all));
    else if (tally->pending > 0)
        report_pending(talk, table, tally);
    else
        ephor_end(talk, missing, reason, "it has no value for %.200s%s%s",
                  ephor_setting(talk, "oid"), table->has_totals ? " with a total" : "",
                  is_single ? ": a single value ends in .0, and a column needs names_oid"
                            : " in the selected rows");
}

void snmp_judge_table(struct ephor_talk *talk, struct snmp_table *table)
{
    struct tally tally = {.pending = 0};
    struct kept_counters *kept = NULL;
    if (table->window_ticks > 0) {
        kept = ephor_keep(talk, NULL, sizeof(*kept) + table->count * sizeof(kept->list[0]));
        if (kept == NULL) {
            ephor_end(talk, EPHOR_UNKNOWN, "local", "this checker has no room for more counters");
            return;
        }
        load_counters(table, kept);
        kept->count = table->count;
    }
    for (size_t i = 0; i < table->count; i++) {
        judge_row(talk, table, &table->rows[i], &tally);
        if (kept != NULL)
            kept->list[i] = table->rows[i].counter;
    }
    /* Rows that come and go must not keep the check from judging the others. */
    if (kept != NULL && tally.pending > 0)
        tally.may_abstain = snmp_wait_extend(&kept->wait, ephor_now_us(talk), table->window_ticks);
    else if (kept != NULL)
        kept->wait.runs = 0;
    report(talk, table, &tally);
}
