/* What libc keeps of memory that was needed for a moment (a policy on its way, a snapshot) goes
 * back to the system: ephord runs beside what it looks after. */
#ifndef SYS_PROCESS_MEMORY_H
#define SYS_PROCESS_MEMORY_H

#include <stddef.h>

struct memory {
    size_t unused; /* bytes of the heap that did not go back */
};

/* First of all in a process, before there are threads. */
void memory_init(void);

/* Now and then. Does nothing unless much has become free; memory begins as zero. */
void memory_tidy(struct memory *memory);

#endif
