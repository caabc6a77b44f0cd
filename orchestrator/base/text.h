/* Text: bounded copies, names, distances and durations as people write them. */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Copy src into dst of dst_size bytes, cut at a UTF-8 boundary if too long. Always terminates.
 * Returns true if it fitted. */
bool text_copy(char *dst, size_t dst_size, const char *src);

/* Is `word` in text, as a whole: not as a part of a longer name? */
bool text_has_word(const char *text, const char *word);

/* printf into dst; cut like text_copy. */
bool text_format(char *dst, size_t dst_size, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* The same for people: what is too long ends behind a whole word, with "…". */
bool text_copy_words(char *dst, size_t dst_size, const char *src);
bool text_format_words(char *dst, size_t dst_size, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
bool text_vformat_words(char *dst, size_t dst_size, const char *fmt, va_list ap)
    __attribute__((format(printf, 3, 0)));

/* Make any bytes printable: invalid UTF-8, C1 controls and what turns the direction of writing
 * become U+FFFD, C0 controls but \n and \t become spaces, output ends at the first NUL. Returns the
 * bytes written without the terminator. */
size_t text_sanitize(char *dst, size_t dst_size, const char *src, size_t src_size);

/* The same for people: a text that is too long ends with "…". */
size_t text_sanitize_marked(char *dst, size_t dst_size, const char *src, size_t src_size);

/* Appends "…" to a text that was cut, in place of its last characters if necessary. */
void text_mark_cut(char *text, size_t text_size);

/* Levenshtein distance; both at most 63 bytes are compared, longer ones are cut. */
size_t text_distance(const char *a, const char *b);

/* "10s" "300ms" "5m" "1h" "2d" "1h30m" to milliseconds. False if it is not a duration. */
bool text_parse_duration(const char *text, int64_t *ms);

/* The shortest exact form of a duration: 300ms, 10s, 5m. dst of at least 32 bytes. */
const char *text_from_duration(char *dst, size_t dst_size, int64_t ms);

/* How long ago, for people: "3s", "4m", "2h", "5d". */
const char *text_from_age(char *dst, size_t dst_size, int64_t ms);

/* A moment of the wall clock as "2026-11-23T10:00:00.000Z"; "" if it is not known (0). dst of at
 * least 32 bytes. */
const char *text_from_wall(char *dst, size_t dst_size, int64_t wall_ms);

/* Reads milliseconds since 1970, or a moment of moment.h that has a date, to the second. Without an
 * offset it is in UTC. */
bool text_parse_wall(const char *text, int64_t *wall_ms);

/* A whole decimal number within [min, max] and nothing else. */
bool text_parse_int(const char *text, int64_t min, int64_t max, int64_t *value);

/* "host:port" and "[v6]:port" in two. */
bool text_split_port(const char *text, char *host, size_t host_size, uint16_t *port);

/* Exactly `size` bytes as two hexadecimal digits each. */
bool text_parse_hex(const char *text, unsigned char *bytes, size_t size);

/* A project name: [A-Za-z][A-Za-z0-9_-]*, at most 47 bytes (NAME_SIZE - 1 of core/limits.h). */
bool text_is_name(const char *text);

/* Nodes and checks can be named like hosts: with inner dots, and with a digit first. */
bool text_is_dotted_name(const char *text);

/* Writes the host of a URL, without brackets. Returns false if there is none, or it is too long. */
bool text_url_host(char *dst, size_t size, const char *url);

bool text_starts_with(const char *text, const char *prefix);

/* fe80::/10, of which every link has its own; in the shortest form of an address. */
bool text_is_link_local(const char *address);

#endif
