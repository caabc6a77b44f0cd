/* Figures for "make bench": a line "VALUE NAME" each in the file $BENCH_RESULTS, if that is set.
 * summary.py knows the names. */
#ifndef BENCH_RESULT_H
#define BENCH_RESULT_H

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

__attribute__((format(printf, 2, 3))) static inline void result_add(double value, const char *name,
                                                                    ...)
{
    const char *path = getenv("BENCH_RESULTS");
    FILE *file = path == NULL ? NULL : fopen(path, "ae");
    va_list arguments;
    if (file == NULL)
        return;
    va_start(arguments, name);
    fprintf(file, "%.6g ", value);
    vfprintf(file, name, arguments);
    fputc('\n', file);
    va_end(arguments);
    fclose(file);
}

/* The benchmark is about to fail, because it has missed a deadline. */
static inline void result_late(const char *what)
{
    const char *path = getenv("BENCH_RESULTS");
    FILE *file = path == NULL ? NULL : fopen(path, "ae");
    if (file == NULL)
        return;
    fprintf(file, "late %s\n", what);
    fclose(file);
}

#endif
