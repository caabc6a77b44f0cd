/* The rows of known_faults.txt, which explains them. */
#ifndef TESTS_GENERATED_KNOWN_FAULTS_H
#define TESTS_GENERATED_KNOWN_FAULTS_H

#include "tests/generated/judge/judge.h"

enum { GEN_KNOWN_MAX = 512 };

struct gen_known_faults {
    struct gen_known_fault {
        char name[GEN_KIND_SIZE];
        char kind[GEN_KIND_SIZE];
        char circumstances[GEN_TEXT_SIZE];
        char program[GEN_KIND_SIZE];
        uint64_t seed; /* It shows this row in that program. */
        int line;
    } rows[GEN_KNOWN_MAX];
    int32_t count;
};

/* Returns 0, or the number of the first line that is malformed. */
int gen_known_faults_parse(struct gen_known_faults *known, const char *text);

/* Returns the first row that describes the finding, or GEN_NONE. */
int32_t gen_known_faults_find(const struct gen_known_faults *known,
                              const struct gen_finding *finding);

#endif
