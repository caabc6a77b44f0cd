/* Plays plans, and makes failing ones smaller. */
#ifndef TESTS_GENERATED_PLAY_H
#define TESTS_GENERATED_PLAY_H

#include "tests/generated/judge/judge.h"

enum gen_telling { TELLS_NOTHING, TELLS_STORY, TELLS_JOURNAL, TELLS_TRACE };

/* Returns the first finding, whose kind is "" if the history is right. The exceptions are added to
 * `exceptions`. The parser has to accept the installation. */
struct gen_finding gen_play(const struct gen_plan *plan, enum gen_telling telling,
                            struct exception_counts *exceptions);

/* Simplifies the plan for as long as `still_fails` returns true for the result. */
void gen_shrink(struct gen_plan *plan, bool (*still_fails)(void *data, const struct gen_plan *plan),
                void *data);

#endif
