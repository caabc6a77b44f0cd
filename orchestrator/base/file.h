/* The reader of whole files. It never returns only the beginning of a file, and leaves no copy of
 * the content in memory, because any file may hold a secret. */
#ifndef BASE_FILE_H
#define BASE_FILE_H

#include "orchestrator/base/buf.h"
#include "orchestrator/base/err.h"

#include <stdint.h>
#include <sys/types.h>

enum { FILE_SECRET_MAX = 4 << 20 };

enum file_flag {
    FILE_BINARY = 1 << 0,       /* Without this, text with a byte order mark becomes plain UTF-8. */
    FILE_MAY_BE_EMPTY = 1 << 1, /* A file with only white space counts as empty. */
    FILE_OPTIONAL = 1 << 2,     /* A missing file and /dev/null are no error. */
    FILE_MAY_BE_PIPE = 1 << 3,  /* The reader waits for pipes, and "-" is the standard input. */
    FILE_PRIVATE = 1 << 4,      /* Only the owner may have access. */
    FILE_NOT_PUBLIC = 1 << 5,   /* Only the owner and the group may read the file. */
    FILE_NO_LINK = 1 << 6,
    FILE_PLAIN = 1 << 7,      /* NUL bytes and lines that end with CR alone are reported. */
    FILE_FIRST_LINE = 1 << 8, /* The content is the first line, without its end. */
    FILE_TRIMMED = 1 << 9,    /* White space at the end of that line is dropped. */
};

struct file_kind {
    size_t size_max;
    unsigned flags;
    size_t line_min, line_max; /* These limit the length of the first line, unless they are 0. */
    const char *how_to_make;   /* This is the remedy for a missing or empty file, or NULL. */
};

/* This kind is for short texts of the system, such as those in /proc. */
extern const struct file_kind file_of_system;

/* Initializes `content` and reads the file into it. Messages have the form "PATH: flaw; remedy".
 *   ERR_UNSUPPORTED  It is not a regular file.
 *   ERR_REFUSED      Other users have access to it.
 *   ERR_LIMIT        It is too large, or its first line too short or too long.
 *   ERR_INVALID      It is empty or not plain. Only this error leaves the content in place.
 * Other errors are those of the system. Call file_close() in any case. */
int file_read(const char *path, const struct file_kind *kind, struct buf *content,
              struct errbuf *e);

/* Wipes and frees a buffer. */
void file_close(struct buf *content);

/* Returns the content as a string that the caller wipes and frees, or NULL after any error. */
char *file_read_string(const char *path, const struct file_kind *kind, struct errbuf *e);

/* These report the errors that the type, mode and size of a file show, without opening it. */
int file_check(const char *path, const struct file_kind *kind, struct errbuf *e);
int file_judge(const char *path, const struct file_kind *kind, mode_t mode, uint64_t size,
               struct errbuf *e);

/* Returns the path for a library that opens the file itself. The library could wait for a FIFO or a
 * device for ever, so it gets an empty file instead. */
const char *file_path_for_library(const char *path);

#endif
