/* A number that changes when a file is written or replaced. */
#ifndef SUPERVISOR_FILE_STAMP_H
#define SUPERVISOR_FILE_STAMP_H

#include <stdint.h>
#include <sys/stat.h>
#include <xxhash.h>

static inline uint64_t file_stamp_add(uint64_t stamp, const char *path)
{
    struct stat file;
    if (stat(path, &file) != 0)
        return stamp + 1;
    const int64_t facts[] = {(int64_t)file.st_ino, file.st_size, file.st_ctim.tv_sec,
                             file.st_ctim.tv_nsec};
    return XXH3_64bits_withSeed(facts, sizeof(facts), stamp);
}

#endif
