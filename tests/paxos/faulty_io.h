/* pread and pwrite for a whole test program, with faults on chosen files. */
#ifndef TESTS_PAXOS_FAULTY_IO_H
#define TESTS_PAXOS_FAULTY_IO_H

#include <stdint.h>

enum { FAULTY_FILES = 3 };

enum io_fault {
    IO_WORKS,
    IO_FAILS,
    IO_HANGS,        /* until the fault is changed; then the request is carried out */
    IO_DROPS_WRITES, /* and acknowledges them, so that reads return old data */
};

void faulty_io_watch(uint32_t file, const char *path);
void faulty_io_set(uint32_t file, enum io_fault fault);
uint64_t faulty_io_writes(uint32_t file); /* that were attempted */

#endif
