#include <openssl/pem.h>
#include <time.h>

#include "base/tls/issue.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/tls/certificates.h"

enum { DAY_S = 86400 };

static void expect_unusable(const char *pem, const char *text)
{
    struct text error;
    text_init(&error);
    ck_assert_ptr_null(certificate_parse(pem, &error));
    ck_assert_msg(strstr(text_cstr(&error), text) != NULL, "%s", text_cstr(&error));
    text_release(&error);
}

START_TEST(certificate_names_cluster_role_and_number)
{
    struct certificates ours;
    struct text error;
    char who[CERTIFICATE_NAME_SIZE];
    certificates_init(&ours, 0xab);
    text_init(&error);
    for (unsigned role = CERTIFICATE_MASTER; role < CERTIFICATE_ROLES; role++) {
        struct text pem =
            certificates_issue(&ours, (enum certificate_role)role, UINT32_MAX - role, 0, DAY_S);
        struct certificate *certificate = certificate_parse(text_cstr(&pem), &error);
        ck_assert_msg(certificate != NULL, "%s", text_cstr(&error));
        ck_assert_uint_eq(certificate->name.role, role);
        ck_assert_uint_eq(certificate->name.number, UINT32_MAX - role);
        ck_assert(uuid_equal(&certificate->name.cluster, &ours.cluster));
        ck_assert_int_eq(certificate->ends_s - certificate->begins_s, DAY_S + 3600);
        certificate_free(certificate);
        text_release(&pem);
    }
    const struct certificate_name name = {
        .cluster = ours.cluster, .role = CERTIFICATE_NODE, .number = 3};
    ck_assert_str_eq(certificate_name_format(&name, who),
                     "node 3 of cluster ab010000-0000-0000-0000-000000000000");
    certificates_release(&ours);
}
END_TEST

/* Releases that do not know the extension would let the holder do everything. */
START_TEST(grants_are_kept_and_who_does_not_know_them_refuses_the_certificate)
{
    static const char grants[] = "photos:read,logs-*:write";
    struct certificates ours;
    struct text error;
    struct text pem;
    certificates_init(&ours, 1);
    text_init(&error);
    text_init(&pem);
    struct certificate_name name = {.cluster = ours.cluster, .role = CERTIFICATE_CLIENT};
    ck_assert(issue_certificate(ours.authority, &name, slice_of_text(grants), time(NULL), DAY_S,
                                &pem, &error));
    struct certificate *certificate = certificate_parse(text_cstr(&pem), &error);
    ck_assert_msg(certificate != NULL, "%s", text_cstr(&error));
    ck_assert(slice_equal(buf_slice(certificate->grants), slice_of_text(grants)));
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    ck_assert_int_eq(X509_STORE_CTX_init(context, ours.authority->trusted, certificate->own, NULL),
                     1);
    ck_assert_int_eq(X509_verify_cert(context), 0);
    ck_assert_int_eq(X509_STORE_CTX_get_error(context), X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION);
    X509_STORE_CTX_free(context);
    certificate_free(certificate);
    text_clear(&pem);
    ck_assert(!issue_certificate(ours.authority, &name, slice_of_text("photos"), time(NULL), DAY_S,
                                 &pem, &error));
    name.role = CERTIFICATE_GATEWAY;
    ck_assert(!issue_certificate(ours.authority, &name, slice_of_text(grants), time(NULL), DAY_S,
                                 &pem, &error));
    ck_assert_uint_eq(pem.length, 0);
    text_release(&pem);
    text_release(&error);
    certificates_release(&ours);
}
END_TEST

START_TEST(certificate_for_hosts_is_checked_by_name_and_opens_nothing_inside)
{
    static const char *const hosts[] = {"127.0.0.1", "::1", "localhost", "127.0.0.1"};
    static const char *const more[] = {"localhost", "s3.example"};
    struct certificates ours;
    struct certificates others;
    struct text error;
    struct text pem;
    char path[200];
    int64_t now_s = (int64_t)time(NULL);
    certificates_init(&ours, 1);
    certificates_init(&others, 1);
    text_init(&error);
    text_init(&pem);
    ck_assert(issue_host_certificate(ours.authority, hosts, 4, now_s, DAY_S, &pem, &error));
    ck_assert_ptr_null(certificate_parse(text_cstr(&pem), &error));
    text_format(path, sizeof path, "%s", certificates_path(&ours, "https.pem"));
    ck_assert(!issue_host_is_good(ours.authority, path, hosts, 4, now_s));
    certificates_write(path, &pem, 0600);
    ck_assert(issue_host_is_good(ours.authority, path, hosts, 4, now_s));
    ck_assert(!issue_host_is_good(ours.authority, path, hosts, 4, now_s + 2 * DAY_S));
    ck_assert(!issue_host_is_good(ours.authority, path, more, 2, now_s));
    ck_assert(!issue_host_is_good(others.authority, path, hosts, 4, now_s));
    text_clear(&pem);
    ck_assert(issue_authority_public(ours.authority, &pem));
    ck_assert_ptr_null(strstr(text_cstr(&pem), "PRIVATE"));
    text_release(&pem);
    text_release(&error);
    certificates_release(&others);
    certificates_release(&ours);
}
END_TEST

START_TEST(serial_number_is_read_as_it_is_shown)
{
    struct id128 serial;
    char text[CERTIFICATE_SERIAL_SIZE];
    static const char *const good[] = {"4AF00000000000000000000000000b12",
                                       "4a:f0:00:00:00:00:00:00:00:00:00:00:00:00:0B:12"};
    static const char *const bad[] = {"",
                                      "4AF0",
                                      "4AF00000000000000000000000000b123",
                                      "4AF00000000000000000000000000b1g",
                                      ":4AF00000000000000000000000000b12",
                                      "4AF00000000000000000000000000b12:",
                                      "4AF:00000000000000000000000000b12"};
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        ck_assert(certificate_serial_parse(good[i], &serial));
        ck_assert_str_eq(certificate_serial_format(serial, text),
                         "4AF00000000000000000000000000B12");
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        ck_assert_msg(!certificate_serial_parse(bad[i], &serial), "%s", bad[i]);
}
END_TEST

START_TEST(only_an_authority_issues)
{
    struct certificates ours;
    struct text error;
    struct text pem;
    certificates_init(&ours, 1);
    text_init(&error);
    text_init(&pem);
    struct text own = certificates_issue(&ours, CERTIFICATE_NODE, 1, 0, DAY_S);
    struct certificate *node = certificate_parse(text_cstr(&own), &error);
    ck_assert(!issue_certificate(node, &node->name, slice_of(NULL, 0), 0, DAY_S, &pem, &error));
    ck_assert_ptr_nonnull(strstr(text_cstr(&error), "node 1"));
    ck_assert_uint_eq(pem.length, 0);
    certificate_free(node);
    text_release(&own);
    text_release(&error);
    certificates_release(&ours);
}
END_TEST

/* A file that is still being copied is never taken for a whole one. */
START_TEST(half_written_file_is_refused_wherever_it_ends)
{
    struct certificates ours;
    struct text error;
    certificates_init(&ours, 1);
    text_init(&error);
    struct text pem = certificates_issue(&ours, CERTIFICATE_NODE, 1, 0, DAY_S);
    for (size_t length = 0; length < pem.length - 1; length += length < pem.length - 40 ? 13 : 1) {
        char end = pem.data[length];
        pem.data[length] = '\0';
        ck_assert_msg(certificate_parse(pem.data, &error) == NULL, "%zu bytes", length);
        pem.data[length] = end;
    }
    text_release(&pem);
    text_release(&error);
    certificates_release(&ours);
}
END_TEST

START_TEST(parts_that_do_not_belong_together_are_refused)
{
    struct certificates ours;
    struct certificates other;
    struct text mixed;
    certificates_init(&ours, 1);
    certificates_init(&other, 1);
    text_init(&mixed);
    struct text one = certificates_issue(&ours, CERTIFICATE_NODE, 1, 0, DAY_S);
    struct text two = certificates_issue(&other, CERTIFICATE_NODE, 1, 0, DAY_S);
    const char *key = strstr(two.data, "-----BEGIN PRIVATE KEY");
    const char *end = strstr(one.data, "-----BEGIN PRIVATE KEY");
    text_append(&mixed, "%.*s%s", (int)(end - one.data), one.data, key);
    expect_unusable(mixed.data, "not its certificate's");
    text_clear(&mixed);
    const char *last = strstr(one.data, "-----END PRIVATE KEY");
    text_append(&mixed, "%.*s%s", (int)(last - one.data), one.data,
                strstr(two.data, "-----END PRIVATE KEY"));
    expect_unusable(mixed.data, "not issued by the authority in the same file");
    expect_unusable("", "does not hold both a certificate");
    text_release(&one);
    text_release(&two);
    text_release(&mixed);
    certificates_release(&ours);
    certificates_release(&other);
}
END_TEST

START_TEST(file_that_others_may_use_is_refused)
{
    static const unsigned modes[] = {0604, 0640, 0660, 0602, 0644};
    struct certificates ours;
    certificates_init(&ours, 1);
    struct text pem = certificates_issue(&ours, CERTIFICATE_NODE, 1, 0, DAY_S);
    for (size_t i = 0; i <= sizeof modes / sizeof modes[0]; i++) {
        struct text error;
        bool is_private = i == sizeof modes / sizeof modes[0];
        const char *path = certificates_path(&ours, "one.pem");
        text_init(&error);
        certificates_write(path, &pem, is_private ? 0400 : modes[i]);
        struct certificate *certificate = certificate_read(path, &error);
        ck_assert_int_eq(certificate != NULL, is_private);
        ck_assert(is_private || strstr(text_cstr(&error), "chmod 600") != NULL);
        certificate_free(certificate);
        text_release(&error);
    }
    text_release(&pem);
    certificates_release(&ours);
}
END_TEST

/* A leaf signs nothing: whoever has one cannot make another. */
START_TEST(holder_of_a_certificate_is_no_authority)
{
    struct certificates ours;
    struct text error;
    struct text forged;
    char why[320];
    struct certificate_name name;
    certificates_init(&ours, 1);
    text_init(&error);
    text_init(&forged);
    struct text pem = certificates_issue(&ours, CERTIFICATE_CLIENT, 1, 0, DAY_S);
    struct certificate *client = certificate_parse(text_cstr(&pem), &error);
    client->name.role = CERTIFICATE_AUTHORITY; /* what a forger's own program would not check */
    const struct certificate_name wanted = {.cluster = ours.cluster, .role = CERTIFICATE_MASTER};
    ck_assert(
        issue_certificate(client, &wanted, slice_of(NULL, 0), time(NULL), DAY_S, &forged, &error));
    BIO *bio = BIO_new_mem_buf(text_cstr(&forged), -1);
    X509 *theirs = PEM_read_bio_X509(bio, NULL, NULL, NULL);
    ck_assert(!certificate_judge(ours.authority, theirs, true, time(NULL), &name, why, sizeof why));
    ck_assert_ptr_nonnull(strstr(why, "another authority"));
    X509_free(theirs);
    BIO_free(bio);
    certificate_free(client);
    text_release(&pem);
    text_release(&forged);
    text_release(&error);
    certificates_release(&ours);
}
END_TEST

START_TEST(replaced_file_is_read_again_and_a_bad_one_is_not_taken)
{
    struct certificates ours;
    struct certificate_name name;
    struct text error;
    int64_t before_s;
    int64_t after_s;
    certificates_init(&ours, 1);
    text_init(&error);
    struct tls *tls = certificates_open(&ours, CERTIFICATE_NODE, 1, TLS_ONLY);
    const char *path = certificates_path(&ours, "node-1.pem");
    tls_holder(tls, &name, &before_s);
    const struct text bad = {.data = "nothing", .length = 7};
    certificates_write(path, &bad, 0600);
    ck_assert(!tls_reload(tls, TLS_ACCEPT, &error));
    ck_assert_ptr_nonnull(strstr(text_cstr(&error), "node-1.pem does not hold"));
    ck_assert_int_eq(tls_use_of(tls), TLS_ONLY);
    tls_holder(tls, &name, &after_s);
    ck_assert_int_eq(after_s, before_s);
    struct text pem = certificates_issue(&ours, CERTIFICATE_NODE, 2, 0, 7 * DAY_S);
    certificates_write(path, &pem, 0600);
    text_clear(&error);
    ck_assert_msg(!tls_reload(tls, TLS_ONLY, &error), "node 1 has become node 2");
    ck_assert_ptr_nonnull(strstr(text_cstr(&error), "node-1.pem is for node 2 of cluster "));
    text_release(&pem);
    pem = certificates_issue(&ours, CERTIFICATE_NODE, 1, 0, 7 * DAY_S);
    certificates_write(path, &pem, 0600);
    time_t deadline = time(NULL) + 30;
    while (after_s == before_s && time(NULL) < deadline) /* it looks once a second */
        tls_holder(tls, &name, &after_s);
    ck_assert_int_ge(after_s - before_s, 6 * DAY_S - 60);
    tls_free(tls);
    text_release(&pem);
    text_release(&error);
    certificates_release(&ours);
}
END_TEST

/* With tls = accept a server may have no TLS connection that would make it look at its file. */
START_TEST(revoked_certificate_is_replaced_without_a_connection)
{
    struct certificates ours;
    certificates_init(&ours, 1);
    struct tls *tls = certificates_open(&ours, CERTIFICATE_NODE, 1, TLS_ACCEPT);
    const struct id128 former = tls_current(tls).name.serial;
    struct text pem = certificates_issue(&ours, CERTIFICATE_NODE, 1, 0, 7 * DAY_S);
    certificates_write(certificates_path(&ours, "node-1.pem"), &pem, 0600);
    tls_trust(tls, 1, false, &former, 1);
    tls_watch_expiry(tls, (int64_t)time(NULL));
    ck_assert(!id128_equal(tls_current(tls).name.serial, former));
    tls_free(tls);
    text_release(&pem);
    certificates_release(&ours);
}
END_TEST

START_TEST(key_with_a_password_is_refused)
{
    struct certificates ours;
    certificates_init(&ours, 1);
    BIO *file = BIO_new(BIO_s_mem());
    ck_assert_int_eq(PEM_write_bio_X509(file, ours.authority->own), 1);
    ck_assert_int_eq(PEM_write_bio_PrivateKey(file, ours.authority->key, EVP_aes_256_cbc(),
                                              (const unsigned char *)"secret", 6, NULL, NULL),
                     1);
    ck_assert_int_eq(BIO_write(file, "", 1), 1);
    char *pem = NULL;
    (void)BIO_get_mem_data(file, &pem);
    expect_unusable(pem, "without a password");
    BIO_free(file);
    certificates_release(&ours);
}
END_TEST

SUITE_MAIN("tls_certificate", certificate_names_cluster_role_and_number,
           grants_are_kept_and_who_does_not_know_them_refuses_the_certificate,
           certificate_for_hosts_is_checked_by_name_and_opens_nothing_inside,
           serial_number_is_read_as_it_is_shown, only_an_authority_issues,
           half_written_file_is_refused_wherever_it_ends,
           parts_that_do_not_belong_together_are_refused, file_that_others_may_use_is_refused,
           holder_of_a_certificate_is_no_authority,
           replaced_file_is_read_again_and_a_bad_one_is_not_taken,
           revoked_certificate_is_replaced_without_a_connection, key_with_a_password_is_refused)
