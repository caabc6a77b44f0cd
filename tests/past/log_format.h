/* The file in which past_record hands logs to past_replay. A history is the line "history NAME",
 * followed by its entries. An entry is the line "INDEX TERM SIZE", and that many bytes of a Fact.
 * The format must not change, because the recorded sample has it. */
#ifndef TESTS_PAST_LOG_FORMAT_H
#define TESTS_PAST_LOG_FORMAT_H

#define PAST_HISTORY_WORD "history "

enum { PAST_LINE_SIZE = 128, PAST_ENTRY_MAX = 16 << 20 };

#endif
