/* The values that a check has read, and its result. A single value is a table with one row. */
#ifndef CHECKS_KINDS_SNMP_TABLE_H
#define CHECKS_KINDS_SNMP_TABLE_H

#include "checks/kinds/patterns.h"
#include "checks/kinds/snmp/message.h"
#include "checks/kinds/snmp/rate.h"

enum { SNMP_ROWS_MAX = 1024, SNMP_TEXT_SIZE = 256, SNMP_NAME_SIZE = 64, SNMP_END_OF_VIEW = 0x82 };

struct snmp_value {
    int type;       /* 0 if the agent has no such object */
    double number;  /* NAN if it is not a number */
    uint64_t count; /* the same without rounding, for integers */
    char text[SNMP_TEXT_SIZE];
};

struct snmp_counter {
    uint64_t row; /* a hash of its index and name */
    struct snmp_rate rate;
    struct snmp_wait wait;
};

struct snmp_row {
    struct oid index;
    char name[SNMP_NAME_SIZE];
    struct snmp_value value;
    double total;
    uint32_t ticks;
    struct snmp_counter counter;
};

struct snmp_table {
    struct snmp_row *rows;
    size_t count;
    struct patterns patterns;
    bool has_totals;
    uint32_t window_ticks; /* 0 unless the values are rates */
};

void snmp_read_value(const struct snmp_binding *binding, struct snmp_value *value);

/* Returns NAN unless the whole text is a finite number. */
double snmp_parse_number(const char *text);

/* Ends the check. */
void snmp_judge_table(struct ephor_talk *talk, struct snmp_table *table);

#endif
