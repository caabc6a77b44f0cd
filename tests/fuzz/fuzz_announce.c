/* Each line as the body of an announcement, applied to one state; and the availability target. */
#include "orchestrator/base/availability.h"
#include "orchestrator/status/public/announce_request.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_target(const char *line)
{
    char text[AVAILABILITY_TEXT_SIZE];
    uint32_t ppm, again;
    if (availability_parse_target(line, &ppm) &&
        (!availability_parse_target(availability_target(text, ppm), &again) || again != ppm))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    enum { NOW_MS = 1000000 };
    static struct announce_request asked;
    Ephor__PublicService web = EPHOR__PUBLIC_SERVICE__INIT, *services[] = {&web};
    Ephor__PublicPage page = EPHOR__PUBLIC_PAGE__INIT;
    Ephor__Policy policy = EPHOR__POLICY__INIT;
    Ephor__Snapshot snapshot = EPHOR__SNAPSHOT__INIT;
    struct announcements all = {.count = 0};
    struct errbuf e;
    char *text = strndup((const char *)data, size), *rest = NULL;
    if (text == NULL)
        return 0;
    web.service = (char *)(uintptr_t)"web";
    page.services = services;
    page.n_services = 1;
    policy.public_page = &page;
    for (char *line = strtok_r(text, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        try_target(line);
        json_t *json = json_loads(line, 0, NULL);
        if (json != NULL && announce_request_read(&asked, json, NOW_MS, &e) == ERR_OK)
            announcements_apply(&all, &policy, &asked.m, NOW_MS, NULL);
        json_decref(json);
    }
    announcements_to_snapshot(&all, &snapshot);
    if (!announcements_are_valid(&snapshot))
        abort();
    announcements_close(&all);
    free(text);
    return 0;
}
