/* Figures of availability as text: the same in ephorctl, on the status page and on the public
 * page. */
#ifndef BASE_AVAILABILITY_H
#define BASE_AVAILABILITY_H

#include <stdbool.h>
#include <stdint.h>

enum { AVAILABILITY_TEXT_SIZE = 32, AVAILABILITY_FULL_PPM = 1000000 };

/* "99.950%" for a share from 0 to 1. Rounded down: 100% means that there was no downtime. */
const char *availability_percent(char text[AVAILABILITY_TEXT_SIZE], double uptime);

/* "0", "<1s", "45s", "3m 20s", "2h 5m", "3d 4h" */
const char *availability_span(char text[AVAILABILITY_TEXT_SIZE], int64_t ms);

/* A target such as "99.9%", above 0 and with at most four decimals, in parts per million. */
bool availability_parse_target(const char *text, uint32_t *ppm);
const char *availability_target(char text[AVAILABILITY_TEXT_SIZE], uint32_t ppm);

/* The downtime that the target still allows after so much time up and down; negative: the target
 * is missed by that much. */
int64_t availability_budget_ms(uint32_t target_ppm, int64_t up_ms, int64_t down_ms);

#endif
