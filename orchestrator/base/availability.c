#include "orchestrator/base/availability.h"

#include "orchestrator/base/text.h"

#include <string.h>

enum { PERCENT_PPM = 10000 };

const char *availability_percent(char text[AVAILABILITY_TEXT_SIZE], double uptime)
{
    /* The small addend keeps an exact 99.9% from becoming 99.899%. */
    int thousandths = uptime >= 0 && uptime <= 1 ? (int)(uptime * 100000.0 + 1e-6) : 0;
    text_format(text, AVAILABILITY_TEXT_SIZE, "%d.%03d%%", thousandths / 1000, thousandths % 1000);
    return text;
}

const char *availability_span(char text[AVAILABILITY_TEXT_SIZE], int64_t ms)
{
    static const struct {
        const char *name;
        int64_t s;
    } units[] = {{"d", 86400}, {"h", 3600}, {"m", 60}, {"s", 1}};
    int64_t s = ms / 1000;
    size_t i = 0;
    if (s <= 0) {
        text_copy(text, AVAILABILITY_TEXT_SIZE, ms > 0 ? "<1s" : "0");
        return text;
    }
    while (s < units[i].s)
        i++;
    int64_t rest = i == 3 ? 0 : s % units[i].s / units[i + 1].s;
    if (rest > 0)
        text_format(text, AVAILABILITY_TEXT_SIZE, "%lld%s %lld%s", (long long)(s / units[i].s),
                    units[i].name, (long long)rest, units[i + 1].name);
    else
        text_format(text, AVAILABILITY_TEXT_SIZE, "%lld%s", (long long)(s / units[i].s),
                    units[i].name);
    return text;
}

bool availability_parse_target(const char *text, uint32_t *ppm)
{
    size_t whole = strspn(text, "0123456789");
    uint32_t value = 0;
    if (whole == 0 || whole > 3)
        return false;
    for (; whole > 0; whole--)
        value = 10 * value + (uint32_t)(*text++ - '0') * PERCENT_PPM;
    if (*text == '.' && text[1] != '%') {
        text++;
        for (uint32_t unit = PERCENT_PPM / 10; unit > 0 && *text >= '0' && *text <= '9'; unit /= 10)
            value += (uint32_t)(*text++ - '0') * unit;
    }
    *ppm = value;
    return strcmp(text, "%") == 0 && value > 0 && value <= AVAILABILITY_FULL_PPM;
}

const char *availability_target(char text[AVAILABILITY_TEXT_SIZE], uint32_t ppm)
{
    uint32_t fraction = ppm % PERCENT_PPM;
    int digits = 4;
    for (; digits > 0 && fraction % 10 == 0; digits--)
        fraction /= 10;
    text_format(text, AVAILABILITY_TEXT_SIZE, "%u%s%.*u%%", ppm / PERCENT_PPM,
                digits > 0 ? "." : "", digits, fraction);
    return text;
}

int64_t availability_budget_ms(uint32_t target_ppm, int64_t up_ms, int64_t down_ms)
{
    int64_t allowed_ppm = (int64_t)AVAILABILITY_FULL_PPM - target_ppm;
    return (up_ms + down_ms) * allowed_ppm / AVAILABILITY_FULL_PPM - down_ms;
}
