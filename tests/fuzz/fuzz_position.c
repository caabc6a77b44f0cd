/* Any bytes as the output of two position commands, one line each. */
#include "orchestrator/base/followers.h"
#include "orchestrator/core/replication/position.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void compare_followers(const char *primary, const char *standby)
{
    struct followers a = {.count = 0}, b = {.count = 0};
    for (int round = 0; round < FOLLOWER_ROUNDS; round++) {
        followers_read(&a, primary, true);
        followers_read(&b, standby, false);
        followers_judge((struct followers *[]){&a, &b}, 2);
    }
    if (followers_find_outsider(&b) != NULL ||
        (followers_find_outsider(&a) != NULL && strstr(primary, "follower=") == NULL))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = malloc(size + 1);
    struct position a, b;
    if (text == NULL)
        return 0;
    memcpy(text, data, size);
    text[size] = '\0';
    const char *second = strchr(text, '\n');
    if ((position_parse(text, &a) == NULL) != a.is_known)
        abort();
    position_parse(second == NULL ? "" : second + 1, &b);
    if (position_missing(&a, &a) != (a.is_known ? 0 : POSITION_UNKNOWN) ||
        (!b.is_known && position_missing(&a, &b) != POSITION_UNKNOWN) ||
        position_has_diverged(&a, &b) != position_has_diverged(&b, &a))
        abort();
    compare_followers(text, second == NULL ? NULL : second + 1);
    struct position surplus, cut = a;
    position_find_surplus(&a, &b, &surplus);
    position_drop_surplus(&cut, &surplus, &b);
    position_keep_common(&cut, &b);
    if (cut.count > a.count || (cut.is_known && position_missing(&a, &cut) != 0))
        abort();
    free(text);
    return 0;
}
