#include "chainnode/io/scrub.h"

#include <string.h>

#include "base/contract.h"
#include "base/given_up.h"

#define FIRST_PASS_MS 3600000ull
#define SCRUB_GRACE_MIN_MS 86400000ull
#define FORECAST_WINDOW_US 3600000000ull
enum {
    LOOK_AGAIN_MS = 60000,
    SHARE_MIN = 4,   /* a quarter of the budget is the scrub's whatever clients do */
    BURST_PARTS = 4, /* credit for a quarter of a second is kept */
    SAMPLE_US = 1000000,
    CATCH_UP_TIMES = 4, /* a pass that is behind runs at most this much faster than planned */
};

void scrub_init(struct scrub *scrub, const struct scrub_options *options, uint64_t wall_ms)
{
    *scrub = (struct scrub){.options = *options, .begun_ms = wall_ms};
}

/* ---- passes ---- */

static void begin(struct scrub *scrub, uint64_t rate, uint64_t wall_ms)
{
    scrub->is_running = true;
    scrub->pass++;
    scrub->begun_ms = wall_ms;
    scrub->rate = rate;
    scrub->next = 0;
    scrub->chains = 0;
    scrub->done = 0;
    scrub->bytes = 0;
    scrub->bytes_whole = 0;
    scrub->bytes_swept = 0;
    scrub->stored_bytes = 0;
    scrub->has_fixed_rate = false;
    scrub->sweep = (struct value_sweep_state){0};
    scrub->window_us = 0;
    scrub->lasting_rate = 0;
}

/* A new node has its first pass after an hour. */
static uint64_t due_ms(const struct scrub *scrub)
{
    bool is_first = scrub->last_ended_ms == 0 && scrub->options.every_ms > FIRST_PASS_MS;
    return scrub->begun_ms + (is_first ? FIRST_PASS_MS : scrub->options.every_ms);
}

struct scrub_next scrub_next(struct scrub *scrub, uint64_t wall_ms)
{
    if (scrub->asked_count > 0) /* on a full disk too: a repair waits for it */
        return (struct scrub_next){.is_due = true, .is_asked = true, .chain = scrub->asked[0]};
    if (scrub->is_full)
        return (struct scrub_next){.wait_ms = LOOK_AGAIN_MS};
    if (scrub->begun_ms > wall_ms)
        scrub->begun_ms = wall_ms; /* the clock was set back */
    if (!scrub->is_running && scrub->options.rate > 0 && wall_ms >= due_ms(scrub))
        begin(scrub, scrub->options.rate, wall_ms);
    uint64_t end_ms = scrub->begun_ms + scrub->options.every_ms;
    scrub->left_ms = end_ms > wall_ms ? end_ms - wall_ms : 0;
    if (scrub->is_running)
        return (struct scrub_next){.is_due = true, .chain = scrub->next, .pass = scrub->pass};
    uint64_t left_ms = scrub->options.rate == 0 ? LOOK_AGAIN_MS : due_ms(scrub) - wall_ms;
    return (struct scrub_next){.wait_ms = left_ms < LOOK_AGAIN_MS ? left_ms : LOOK_AGAIN_MS};
}

void scrub_count(struct scrub *scrub, uint32_t chains)
{
    scrub->chains = chains;
}

/* An order may have begun another pass since. */
static bool is_under_way(const struct scrub *scrub, const struct scrub_next *from)
{
    return scrub->is_running && !from->is_asked && from->pass == scrub->pass;
}

void scrub_swept(struct scrub *scrub, const struct scrub_next *from,
                 const struct value_sweep_state *state)
{
    if (!is_under_way(scrub, from))
        return;
    scrub->sweep = *state;
    scrub->bytes_swept += scrub->bytes - scrub->bytes_whole;
    scrub->bytes_whole = scrub->bytes;
}

static void forget(struct scrub *scrub, uint32_t index)
{
    scrub->damage_count--;
    memmove(&scrub->damages[index], &scrub->damages[index + 1],
            (scrub->damage_count - index) * sizeof scrub->damages[0]);
}

/* A corrupt copy that cannot be set aside stays in its chain's place until an operator discards it,
 * and the node takes no role in that chain. No resync comes for it. */
static bool awaits_discard(const struct scrub *scrub, const struct scrub_damage *damage)
{
    return scrub->has_corrupt_copy && damage->is_gone && damage->repaired_ms == 0;
}

/* Damage that was repaired before a whole pass is history; that of a chain which the pass did not
 * meet, or which has gone to other nodes, went with it. */
bool scrub_end(struct scrub *scrub, const struct scrub_next *from, uint64_t wall_ms)
{
    if (!is_under_way(scrub, from))
        return false;
    scrub->is_running = false;
    scrub->last_begun_ms = scrub->begun_ms;
    scrub->last_ended_ms = wall_ms;
    scrub->last_bytes = scrub->bytes;
    for (uint32_t i = scrub->damage_count; i-- > 0;) {
        const struct scrub_damage *damage = &scrub->damages[i];
        uint64_t last_ms = damage->is_gone ? damage->found_ms : damage->seen_ms;
        if (damage->repaired_ms != 0)
            last_ms = damage->repaired_ms;
        if (last_ms < scrub->begun_ms && !awaits_discard(scrub, damage))
            forget(scrub, i);
    }
    return true;
}

void scrub_order(struct scrub *scrub, uint64_t order, uint64_t rate, bool is_stop, uint64_t wall_ms)
{
    if (order == 0 || order == scrub->order)
        return;
    scrub->order = order;
    scrub->is_running = false;
    if (!is_stop)
        begin(scrub, rate == 0 ? scrub->options.asked_rate : rate, wall_ms);
    scrub->has_fixed_rate = rate != 0;
}

/* ---- pace ---- */

/* Keys are spread evenly over chains, so those that were read tell about the rest; at the beginning
 * the size of the store or the last pass does. */
static uint64_t expected_bytes(const struct scrub *scrub)
{
    uint64_t bytes = scrub->stored_bytes != 0 ? scrub->stored_bytes : scrub->last_bytes;
    if (scrub->done > 0 && (bytes < scrub->bytes || 2 * scrub->done >= scrub->chains))
        bytes = scrub->bytes_swept +
                (scrub->bytes_whole - scrub->bytes_swept) / scrub->done * scrub->chains;
    return bytes > 0 && bytes < scrub->bytes ? scrub->bytes : bytes;
}

static uint64_t bytes_left(const struct scrub *scrub)
{
    uint64_t expected = expected_bytes(scrub);
    return expected > scrub->bytes ? expected - scrub->bytes : 0;
}

/* The rate that ends the pass after two thirds of its period. The last third is a reserve for
 * garbage in the value log, which the estimate leaves out, and for interruptions. */
static uint64_t needed_rate(const struct scrub *scrub)
{
    if (!scrub->options.is_paced || scrub->has_fixed_rate)
        return 0;
    uint64_t reserve_ms = scrub->options.every_ms / 3;
    uint64_t planned = expected_bytes(scrub) * 1000 / (scrub->options.every_ms - reserve_ms);
    uint64_t left_ms = scrub->left_ms > reserve_ms ? scrub->left_ms - reserve_ms : 1;
    uint64_t needed = bytes_left(scrub) * 1000 / left_ms;
    if (needed > CATCH_UP_TIMES * planned)
        return CATCH_UP_TIMES * planned;
    return needed > planned ? needed : planned;
}

/* Each hour changes the average by a quarter, so that one busy hour raises no alarm. */
static void measure_lasting_rate(struct scrub *scrub, uint64_t now_us)
{
    if (scrub->window_us != 0) {
        uint64_t passed_us = now_us - scrub->window_us;
        if (passed_us < FORECAST_WINDOW_US)
            return;
        uint64_t rate = (scrub->bytes - scrub->window_bytes) / (passed_us / 1000000) + 1;
        scrub->lasting_rate =
            scrub->lasting_rate == 0 ? rate : (3 * scrub->lasting_rate + rate) / 4;
    }
    scrub->window_us = now_us;
    scrub->window_bytes = scrub->bytes;
}

void scrub_read(struct scrub *scrub, uint64_t bytes, bool is_asked)
{
    scrub->credit -= (int64_t)bytes;
    scrub->sample_bytes += bytes;
    if (!is_asked)
        scrub->bytes += bytes;
}

static void sample(struct scrub *scrub, uint64_t now_us, uint64_t foreground)
{
    uint64_t passed_us = now_us - scrub->sample_us;
    if (passed_us < SAMPLE_US)
        return;
    bool is_recent = passed_us < 60ull * SAMPLE_US;
    scrub->users_rate =
        is_recent ? (foreground - scrub->sample_foreground) * 1000000 / passed_us : 0;
    scrub->own_rate = is_recent ? scrub->sample_bytes * 1000000 / passed_us : 0;
    scrub->sample_us = now_us;
    scrub->sample_foreground = foreground;
    scrub->sample_bytes = 0;
}

uint64_t scrub_pace(struct scrub *scrub, uint64_t now_us, uint64_t foreground, bool is_asked)
{
    sample(scrub, now_us, foreground);
    measure_lasting_rate(scrub, now_us);
    uint64_t budget = is_asked ? scrub->options.asked_rate : scrub->rate;
    uint64_t least = budget / SHARE_MIN + 1;
    if (!is_asked && needed_rate(scrub) > least)
        least = needed_rate(scrub);
    uint64_t rate = budget > scrub->users_rate + least ? budget - scrub->users_rate : least;
    uint64_t passed_us = now_us - scrub->pace_us;
    int64_t burst = (int64_t)(rate / BURST_PARTS + 1);
    scrub->pace_us = now_us;
    if (passed_us >= 1000000 && scrub->credit >= 0)
        scrub->credit = burst;
    else
        scrub->credit += (int64_t)(rate / 1000 * passed_us / 1000 + 1);
    if (scrub->credit > burst)
        scrub->credit = burst;
    return scrub->credit >= 0 ? 0 : (uint64_t)-scrub->credit * 1000 / (rate / 1000 + 1);
}

/* ---- findings ---- */

static struct scrub_damage *open_damage(struct scrub *scrub, uint32_t chain)
{
    for (uint32_t i = 0; i < scrub->damage_count; i++)
        if (scrub->damages[i].chain == chain && scrub->damages[i].repaired_ms == 0)
            return &scrub->damages[i];
    return NULL;
}

bool scrub_is_damaged(struct scrub *scrub, uint32_t chain)
{
    return open_damage(scrub, chain) != NULL;
}

/* The oldest goes, one that is repaired before one that is not. */
static void make_room(struct scrub *scrub)
{
    if (scrub->damage_count < SCRUB_DAMAGES)
        return;
    for (uint32_t i = 0; i < scrub->damage_count; i++) {
        if (scrub->damages[i].repaired_ms != 0) {
            forget(scrub, i);
            return;
        }
    }
    forget(scrub, 0);
}

void scrub_passed(struct scrub *scrub, const struct scrub_next *from, uint32_t chain,
                  uint64_t wall_ms)
{
    if (is_under_way(scrub, from)) {
        scrub->next = chain + 1;
        scrub->done++;
        scrub->bytes_whole = scrub->bytes;
    }
    for (uint32_t i = 0; i < scrub->asked_count; i++) {
        if (scrub->asked[i] != chain)
            continue;
        scrub->asked_count--;
        memmove(&scrub->asked[i], &scrub->asked[i + 1],
                (scrub->asked_count - i) * sizeof scrub->asked[0]);
        break;
    }
    struct scrub_damage *known = open_damage(scrub, chain);
    if (known != NULL)
        known->seen_ms = wall_ms;
}

void scrub_judged(struct scrub *scrub, uint32_t chain, const char *damage, bool is_table,
                  uint64_t wall_ms)
{
    struct scrub_damage *known = open_damage(scrub, chain);
    if (damage == NULL) {
        if (known != NULL)
            known->repaired_ms = wall_ms;
        return;
    }
    if (known != NULL) {
        known->is_table = known->is_table || is_table;
        return;
    }
    make_room(scrub);
    known = &scrub->damages[scrub->damage_count++];
    *known = (struct scrub_damage){
        .chain = chain, .found_ms = wall_ms, .seen_ms = wall_ms, .is_table = is_table};
    text_format(known->text, sizeof known->text, "%s", damage);
}

void scrub_copy_judged(struct scrub *scrub, uint32_t number, uint32_t chain, const char *damage,
                       uint64_t wall_ms)
{
    scrub_judged(scrub, number, damage[0] == '\0' ? NULL : damage, false, wall_ms);
    struct scrub_damage *known = open_damage(scrub, number);
    if (known == NULL)
        return;
    known->copy_of = chain;
    known->repair = WIRE_REPAIR_SET_ASIDE;
    text_format(known->text, sizeof known->text, "%s", damage);
}

void scrub_damage_known(struct scrub *scrub, uint32_t chain, const char *damage, uint64_t wall_ms)
{
    scrub_judged(scrub, chain, damage, false, wall_ms);
    struct scrub_damage *known = open_damage(scrub, chain);
    known->is_known = true;
    known->seen_ms = wall_ms;
}

void scrub_damage_given_up(struct scrub *scrub, uint32_t chain)
{
    struct scrub_damage *damage = open_damage(scrub, chain);
    char text[sizeof damage->text];
    if (damage == NULL || given_up_is_marked(damage->text))
        return;
    memcpy(text, damage->text, sizeof text);
    text_format(damage->text, sizeof damage->text, GIVEN_UP_PREFIX "%s", text);
}

void scrub_ask(struct scrub *scrub, uint32_t chain)
{
    for (uint32_t i = 0; i < scrub->asked_count; i++)
        if (scrub->asked[i] == chain)
            return;
    if (scrub->asked_count < SCRUB_ASKED) /* else the next pass finds it */
        scrub->asked[scrub->asked_count++] = chain;
}

void scrub_replica(struct scrub *scrub, uint32_t chain, const struct scrub_replica *replica,
                   uint64_t wall_ms)
{
    struct scrub_damage *damage = open_damage(scrub, chain);
    if (damage == NULL)
        return;
    if (damage->repair == WIRE_REPAIR_SET_ASIDE) {
        if (replica->is_whole)
            forget(scrub, (uint32_t)(damage - scrub->damages));
        return;
    }
    if (replica->is_serving && damage->is_out)
        scrub_ask(scrub, chain);
    damage->is_out = !replica->is_serving;
    damage->is_gone = !replica->is_serving && !replica->is_joining;
    damage->is_known = damage->is_known && replica->is_serving;
    damage->repair = replica->is_serving ? replica->repair : WIRE_REPAIR_RESYNC;
    if (damage->is_known && !damage->is_table && replica->is_whole)
        damage->repaired_ms = wall_ms;
}

/* ---- telling ---- */

/* By how much the pass will overrun its period; 0 if it will not, or if it is too early to say. */
static uint64_t late_ms(const struct scrub *scrub)
{
    if (scrub->lasting_rate == 0 || scrub->options.rate == 0 || scrub->is_full)
        return 0;
    uint64_t needed_ms = bytes_left(scrub) * 1000 / scrub->lasting_rate;
    return needed_ms > scrub->left_ms ? needed_ms - scrub->left_ms : 0;
}

/* A pass may end one more period late, and at least a day, before it counts as overdue. */
static uint64_t deadline_ms(const struct scrub *scrub)
{
    uint64_t every_ms = scrub->options.every_ms;
    uint64_t since_ms = scrub->last_ended_ms != 0 ? scrub->last_ended_ms : scrub->begun_ms;
    if (scrub->options.rate == 0)
        return 0;
    return since_ms + every_ms + (every_ms > SCRUB_GRACE_MIN_MS ? every_ms : SCRUB_GRACE_MIN_MS);
}

void scrub_tell(const struct scrub *scrub, struct wire_scrub *ret_told,
                struct wire_damage damages[BOUND_DAMAGES])
{
    *ret_told = (struct wire_scrub){
        .state = !scrub->is_running ? WIRE_SCRUB_IDLE
                                    : (scrub->is_full ? WIRE_SCRUB_WAITING : WIRE_SCRUB_RUNNING),
        .order = scrub->order,
        .last_begun_ms = scrub->last_begun_ms,
        .last_ended_ms = scrub->last_ended_ms,
        .last_bytes = scrub->last_bytes,
        .damages = damages,
        .deadline_ms = deadline_ms(scrub),
    };
    if (scrub->is_running) {
        ret_told->pass_ms = scrub->begun_ms;
        ret_told->chains = scrub->chains;
        ret_told->chains_done = scrub->done;
        ret_told->bytes = expected_bytes(scrub);
        ret_told->bytes_done = scrub->bytes;
        ret_told->bytes_per_second = scrub->own_rate;
        ret_told->late_ms = late_ms(scrub);
    }
    /* What is not repaired first, the newest first. */
    for (unsigned round = 0; round < 2; round++) {
        for (uint32_t i = scrub->damage_count; i-- > 0;) {
            const struct scrub_damage *damage = &scrub->damages[i];
            bool is_open = damage->repaired_ms == 0;
            if (is_open != (round == 0))
                continue;
            bool is_set_aside = damage->repair == WIRE_REPAIR_SET_ASIDE;
            ret_told->damaged += is_open;
            if (ret_told->damages_count < BOUND_DAMAGES)
                damages[ret_told->damages_count++] = (struct wire_damage){
                    .chain = is_set_aside ? damage->copy_of : damage->chain,
                    .found_ms = damage->found_ms,
                    .repaired_ms = damage->repaired_ms,
                    .repair =
                        awaits_discard(scrub, damage) ? WIRE_REPAIR_SET_ASIDE : damage->repair,
                    .text = slice_of_text(damage->text)};
        }
    }
}
