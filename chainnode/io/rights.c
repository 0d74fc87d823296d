#include "chainnode/io/rights.h"

#include "base/text.h"

/* Who has stolen a writer's certificate must not be able to (R54). */
static bool lifts_protection(const struct wire_put *put)
{
    unsigned hold = put->protection & (WIRE_PROTECT_SET_HOLD | WIRE_PROTECT_HOLD);
    return put->bypass || hold == WIRE_PROTECT_SET_HOLD;
}

/* An import sets a time and escapes the default retention (R73). Wraps that are added to a locked
 * version cannot be removed (R74). */
static bool is_for_owners(const struct wire_put *put)
{
    return lifts_protection(put) || put->source_id.length > 0 || put->step == WIRE_PUT_REWRAP;
}

/* Whoever holds one of these keeps all gateways from notifying (tools/gateway/notify/courier.c).
 * Not all of ".catena/": the mount locks files by their keys, also those of a home directory. */
static bool is_reserved(const struct wire_lock *lock)
{
    return slice_starts_with(lock->key, slice_of_text(WIRE_RESERVED_LOCKS));
}

enum grant_right rights_needed(const struct wire_message *message)
{
    switch ((unsigned)message->type) {
    case WIRE_GET:
    case WIRE_LIST:
    case WIRE_CHANGES:
        return GRANT_READ;
    case WIRE_PUT:
        return is_for_owners(&message->u.put) ? GRANT_OWNER : GRANT_WRITE;
    case WIRE_DELETE:
        return message->u.delete.bypass || message->u.delete.source_id.length > 0 ? GRANT_OWNER
                                                                                  : GRANT_WRITE;
    case WIRE_LOCK:
        return is_reserved(&message->u.lock) ? GRANT_OWNER : GRANT_WRITE;
    case WIRE_CHUNK_GET:
    case WIRE_FRAGMENT_GET:
        return GRANT_NOTHING;
    default: /* a later request is not open to readers by an oversight */
        return GRANT_WRITE;
    }
}

uint64_t rights_bucket(const struct wire_message *message)
{
    switch ((unsigned)message->type) {
    case WIRE_PUT:
        return message->u.put.bucket;
    case WIRE_DELETE:
        return message->u.delete.bucket;
    case WIRE_STAGE:
        return message->u.stage.bucket;
    case WIRE_ABORT:
        return message->u.abort.bucket;
    case WIRE_GET:
        return message->u.get.bucket;
    case WIRE_LIST:
        return message->u.list.bucket;
    case WIRE_PARTS_LIST:
        return message->u.parts_list.bucket;
    case WIRE_LOCK:
        return message->u.lock.bucket;
    case WIRE_CHANGES:
        return message->u.changes.bucket;
    default:
        return 0;
    }
}

static bool is_granted(const struct rights_holder *holder, struct slice bucket,
                       enum grant_right needed, char *why, size_t why_size)
{
    if (holder->grants == NULL || needed == GRANT_NOTHING || bucket.length == 0 ||
        grants_right(buf_slice(holder->grants), bucket) >= needed)
        return true;
    char who[CERTIFICATE_HOLDER_SIZE];
    const struct certificate_name name = {.role = holder->role, .number = holder->number};
    int length = (int)bucket.length;
    text_format(
        why, why_size,
        "the certificate of %s does not grant this: it needs %.*s:%s (catena cert issue --grant)",
        certificate_holder_format(&name, who), length, (const char *)bucket.data,
        grant_right_name(needed));
    return false;
}

bool rights_allow(const struct rights_holder *holder, const struct wire_message *message,
                  struct slice bucket, char *why, size_t why_size)
{
    if (!holder->is_proven)
        return true;
    if (holder->role != CERTIFICATE_CLIENT && holder->role != CERTIFICATE_GATEWAY &&
        holder->role != CERTIFICATE_OPERATOR) {
        text_format(why, why_size,
                    "the certificate is for a %s, and objects are for clients, gateways and "
                    "operators",
                    certificate_role_name(holder->role));
        return false;
    }
    if ((message->type == WIRE_RESCUE || message->type == WIRE_DAMAGE_LIST) &&
        holder->role != CERTIFICATE_OPERATOR) {
        text_format(why, why_size,
                    "corrupt objects and stale or set-aside copies are shown to operators only: "
                    "use an operator's certificate");
        return false;
    }
    return is_granted(holder, bucket, rights_needed(message), why, why_size);
}

/* A check keeps others from writing, so it takes the right to write. So does the home key, in whose
 * chain the request can spend a sequence number (R80). */
bool rights_allow_parts(const struct rights_holder *holder, const struct wire_txn *txn,
                        struct slice (*name_of)(const void *context, uint64_t bucket),
                        const void *context, uint32_t *ret_part, char *why, size_t why_size)
{
    if (!holder->is_proven || holder->grants == NULL || txn->step == WIRE_TXN_UNRESERVE)
        return true;
    bool is_reader = txn->step == WIRE_TXN_RESERVE;
    for (uint32_t i = 0; i < txn->parts_count; i++) {
        const struct wire_txn_part *part = &txn->parts[i];
        enum grant_right to_write = part->bypass ? GRANT_OWNER : GRANT_WRITE;
        if (!is_granted(holder, name_of(context, part->bucket), is_reader ? GRANT_READ : to_write,
                        why, why_size)) {
            *ret_part = i + 1;
            return false;
        }
    }
    return is_reader ||
           is_granted(holder, name_of(context, txn->home.bucket), GRANT_WRITE, why, why_size);
}

/* The top bit keeps secrets apart from certificates. The result is stored, so it must not change
 * between releases; it is never 0. */
static uint64_t session_owner(const struct rights_holder *holder, uint64_t secret)
{
    if (secret != 0)
        return secret | (uint64_t)1 << 63;
    return holder->is_proven ? ((uint64_t)holder->role + 1) << 32 | holder->number : 1;
}

void rights_set_session_owner(const struct rights_holder *holder, struct wire_message *message)
{
    if (message->type == WIRE_PUT)
        message->u.put.session_owner = session_owner(holder, message->u.put.session_owner);
    else if (message->type == WIRE_DELETE)
        message->u.delete.session_owner = session_owner(holder, message->u.delete.session_owner);
    else if (message->type == WIRE_LOCK)
        message->u.lock.session_owner = session_owner(holder, message->u.lock.session_owner);
    else if (message->type == WIRE_TXN)
        message->u.txn.session_owner = session_owner(holder, message->u.txn.session_owner);
}
