#include "checks/kinds/snmp/rate.h"

#include <math.h>

enum { PATIENT_RUNS = 3, PATIENT_WINDOWS = 3, TICK_US = 10000 };

bool snmp_wait_extend(struct snmp_wait *wait, int64_t now_us, uint32_t window_ticks)
{
    if (wait->runs == 0 || now_us < wait->since_us)
        wait->since_us = now_us;
    wait->runs += wait->runs <= PATIENT_RUNS;
    return wait->runs <= PATIENT_RUNS ||
           now_us - wait->since_us <= (int64_t)window_ticks * TICK_US * PATIENT_WINDOWS;
}

double snmp_rate_add(struct snmp_rate *rate, struct snmp_sample sample, bool is_32_bits,
                     uint32_t window_ticks)
{
    uint32_t increase = (uint32_t)(sample.count - rate->last.count);
    bool stands_still = sample.ticks == rate->last.ticks && increase > 0;
    /* A decrease by less than half of the range is more likely a cleared counter than a wrap. */
    if (is_32_bits && (sample.count >= (uint32_t)rate->last.count || increase <= INT32_MAX))
        sample.count = rate->last.count + increase;
    if (!rate->has_samples || sample.ticks < rate->last.ticks || sample.count < rate->last.count)
        *rate = (struct snmp_rate){true, sample, sample, sample};
    rate->last = sample;
    if (sample.ticks - rate->next_start.ticks >= window_ticks) {
        rate->start = rate->next_start;
        rate->next_start = sample;
    }
    uint32_t ticks = sample.ticks - rate->start.ticks;
    if (stands_still || ticks == 0 || ticks < window_ticks)
        return (double)NAN;
    return (double)(sample.count - rate->start.count) * 100 / ticks;
}
