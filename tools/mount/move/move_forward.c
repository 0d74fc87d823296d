/* The rename of a directory after its commit: each file is deleted once it has a copy. */
#include <time.h>

#include "base/system/clock.h"
#include "tools/mount/move/move_internal.h"

/* A head may hear late of a deletion on another chain, and other writers may free room again. */
enum { ROOM_WAIT_US = 2000000, ROOM_POLL_NS = 100000000 };

struct guard {
    struct guard *next;
    struct buf *key;
    struct object marker;
};

struct forward {
    struct move *move;
    bool is_short_of_room; /* a quota has refused a copy: files go one at a time */
    atomic_size_t moved;   /* in this pass */
    atomic_size_t refused;
    atomic_bool has_left_files;
    struct guard *guards;      /* copied, and deleted last; last key first; move->mutex */
    bool needs_room_of_guards; /* nothing else moves within a quota of objects */
};

/* STORE_CONFLICT: as in move_copy_object(). EEXIST: the file is not to be moved. */
static int ensure_copy(struct move *move, struct slice key, const struct object *source,
                       const struct path *to)
{
    struct object target = {0};
    struct move_copy copy = {0};
    int error = store_stat(move->store, path_slice(to), &target);
    bool is_known = move_find_copy(move, to, &copy);
    bool is_untouched = is_known && version_equal(copy.made, target.version);
    bool is_current = is_known && version_equal(copy.source, source->version);
    bool is_made =
        (is_untouched && is_current) || move_is_copy(key, source, path_slice(to), &target);
    object_release(&target);
    if (error != 0 || is_made)
        return error;
    /* It was written after the rename had failed or its host had died, by somebody who saw the old
     * name and expects to find the file there. */
    if (!move->is_own && source->mtime_ms > move->written.mtime_ms)
        return EEXIST;
    struct move_job job = {.from = key,
                           .to = path_slice(to),
                           .version = source->version,
                           .replaced = is_untouched ? copy.made : (struct catena_version){0},
                           .may_be_repeat = !move->is_own || is_current};
    return move_copy_object(move, &job, &copy.made);
}

/* After a conflict. 0: the file was changed since it was listed, and *source is worth a try. */
static int look_again(const struct move *move, struct slice key, struct object *source)
{
    struct object object = {0};
    int error = store_stat(move->store, key, &object);
    if (error == 0 && !object.exists)
        error = ENOENT;
    if (error == 0)
        error = version_equal(object.version, source->version) ? EEXIST : move_check_source(move);
    object_assign(source, &object);
    object_release(&object);
    return error;
}

/* Files that stay need an equally private directory. For the second look, see D262. */
static int delete_marker(struct store *store, struct slice key, const struct object *marker)
{
    int error = store_renew_marker(store, key, marker, marker->version);
    if (error == 0)
        error = move_delete_version(store, key, marker->version);
    if (error == 0)
        error = store_renew_marker(store, key, marker, (struct catena_version){0});
    return error == ENOTEMPTY ? 0 : error;
}

static int keep_guard(struct forward *forward, struct slice key, const struct object *marker)
{
    struct guard *guard = mem_calloc(1, sizeof *guard);
    guard->key = buf_copy(key);
    object_assign(&guard->marker, marker);
    (void)pthread_mutex_lock(&forward->move->mutex);
    struct guard **place = &forward->guards;
    while (*place != NULL && slice_compare(buf_slice((*place)->key), key) > 0)
        place = &(*place)->next;
    guard->next = *place;
    *place = guard;
    (void)pthread_mutex_unlock(&forward->move->mutex);
    return EINPROGRESS;
}

static int copy_and_delete(struct forward *forward, struct slice key, struct object *source,
                           const struct path *to)
{
    struct move *move = forward->move;
    for (unsigned i = 0; i < STORE_TRIES; i++) {
        int error = ensure_copy(move, key, source, to);
        if (error == 0 && !forward->needs_room_of_guards &&
            store_is_guard(move->store, key, source))
            return keep_guard(forward, key, source);
        if (error == 0)
            return move_delete_version(move->store, key, source->version);
        if (error == STORE_CONFLICT)
            error = look_again(move, key, source);
        if (error != 0)
            return error;
    }
    return EEXIST;
}

static int forward_file(void *context, struct slice key, const struct object *listed)
{
    struct forward *forward = context;
    struct path to;
    struct object source = {0};
    object_assign(&source, listed);
    int error = journal_target(&forward->move->journal, key, &to)
                    ? copy_and_delete(forward, key, &source, &to)
                    : EEXIST;
    object_release(&source);
    if (error == 0) {
        forward->moved++;
    } else if (error == EEXIST) {
        move_log(LOG_LEVEL_WARNING, "changed_file_not_renamed", key, path_slice(&to));
        forward->has_left_files = true;
    } else if (error == EDQUOT && forward->is_short_of_room) {
        forward->refused++;
    } else if (error != ENOENT && error != EINPROGRESS) {
        return error;
    }
    return 0;
}

static int check_source(void *context)
{
    return move_check_source(((struct forward *)context)->move);
}

/* Files that are copied side by side need room together, and a copy whose source is still there
 * takes room from those before it. So a refusal counts only after a pass that has moved nothing. */
static int forward_files(struct forward *forward)
{
    struct move *move = forward->move;
    struct move_walk walk = {.prefix = path_slice(&move->journal.from),
                             .is_parallel = true,
                             .check = check_source,
                             .visit = forward_file,
                             .context = forward};
    int error = 0;
    if (move->copies.count == 1) /* as after move_copy_largest(): that holds the room */
        error = forward_file(forward, path_slice(&move->largest_key), &move->largest);
    if (error == 0)
        error = move_walk(move->store, &walk);
    if (error != EDQUOT)
        return error;
    forward->is_short_of_room = true;
    walk.is_parallel = false;
    for (uint64_t progress_us = clock_boot_us();;) {
        forward->moved = 0;
        forward->refused = 0;
        error = move_walk(move->store, &walk);
        if (error != 0 || forward->refused == 0)
            return error;
        if (forward->moved > 0)
            progress_us = clock_boot_us();
        else if (forward->guards != NULL && !forward->needs_room_of_guards)
            forward->needs_room_of_guards = true;
        else if (move->is_own && clock_boot_us() < progress_us + ROOM_WAIT_US)
            (void)nanosleep(&(struct timespec){.tv_nsec = ROOM_POLL_NS}, NULL);
        else
            return EDQUOT;
    }
}

int move_forward(struct move *move)
{
    struct forward forward = {.move = move};
    struct slice key = path_slice(&move->journal.from);
    struct object marker = {0};
    int error = forward_files(&forward);
    if (error == EALREADY)
        error = 0;
    for (struct guard *guard; (guard = forward.guards) != NULL; mem_free(guard)) {
        if (error == 0)
            error = delete_marker(move->store, buf_slice(guard->key), &guard->marker);
        forward.guards = guard->next;
        buf_unref(guard->key);
        object_release(&guard->marker);
    }
    if (error == 0)
        error = store_stat(move->store, key, &marker);
    if (error == 0 && version_equal(marker.version, move->journal.source))
        error = forward.has_left_files || store_is_guard(move->store, key, &marker)
                    ? delete_marker(move->store, key, &marker)
                    : move_delete_version(move->store, key, marker.version);
    object_release(&marker);
    return error;
}
