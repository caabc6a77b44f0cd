/* A change is one number: 42 bits of time (until the year 2109), 3 of state (from 1, so that it is
 * never 0), 1 planned, 18 holder. With the state PARTLY, the upper 7 bits of the holder are the
 * failing percentage.
 * What was before the changes that are kept is added up in pieces of six hours, for a month. */
#include "orchestrator/status/archive/past.h"

#include <stdlib.h>
#include <string.h>

enum { HOLDER_BITS = 18, STATE_BITS = 3, STATE_MASK = (1 << STATE_BITS) - 1 };
enum { PARTLY = PAST_GONE + 1, PARTLY_HOLDERS = 1 << 11 };
enum { PIECES = 128 };
static const int64_t WALL_MAX_MS = (INT64_C(1) << 42) - 1;
static const int64_t PIECE_MS = INT64_C(6) * 3600 * 1000;

struct earlier { /* seconds of each piece, by its number modulo PIECES */
    int64_t newest;
    uint16_t critical_s[PIECES], planned_s[PIECES], unknown_s[PIECES], well_s[PIECES];
};

struct many {
    struct earlier *earlier; /* NULL: all changes are kept */
    uint8_t count, capacity;
    uint64_t list[]; /* packed changes, oldest first */
};

/* ---------------------------------------------------------------- times in which somebody looked
 */

void known_extend(struct known *known, int64_t wall_ms, int64_t gap_ms)
{
    if (known->count > 0) {
        int64_t *until_ms = &known->list[known->count - 1].until_ms;
        if (wall_ms <= *until_ms + gap_ms) { /* a clock that was put back stands still here */
            *until_ms = wall_ms > *until_ms ? wall_ms : *until_ms;
            return;
        }
    }
    if (known->count == KNOWN_MAX)
        memmove(&known->list[0], &known->list[1], --known->count * sizeof(known->list[0]));
    known->list[known->count].from_ms = known->list[known->count].until_ms = wall_ms;
    known->count++;
}

bool known_cut(struct known *known, int64_t wall_ms, int64_t loss_max_ms)
{
    uint32_t count = known->count;
    bool has_unlisted = count == KNOWN_MAX && wall_ms < known->list[0].from_ms;
    if (has_unlisted || known_within(known, wall_ms, INT64_MAX) > loss_max_ms)
        return false;
    while (count > 0 && known->list[count - 1].from_ms > wall_ms)
        count--;
    if (count > 0 && known->list[count - 1].until_ms > wall_ms)
        known->list[count - 1].until_ms = wall_ms;
    known->count = count;
    return true;
}

void known_add(struct known *known, int64_t from_ms, int64_t until_ms)
{
    int64_t last_ms = known->count == 0 ? 0 : known->list[known->count - 1].until_ms;
    if (known->count < KNOWN_MAX && from_ms >= last_ms && until_ms >= from_ms &&
        until_ms <= WALL_MAX_MS)
        known->list[known->count++] = (struct known_time){from_ms, until_ms};
}

void known_join(struct known *known, int64_t from_ms, int64_t until_ms)
{
    if (from_ms < 0 || until_ms < from_ms || until_ms > WALL_MAX_MS)
        return;
    known_extend(known, from_ms, 0);
    known_extend(known, until_ms, WALL_MAX_MS);
}

int64_t known_end_ms(const struct known *known)
{
    return known->count == 0 ? 0 : known->list[known->count - 1].until_ms;
}

static int64_t overlap(int64_t a_from, int64_t a_until, int64_t b_from, int64_t b_until)
{
    int64_t from = a_from > b_from ? a_from : b_from;
    int64_t until = a_until < b_until ? a_until : b_until;
    return until > from ? until - from : 0;
}

int64_t times_within(const struct known_time *list, size_t count, int64_t from_ms, int64_t until_ms)
{
    int64_t sum = 0;
    size_t first = 0;
    for (size_t end = count; first < end;) {
        size_t middle = first + (end - first) / 2;
        if (list[middle].until_ms > from_ms)
            end = middle;
        else
            first = middle + 1;
    }
    for (size_t i = first; i < count && list[i].from_ms < until_ms; i++)
        sum += overlap(list[i].from_ms, list[i].until_ms, from_ms, until_ms);
    return sum;
}

int64_t known_within(const struct known *known, int64_t from_ms, int64_t until_ms)
{
    return times_within(known->list, known->count, from_ms, until_ms);
}

/* ---------------------------------------------------------------- changes */

static uint64_t pack(const struct change *c)
{
    uint32_t holder = c->holder > HOLDER_MAX ? 0 : c->holder;
    bool is_partly = c->state == STATE_WARNING && c->failing_percent > 0;
    uint64_t state = is_partly ? PARTLY : c->state;
    if (is_partly)
        holder =
            (uint32_t)c->failing_percent * PARTLY_HOLDERS + (holder < PARTLY_HOLDERS ? holder : 0);
    return (uint64_t)c->wall_ms << (HOLDER_BITS + 1 + STATE_BITS) |
           (state + 1) << (HOLDER_BITS + 1) | (uint64_t)c->is_planned << HOLDER_BITS | holder;
}

static struct change unpack(uint64_t packed)
{
    struct change c = {.wall_ms = (int64_t)(packed >> (HOLDER_BITS + 1 + STATE_BITS)),
                       .state = (uint8_t)((packed >> (HOLDER_BITS + 1) & STATE_MASK) - 1),
                       .is_planned = (packed >> HOLDER_BITS & 1) != 0,
                       .holder = packed & HOLDER_MAX};
    if (c.state == PARTLY) {
        c.state = STATE_WARNING;
        c.failing_percent = (uint8_t)(c.holder / PARTLY_HOLDERS);
        c.holder %= PARTLY_HOLDERS;
    }
    return c;
}

/* NULL: there are only a few. */
static struct many *many_of(const struct past *past)
{
    return past->none == 0 ? past->many : NULL;
}

uint32_t past_count(const struct past *past)
{
    const struct many *many = many_of(past);
    uint32_t count = 0;
    if (many != NULL)
        return many->count;
    while (count < PAST_FEW && past->few[count] != 0)
        count++;
    return count;
}

struct change past_change(const struct past *past, uint32_t i)
{
    const struct many *many = many_of(past);
    return unpack(many != NULL ? many->list[i] : past->few[i]);
}

void past_close(struct past *past)
{
    struct many *many = many_of(past);
    if (many != NULL)
        free(many->earlier);
    free(many);
    *past = (struct past){0};
}

bool past_newest(const struct past *past, struct change *change)
{
    uint32_t count = past_count(past);
    if (count > 0)
        *change = past_change(past, count - 1);
    return count > 0;
}

static void add_seconds(uint16_t *seconds, int64_t ms)
{
    *seconds = (uint16_t)(*seconds + (ms + 500) / 1000);
}

static void add_to_piece(struct earlier *earlier, int64_t piece, const struct change *change,
                         int64_t lasted_ms)
{
    size_t i = (size_t)(piece % PIECES);
    struct shares s = {0};
    shares_add(&s, change, lasted_ms);
    add_seconds(&earlier->critical_s[i], s.state_ms[STATE_CRITICAL] - s.planned_ms);
    add_seconds(&earlier->planned_s[i], s.planned_ms);
    add_seconds(&earlier->unknown_s[i], s.state_ms[STATE_UNKNOWN]);
    add_seconds(&earlier->well_s[i], s.state_ms[STATE_OK] + s.state_ms[STATE_WARNING]);
}

static void clear_piece(struct earlier *earlier, int64_t piece)
{
    size_t i = (size_t)(piece % PIECES);
    earlier->critical_s[i] = earlier->planned_s[i] = 0;
    earlier->unknown_s[i] = earlier->well_s[i] = 0;
}

/* All of a ring's pieces up to this one are of the last PIECES. */
static void begin_piece(struct earlier *earlier, int64_t piece)
{
    if (piece - earlier->newest >= PIECES)
        earlier->newest = piece - PIECES;
    while (earlier->newest < piece)
        clear_piece(earlier, ++earlier->newest);
}

static void cut_pieces(struct earlier *earlier, int64_t piece)
{
    if (earlier->newest - piece >= PIECES)
        earlier->newest = piece + PIECES;
    while (earlier->newest > piece)
        clear_piece(earlier, earlier->newest--);
}

/* The oldest change goes; how long it lasted stays. */
static void add_up_oldest(struct many *many, const struct known *known)
{
    struct change oldest = unpack(many->list[0]), next = unpack(many->list[1]);
    int64_t month_ms = (PIECES - 1) * PIECE_MS;
    int64_t from_ms = oldest.wall_ms;
    struct earlier *earlier = many->earlier;
    if (earlier == NULL)
        earlier = many->earlier = calloc(1, sizeof(*earlier));
    if (next.wall_ms - from_ms > month_ms)
        from_ms = next.wall_ms - month_ms;
    while (earlier != NULL && oldest.state != PAST_GONE && from_ms < next.wall_ms) {
        int64_t piece = from_ms / PIECE_MS;
        int64_t until_ms = (piece + 1) * PIECE_MS;
        until_ms = until_ms < next.wall_ms ? until_ms : next.wall_ms;
        begin_piece(earlier, piece);
        add_to_piece(earlier, piece, &oldest, known_within(known, from_ms, until_ms));
        from_ms = until_ms;
    }
    memmove(many->list, many->list + 1, --many->count * sizeof(many->list[0]));
}

static bool make_room(struct past *past, uint32_t count)
{
    struct many *many = many_of(past);
    if (count < (many == NULL ? PAST_FEW : many->capacity))
        return true;
    uint32_t capacity = 2 * count < CHANGES_MAX ? 2 * count : CHANGES_MAX;
    struct many *grown = realloc(many, sizeof(*grown) + capacity * sizeof(grown->list[0]));
    if (grown == NULL)
        return false;
    if (many == NULL) {
        *grown = (struct many){.count = PAST_FEW};
        memcpy(grown->list, past->few, sizeof(past->few));
    }
    grown->capacity = (uint8_t)capacity;
    past->none = 0;
    past->many = grown;
    return true;
}

bool past_add(struct past *past, const struct change *change, const struct known *known)
{
    struct change newest, added = *change;
    if (added.wall_ms < 0 || added.wall_ms > WALL_MAX_MS) /* a clock or a file that is wrong */
        return false;
    if (past_newest(past, &newest)) {
        if (added.wall_ms < newest.wall_ms)
            added.wall_ms = newest.wall_ms;
        newest.wall_ms = added.wall_ms;
        if (pack(&newest) == pack(&added))
            return false;
    }
    if (past_count(past) == CHANGES_MAX)
        add_up_oldest(past->many, known);
    uint32_t count = past_count(past);
    if (!make_room(past, count))
        return false;
    struct many *many = many_of(past);
    if (many != NULL)
        many->list[many->count++] = pack(&added);
    else
        past->few[count] = pack(&added);
    return true;
}

void past_cut(struct past *past, int64_t wall_ms)
{
    struct many *many = many_of(past);
    uint64_t *list = many == NULL ? past->few : many->list;
    uint32_t count = past_count(past), kept = count;
    while (kept > 0 && unpack(list[kept - 1]).wall_ms > wall_ms)
        kept--;
    if (kept == count)
        return;
    struct change newest = unpack(list[count - 1]);
    newest.wall_ms = wall_ms;
    list[kept] = pack(&newest);
    memset(&list[kept + 1], 0, (count - kept - 1) * sizeof(list[0]));
    if (many == NULL)
        return;
    many->count = (uint8_t)(kept + 1);
    if (many->earlier != NULL)
        cut_pieces(many->earlier, wall_ms / PIECE_MS);
}

/* ---------------------------------------------------------------- spans */

/* Newest first, as they are found; a span that goes on in the next one becomes one with it. */
static bool add_span(struct numbered_span *spans, uint32_t *count, const struct change *c,
                     int64_t from_ms, int64_t until_ms)
{
    struct numbered_span *next = *count > 0 ? &spans[*count - 1] : NULL;
    if (next != NULL && next->from_ms == until_ms && next->state == c->state &&
        next->holder == c->holder) {
        next->from_ms = from_ms;
        return true;
    }
    if (*count == PAST_SPANS)
        return false;
    spans[(*count)++] = (struct numbered_span){from_ms, until_ms, c->state, c->holder};
    return true;
}

static void reverse(struct numbered_span *spans, uint32_t count)
{
    for (uint32_t i = 0; i < count / 2; i++) {
        struct numbered_span swap = spans[i];
        spans[i] = spans[count - 1 - i];
        spans[count - 1 - i] = swap;
    }
}

uint32_t past_spans(const struct past *past, const struct known *known, bool lasts,
                    struct numbered_span spans[PAST_SPANS])
{
    uint32_t count = 0, k = known->count, changes = past_count(past);
    int64_t until_ms = k == 0 ? 0 : known->list[k - 1].until_ms;
    int64_t now_ms = until_ms;
    bool has_room = true;
    for (uint32_t i = changes; has_room && i-- > 0;) {
        struct change c = past_change(past, i);
        while (k > 0 && has_room) { /* the parts of it in which somebody looked */
            int64_t from = known->list[k - 1].from_ms, end = known->list[k - 1].until_ms;
            int64_t begin = c.wall_ms > from ? c.wall_ms : from;
            end = end < until_ms ? end : until_ms;
            bool is_newest = end == now_ms && i == changes - 1;
            if (c.state != PAST_GONE && (begin < end || is_newest))
                has_room = add_span(spans, &count, &c, begin, end);
            if (from <= c.wall_ms)
                break;
            k--;
        }
        until_ms = c.wall_ms;
    }
    reverse(spans, count);
    if (lasts && count > 0 && spans[count - 1].until_ms == now_ms &&
        past_change(past, changes - 1).state != PAST_GONE)
        spans[count - 1].until_ms = 0;
    return count;
}

/* ---------------------------------------------------------------- shares */

/* A piece counts in part if only part of its time is asked for. The newest one goes no further than
 * to the oldest change that is kept. */
static void share_earlier(const struct many *many, int64_t from_ms, int64_t until_ms,
                          struct shares *shares)
{
    const struct earlier *e = many->earlier;
    int64_t kept_ms = unpack(many->list[0]).wall_ms;
    for (int64_t piece = e->newest; piece >= 0 && piece > e->newest - PIECES; piece--) {
        int64_t begin_ms = piece * PIECE_MS, end_ms = begin_ms + PIECE_MS;
        size_t i = (size_t)(piece % PIECES);
        if (end_ms <= from_ms)
            break;
        end_ms = end_ms < kept_ms ? end_ms : kept_ms;
        if (end_ms <= begin_ms)
            continue;
        int64_t within = overlap(begin_ms, end_ms, from_ms, until_ms), of = end_ms - begin_ms;
        int64_t planned_ms = e->planned_s[i] * 1000 * within / of;
        shares->state_ms[STATE_CRITICAL] += e->critical_s[i] * 1000 * within / of + planned_ms;
        shares->planned_ms += planned_ms;
        shares->state_ms[STATE_UNKNOWN] += e->unknown_s[i] * 1000 * within / of;
        shares->state_ms[STATE_OK] += e->well_s[i] * 1000 * within / of;
    }
}

void past_share(const struct past *past, const struct known *known, int64_t from_ms,
                int64_t until_ms, struct shares *shares)
{
    *shares = (struct shares){0};
    int64_t end_ms = until_ms;
    for (uint32_t i = past_count(past); i-- > 0 && end_ms > from_ms;) {
        struct change c = past_change(past, i);
        int64_t begin_ms = c.wall_ms > from_ms ? c.wall_ms : from_ms;
        int64_t lasted_ms = begin_ms < end_ms ? known_within(known, begin_ms, end_ms) : 0;
        shares_add(shares, &c, lasted_ms);
        end_ms = c.wall_ms < end_ms ? c.wall_ms : end_ms;
    }
    const struct many *many = many_of(past);
    if (many != NULL && many->earlier != NULL && end_ms > from_ms)
        share_earlier(many, from_ms, until_ms, shares);
}

void shares_add(struct shares *shares, const struct change *c, int64_t lasted_ms)
{
    int64_t down_ms = c->state == STATE_CRITICAL ? lasted_ms : lasted_ms * c->failing_percent / 100;
    shares->state_ms[c->state] += lasted_ms - down_ms;
    shares->state_ms[STATE_CRITICAL] += down_ms;
    shares->planned_ms += c->is_planned ? down_ms : 0;
}

double shares_uptime(const struct shares *shares)
{
    int64_t up_ms = shares->state_ms[STATE_OK] + shares->state_ms[STATE_WARNING];
    int64_t reported_ms = up_ms + shares->state_ms[STATE_CRITICAL];
    return reported_ms == 0 ? -1 : (double)up_ms / (double)reported_ms;
}
