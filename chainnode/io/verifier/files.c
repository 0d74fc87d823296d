/* The scrub of the files that the next start needs (R133): the store's, and the small ones. */
#include "base/daemon/log.h"
#include "base/daemon/small_file.h"
#include "base/store/check/kv_check.h"
#include "base/system/clock.h"
#include "chainnode/io/verifier/state.h"

static void add_small_files(struct kv_check_files *files, uint32_t count, const char *text)
{
    if (files->count == 0 && count > 0)
        text_format(files->text, sizeof files->text, "%s", text);
    files->count += count;
}

static const char *describe(const struct kv_check_files *files, char text[BOUND_DAMAGE_BYTES + 1])
{
    if (files->count < 2)
        return files->count == 0 ? NULL
                                 : text_format(text, BOUND_DAMAGE_BYTES + 1, "%s", files->text);
    return text_format(text, BOUND_DAMAGE_BYTES + 1, "%s (and %u more files)", files->text,
                       files->count - 1);
}

static void judge(struct verifier *verifier, bool is_first)
{
    struct kv_check_result result = kv_check_result(verifier->check);
    struct small_files_result small = small_files_verify();
    add_small_files(&result.rewritten, small.rewritten,
                    "a small file of the data directory was corrupt or missing");
    add_small_files(&result.damaged, small.damaged,
                    "a small file of the data directory is corrupt and cannot be rewritten");
    char texts[3][BOUND_DAMAGE_BYTES + 1];
    char quoted[2 * BOUND_DAMAGE_BYTES];
    const char *rewritten = describe(&result.rewritten, texts[0]);
    const struct scrub_files files = {.damaged = describe(&result.damaged, texts[1]),
                                      .unverified = describe(&result.unverified, texts[2]),
                                      .unreadable_families = result.unreadable_families};
    if (rewritten != NULL)
        log_warning("scrub_file_rewritten", "text=%s",
                    log_quote(slice_of_text(rewritten), quoted, sizeof quoted));
    if (is_first && files.damaged != NULL)
        log_error("scrub_file_damaged", "text=%s",
                  log_quote(slice_of_text(files.damaged), quoted, sizeof quoted));
    if (is_first && files.unverified != NULL)
        log_warning("scrub_file_not_verified", "text=%s",
                    log_quote(slice_of_text(files.unverified), quoted, sizeof quoted));
    uint64_t wall_ms = clock_wall_ms();
    lock(verifier);
    if (rewritten != NULL)
        scrub_file_rewritten(&verifier->scrub, rewritten, wall_ms);
    scrub_files_judged(&verifier->scrub, &files, wall_ms);
    bool has_changed = is_first || !scrub_has_bad_files(&verifier->scrub);
    unlock(verifier);
    if (has_changed)
        atomic_store(&verifier->is_unsaved, true);
    verifier->check_us = clock_monotonic_us() + retry_us(verifier);
}

void verifier_files_step(struct verifier *verifier, const struct scrub_next *next)
{
    if (!verifier->is_check_of_pass || verifier->check_pass != next->pass) {
        kv_check_free(verifier->check);
        verifier->check = kv_check_new(verifier->options.store);
        verifier->is_check_of_pass = true;
        verifier->check_pass = next->pass;
    }
    uint64_t bytes = kv_check_step(verifier->check, step_bytes(verifier));
    bool is_done = kv_check_is_done(verifier->check);
    verifier->read_bytes += bytes;
    if (is_done)
        judge(verifier, true);
    verifier->is_check_of_pass = !is_done;
    lock(verifier);
    scrub_read(&verifier->scrub, bytes, false);
    if (is_done)
        scrub_files_passed(&verifier->scrub, next);
    unlock(verifier);
}

/* After a start there is no earlier check to say which files were bad, so all are read. */
uint64_t verifier_recheck_step(struct verifier *verifier)
{
    const struct scrub *scrub = &verifier->scrub;
    lock(verifier);
    bool is_wanted = scrub_has_bad_files(scrub) && (!scrub->is_running || scrub->has_checked_files);
    unlock(verifier);
    if (!is_wanted || verifier->options.store == NULL)
        return UINT64_MAX;
    uint64_t now_us = clock_monotonic_us();
    if (now_us < verifier->check_us)
        return verifier->check_us - now_us;
    verifier->is_check_of_pass = false;
    if (verifier->check == NULL)
        verifier->check = kv_check_new(verifier->options.store);
    else if (kv_check_is_done(verifier->check))
        kv_check_again(verifier->check);
    uint64_t bytes = kv_check_step(verifier->check, LARGE_STEP_BYTES);
    verifier->read_bytes += bytes;
    verifier->check_us = now_us + bytes * 1000000 / verifier->options.scrub.asked_rate;
    if (kv_check_is_done(verifier->check))
        judge(verifier, false);
    return 0;
}
