/* Declares fields that can be used one by one, as node->port, and also assigned together, as
 * node->policy. */
#ifndef CORE_STRUCT_GROUP_H
#define CORE_STRUCT_GROUP_H

#define STRUCT_GROUP(name, ...)  \
    union {                      \
        struct __VA_ARGS__;      \
        struct __VA_ARGS__ name; \
    }

#endif
