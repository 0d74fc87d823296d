/* Reading the journal back from the device while the store is open, exactly as a start would. */
#include "base/store/journal_layer/kv_journal_internal.h"

static enum err count_record(void *context, const struct journal_record *record)
{
    uint64_t *bytes = context;
    *bytes += record->body.length;
    return ERR_OK;
}

static enum err read_back(struct kv_journal *journal, uint64_t sequence, uint64_t *bytes)
{
    char directory[PATH_MAX];
    struct journal_end end = {0};
    enum err err = journal_settle(journal_directory(journal, directory), journal->options.system);
    if (err == ERR_OK)
        err = journal_read(directory, count_record, bytes, &end, NULL, 0);
    return err == ERR_OK && (end.sequence < sequence || end.has_bad_blocks) ? ERR_CORRUPT : err;
}

/* Appends and checkpoints can make an intact journal look damaged to a reader, but not the reverse.
 * So writes wait only for a second reading. */
enum err kv_journal_verify(struct kv_journal *journal, uint64_t *bytes)
{
    if (!is_active(journal))
        return ERR_OK;
    (void)pthread_mutex_lock(&journal->writing);
    uint64_t sequence = journal_sequence(journal->log);
    (void)pthread_mutex_unlock(&journal->writing);
    if (read_back(journal, sequence, bytes) == ERR_OK)
        return ERR_OK;
    (void)pthread_mutex_lock(&journal->writing);
    enum err err = read_back(journal, journal_sequence(journal->log), bytes);
    (void)pthread_mutex_unlock(&journal->writing);
    return err;
}

void kv_journal_drop_spare(struct kv_journal *journal)
{
    (void)pthread_mutex_lock(&journal->writing);
    journal_drop_spare(journal->log);
    (void)pthread_mutex_unlock(&journal->writing);
}

bool kv_journal_extent(struct kv_journal *journal, struct journal_extent *ret_extent)
{
    if (!is_active(journal))
        return false;
    (void)pthread_mutex_lock(&journal->writing);
    *ret_extent = journal_extent(journal->log);
    (void)pthread_mutex_unlock(&journal->writing);
    return true;
}
