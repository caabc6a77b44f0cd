/* Names of the project for what others call something: they have blanks, dots and slashes. */
#ifndef BASE_NAME_H
#define BASE_NAME_H

/* The nearest name: "Root Partition /" is Root-Partition. A name stays as it is. dst of at least 48
 * bytes (NAME_SIZE). */
void name_from_text(char *dst, const char *text);

/* The same for a node or a check, whose name may be a host name or an IPv4 address as it is. */
void name_from_host(char *dst, const char *host);

#endif
