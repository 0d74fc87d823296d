#include "base/tls/certificate.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/contract.h"
#include "base/system/typed_file.h"
#include "base/tls/limits.h"

enum { MARK_BITS = 24 };

/* ---- names ---- */

static const char *const role_names[CERTIFICATE_ROLES] = {"authority", "master",   "node",
                                                          "gateway",   "operator", "client"};

const char *certificate_role_name(enum certificate_role role)
{
    return role_names[role];
}

bool certificate_role_parse(const char *text, enum certificate_role *ret_role)
{
    for (unsigned i = 0; i < CERTIFICATE_ROLES; i++)
        if (strcmp(text, role_names[i]) == 0) {
            *ret_role = (enum certificate_role)i;
            return true;
        }
    return false;
}

char *certificate_holder_format(const struct certificate_name *name, char *out)
{
    if (name->number == 0)
        return text_format(out, CERTIFICATE_HOLDER_SIZE, "%s", role_names[name->role]);
    return text_format(out, CERTIFICATE_HOLDER_SIZE, "%s %u", role_names[name->role], name->number);
}

char *certificate_name_format(const struct certificate_name *name, char *out)
{
    char cluster[UUID_TEXT_SIZE];
    char holder[CERTIFICATE_HOLDER_SIZE];
    return text_format(out, CERTIFICATE_NAME_SIZE, "%s of cluster %s",
                       certificate_holder_format(name, holder),
                       uuid_format(&name->cluster, cluster));
}

char *certificate_serial_format(struct id128 serial, char *out)
{
    return text_format(out, CERTIFICATE_SERIAL_SIZE, "%016llX%016llX",
                       (unsigned long long)serial.high, (unsigned long long)serial.low);
}

bool certificate_serial_parse(const char *text, struct id128 *ret_serial)
{
    struct id128 serial = {0};
    unsigned digits = 0;
    for (; *text != '\0'; text++) {
        static const char known[] = "0123456789abcdef0123456789ABCDEF";
        const char *digit = strchr(known, *text);
        if (*text == ':' && digits > 0 && digits % 2 == 0 && text[1] != '\0')
            continue;
        if (digit == NULL || ++digits > 32)
            return false;
        serial.high = serial.high << 4 | serial.low >> 60;
        serial.low = serial.low << 4 | (uint64_t)((digit - known) % 16);
    }
    *ret_serial = serial;
    return digits == 32;
}

struct id128 certificate_serial_mark(struct id128 serial, struct id128 issuer, struct id128 other)
{
    const uint64_t mask = (UINT64_C(1) << MARK_BITS) - 1;
    serial.low &= ~(mask << MARK_BITS | mask);
    serial.low |= (issuer.high & mask) << MARK_BITS | (other.high & mask);
    return serial;
}

bool certificate_serial_has_mark(struct id128 serial, struct id128 issuer, struct id128 other)
{
    return id128_equal(serial, certificate_serial_mark(serial, issuer, other));
}

/* That of other software may have another length: what does not fit is left out. */
static struct id128 read_serial(const X509 *x509)
{
    uint8_t bytes[16] = {0};
    const ASN1_INTEGER *number = X509_get0_serialNumber(x509);
    size_t length = (size_t)ASN1_STRING_length(number);
    size_t taken = length < sizeof bytes ? length : sizeof bytes;
    memcpy(bytes + sizeof bytes - taken, ASN1_STRING_get0_data(number) + length - taken, taken);
    return id128_get(bytes);
}

/* catena://CLUSTER/ROLE/NUMBER */
static bool parse_uri(const char *uri, struct certificate_name *ret_name)
{
    static const char scheme[] = "catena://";
    char cluster[UUID_TEXT_SIZE] = "";
    char role[16] = "";
    size_t length = strlen(uri);
    if (strncmp(uri, scheme, sizeof scheme - 1) != 0 ||
        length < sizeof scheme - 1 + UUID_TEXT_SIZE || uri[sizeof scheme + 35] != '/')
        return false;
    memcpy(cluster, uri + sizeof scheme - 1, UUID_TEXT_SIZE - 1);
    const char *at = uri + sizeof scheme + UUID_TEXT_SIZE - 1;
    const char *slash = strchr(at, '/');
    if (slash == NULL || (size_t)(slash - at) >= sizeof role || slash[1] < '0' || slash[1] > '9')
        return false;
    memcpy(role, at, (size_t)(slash - at));
    char *end = NULL;
    errno = 0;
    unsigned long long number = strtoull(slash + 1, &end, 10);
    ret_name->number = (uint32_t)number;
    return errno == 0 && *end == '\0' && number <= UINT32_MAX &&
           uuid_parse(cluster, &ret_name->cluster) && certificate_role_parse(role, &ret_name->role);
}

static bool read_name(X509 *x509, struct certificate_name *ret_name)
{
    bool is_found = false;
    GENERAL_NAMES *names = X509_get_ext_d2i(x509, NID_subject_alt_name, NULL, NULL);
    for (int i = 0; !is_found && i < sk_GENERAL_NAME_num(names); i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        if (name->type != GEN_URI)
            continue;
        const ASN1_IA5STRING *uri = name->d.uniformResourceIdentifier;
        char text[CERTIFICATE_NAME_SIZE] = "";
        int length = ASN1_STRING_length(uri);
        if (length <= 0 || (size_t)length >= sizeof text)
            continue;
        memcpy(text, ASN1_STRING_get0_data(uri), (size_t)length);
        is_found = strlen(text) == (size_t)length && parse_uri(text, ret_name);
    }
    GENERAL_NAMES_free(names);
    ret_name->serial = read_serial(x509);
    return is_found;
}

/* ---- dates ---- */

static int64_t seconds_of(const ASN1_TIME *time)
{
    struct tm parts;
    return ASN1_TIME_to_tm(time, &parts) == 1 ? (int64_t)timegm(&parts) : 0;
}

char *certificate_time_format(int64_t seconds, char *out)
{
    time_t time = (time_t)seconds;
    struct tm parts = {0};
    (void)gmtime_r(&time, &parts);
    return text_format(out, 32, "%04d-%02d-%02d %02d:%02d UTC", parts.tm_year + 1900,
                       parts.tm_mon + 1, parts.tm_mday, parts.tm_hour, parts.tm_min);
}

/* ---- files ---- */

/* Left alone, OpenSSL would ask whoever sits at the terminal, and a daemon would stand still. */
static int refuse_password(char *bytes, int size, int is_writing, void *context)
{
    (void)bytes;
    (void)size;
    (void)is_writing;
    (void)context;
    return -1;
}

/* Dates and what is critical are judged apart, with words of our own. */
static bool is_issued_by(X509_STORE *trusted, X509 *x509, struct id128 *ret_issuer)
{
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    bool is_good = context != NULL && X509_STORE_CTX_init(context, trusted, x509, NULL) == 1;
    if (is_good) {
        X509_STORE_CTX_set_flags(context, X509_V_FLAG_NO_CHECK_TIME | X509_V_FLAG_IGNORE_CRITICAL);
        is_good = X509_verify_cert(context) == 1;
    }
    if (is_good) {
        STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(context);
        *ret_issuer = read_serial(sk_X509_value(chain, sk_X509_num(chain) - 1));
    }
    X509_STORE_CTX_free(context);
    ERR_clear_error();
    return is_good;
}

static void add_authority(struct certificate *certificate, X509 *x509)
{
    for (size_t i = 0; i < certificate->authority_count; i++)
        if (X509_cmp(certificate->authorities[i], x509) == 0)
            return;
    bool is_added = X509_STORE_add_cert(certificate->trusted, x509) == 1 && X509_up_ref(x509) == 1;
    INVARIANT(is_added); /* as mem_alloc */
    certificate->authorities =
        mem_realloc(certificate->authorities, (certificate->authority_count + 1) * sizeof(X509 *));
    certificate->authorities[certificate->authority_count++] = x509;
}

void certificate_trust(struct certificate *certificate, const struct certificate *other)
{
    add_authority(certificate, other->authorities[0]);
}

struct id128 certificate_authority_serial(const struct certificate *certificate, size_t index)
{
    return index < certificate->authority_count ? read_serial(certificate->authorities[index])
                                                : (struct id128){0};
}

/* The first certificate is the holder's own, the others are trusted. An authority trusts itself. */
static bool read_certificates(struct certificate *certificate, BIO *bio)
{
    certificate->trusted = X509_STORE_new();
    certificate->own = PEM_read_bio_X509(bio, NULL, refuse_password, NULL);
    if (certificate->trusted == NULL || certificate->own == NULL)
        return false;
    if (X509_check_ca(certificate->own) != 0 && X509_self_signed(certificate->own, 0) == 1)
        add_authority(certificate, certificate->own);
    for (X509 *next; (next = PEM_read_bio_X509(bio, NULL, refuse_password, NULL)) != NULL;) {
        add_authority(certificate, next);
        X509_free(next);
    }
    return certificate->authority_count > 0;
}

static const char *fill(struct certificate *certificate, const char *pem)
{
    BIO *bio = BIO_new_mem_buf(pem, -1);
    bool is_read = bio != NULL && read_certificates(certificate, bio);
    BIO_free(bio);
    if (!is_read)
        return "does not hold both a certificate and its authority's: is the file complete?";
    bio = BIO_new_mem_buf(pem, -1);
    certificate->key = PEM_read_bio_PrivateKey(bio, NULL, refuse_password, NULL);
    BIO_free(bio);
    if (certificate->key == NULL)
        return "does not hold a private key that can be read without a password";
    if (X509_check_private_key(certificate->own, certificate->key) != 1)
        return "holds a private key that is not its certificate's";
    if (!read_name(certificate->own, &certificate->name))
        return "holds a certificate that names no cluster and role: make it with catena cert";
    if (!is_issued_by(certificate->trusted, certificate->own, &certificate->name.issuer))
        return "holds a certificate that was not issued by the authority in the same file";
    if (!limits_read(certificate->own, &certificate->grants))
        return "holds a certificate with limits that this release does not know: use the newer one";
    certificate->begins_s = seconds_of(X509_get0_notBefore(certificate->own));
    certificate->ends_s = seconds_of(X509_get0_notAfter(certificate->own));
    return NULL;
}

struct certificate *certificate_parse(const char *pem, struct text *error)
{
    struct certificate *certificate = mem_calloc(1, sizeof *certificate);
    const char *wrong = fill(certificate, pem);
    ERR_clear_error();
    if (wrong == NULL)
        return certificate;
    text_append(error, "%s", wrong);
    certificate_free(certificate);
    return NULL;
}

void certificate_free(struct certificate *certificate)
{
    if (certificate == NULL)
        return;
    buf_unref(certificate->grants);
    X509_free(certificate->own);
    for (size_t i = 0; i < certificate->authority_count; i++)
        X509_free(certificate->authorities[i]);
    mem_free(certificate->authorities);
    EVP_PKEY_free(certificate->key);
    X509_STORE_free(certificate->trusted);
    mem_free(certificate);
}

struct certificate *certificate_read(const char *path, struct text *error)
{
    struct text why = {0};
    struct buf *pem = typed_file_read_pem(path, TYPED_FILE_SECRET, error);
    if (pem == NULL)
        return NULL;
    struct certificate *certificate = certificate_parse((const char *)pem->data, &why);
    if (certificate == NULL)
        text_append(error, "%s %s", path, text_cstr(&why));
    text_release(&why);
    buf_unref(pem);
    return certificate;
}

/* ---- peers ---- */

int64_t certificate_begin_s(const X509 *x509)
{
    return seconds_of(X509_get0_notBefore(x509));
}

int64_t certificate_end_s(const X509 *x509)
{
    return seconds_of(X509_get0_notAfter(x509));
}

char *certificate_say_expired(const struct certificate_name *name, int64_t ends_s, char *why,
                              size_t why_size)
{
    char who[CERTIFICATE_HOLDER_SIZE];
    char when[32];
    return text_format(why, why_size,
                       "the certificate of %s expired on %s: renew it (catena cert renew)",
                       certificate_holder_format(name, who), certificate_time_format(ends_s, when));
}

/* Its dates and its role; NULL: good. */
static const char *judge_use(X509 *theirs, const struct certificate_name *name, bool is_server,
                             int64_t now_s, char *why, size_t size)
{
    char who[32];
    char when[32];
    int64_t begins_s = seconds_of(X509_get0_notBefore(theirs));
    int64_t ends_s = seconds_of(X509_get0_notAfter(theirs));
    certificate_holder_format(name, who);
    if (now_s >= ends_s)
        return certificate_say_expired(name, ends_s, why, size);
    if (now_s < begins_s)
        return text_format(why, size,
                           "the certificate of %s is valid from %s on: are the clocks right?", who,
                           certificate_time_format(begins_s, when));
    if (name->role == CERTIFICATE_AUTHORITY ||
        (is_server && name->role != CERTIFICATE_MASTER && name->role != CERTIFICATE_NODE))
        return text_format(why, size, "the certificate of %s is not for a %s: issue one for it",
                           who, is_server ? "master or node" : "program");
    return NULL;
}

bool certificate_judge(const struct certificate *ours, X509 *theirs, bool is_server, int64_t now_s,
                       struct certificate_name *ret_name, char *why, size_t why_size)
{
    char mine[UUID_TEXT_SIZE];
    char who[CERTIFICATE_NAME_SIZE];
    struct certificate_name name;
    if (theirs == NULL || !read_name(theirs, &name)) {
        text_format(why, why_size, "%s: make one with catena cert issue",
                    theirs == NULL ? "there is no certificate"
                                   : "the certificate names no cluster and role");
        return false;
    }
    if (!uuid_equal(&name.cluster, &ours->name.cluster)) {
        text_format(why, why_size, "the certificate is for %s, not for cluster %s",
                    certificate_name_format(&name, who), uuid_format(&ours->name.cluster, mine));
        return false;
    }
    if (!is_issued_by(ours->trusted, theirs, &name.issuer)) {
        text_format(why, why_size,
                    "the certificate of %s is from another authority than that of this side: issue "
                    "both with the same file, or give catena server the new cluster secret",
                    certificate_holder_format(&name, who));
        return false;
    }
    struct buf *grants = NULL;
    if (!limits_read(theirs, &grants)) {
        text_format(why, why_size,
                    "the certificate of %s has limits that this release does not know",
                    certificate_holder_format(&name, who));
        return false;
    }
    buf_unref(grants);
    *ret_name = name;
    return judge_use(theirs, &name, is_server, now_s, why, why_size) == NULL;
}
