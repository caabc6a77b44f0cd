/* Where Ephor's own programs are. */
#ifndef SYS_PROCESS_PROGRAM_PATH_H
#define SYS_PROCESS_PROGRAM_PATH_H

enum { PROGRAM_PATH_SIZE = 512 };

/* Finds ephor-NAME next to this program, as in a build directory, or else where it is installed. */
void program_path(const char *name, char path[PROGRAM_PATH_SIZE]);

#endif
