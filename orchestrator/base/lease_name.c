#include "orchestrator/base/lease_name.h"

#include "orchestrator/base/text.h"

#include <string.h>

bool lease_is_marker(const char *interface)
{
    return strcmp(interface, INTERFACE_NONE) == 0;
}

bool lease_follows_route(const char *interface)
{
    return strcmp(interface, INTERFACE_AUTO) == 0;
}

bool lease_is_watchdog(const char *path)
{
    int64_t number;
    return text_starts_with(path, "/dev/watchdog") &&
           (strcmp(path, "/dev/watchdog") == 0 ||
            text_parse_int(path + strlen("/dev/watchdog"), 0, UINT8_MAX, &number));
}

/* ONE-HOLDER: all versions must derive the same marker, so this hash (FNV-1a) must not change. */
struct lease_name lease_name_of(const char *address, const char *interface)
{
    struct lease_name name = {.interface = "lo"};
    if (!lease_is_marker(interface)) {
        text_copy(name.address, sizeof(name.address), address);
        text_copy(name.interface, sizeof(name.interface), interface);
        return name;
    }
    uint32_t hash = 2166136261U, first = lease_is_role(address) ? 64 : 128;
    for (; *address != '\0'; address++)
        hash = (hash ^ (unsigned char)*address) * 16777619U;
    hash %= (first << 16) - 1; /* The last address is the broadcast address of lo. */
    text_format(name.address, sizeof(name.address), "127.%u.%u.%u", first + (hash >> 16),
                (hash >> 8) & 255, hash & 255);
    return name;
}
