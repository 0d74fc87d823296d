/* Every kind of file that people write gives the same result, however an editor has saved it. A new
 * kind of file gets a row in `readers`. */
#include <fcntl.h>
#include <unistd.h>

#include "base/daemon/args.h"
#include "base/system/typed_file.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/cli/typed_key_set.h"
#include "tests/unit/tls/certificates.h"
#include "tools/catena/server/settings.h"
#include "tools/gateway/federation/federation.h"
#include "tools/gateway/notify/targets.h"
#include "tools/gateway/state/keys.h"
#include "tools/shared/key_ring.h"
#include "tools/shared/s3_client.h"

/* ---- readers: each appends what it has understood, or its error ---- */

static void read_configuration(const char *path, struct text *out)
{
    const char *dir = "";
    uint32_t id = 0;
    const struct args_option options[] = {
        {.name = "dir", .kind = ARGS_STRING, .value = (void *)&dir, .maximum = 99, .help = ""},
        {.name = "id", .kind = ARGS_U32, .value = &id, .maximum = 99, .help = ""}};
    const struct args_spec spec = {
        .program = "test", .options = options, .option_count = 2, .has_config = true};
    char *const argv[] = {"test", "--config", (char *)path};
    struct args args;
    if (args_parse(&spec, 3, argv, &args, out) == ARGS_RUN)
        text_append(out, "%s,%u", dir, id);
    args_release(&args);
}

static void read_server_setting(const char *variable, const char *value, struct text *out)
{
    struct server_settings settings;
    char *directories[] = {"/data"};
    const struct cli cli = {.operands = directories, .operand_count = 1};
    (void)clearenv();
    (void)setenv(variable, value, 1);
    if (server_settings_read(&cli, &settings, out)) {
        const struct declared *declared = &settings.declared;
        const struct words *options = &settings.daemon_options[LOCAL_NODE];
        for (size_t i = 0; i < declared->key_count; i++)
            text_append(out, "%s=%s/%zu,", declared->keys[i].id, declared->keys[i].secret,
                        declared->keys[i].grant_count);
        for (size_t i = 0; i < declared->bucket_count; i++)
            text_append(out, "%s,", declared->buckets[i].name);
        for (size_t i = 0; i < options->count; i++)
            text_append(out, "%s,", options->items[i]);
        if (settings.values[SERVER_ZONE] != NULL)
            text_append(out, "%s", settings.values[SERVER_ZONE]);
    }
    server_settings_release(&settings);
}

static void read_root_secret(const char *path, struct text *out)
{
    read_server_setting("CATENA_ROOT_SECRET_FILE", path, out);
}

static void read_declared_keys(const char *path, struct text *out)
{
    read_server_setting("CATENA_ACCESS_KEYS_FILE", path, out);
}

static void read_buckets(const char *path, struct text *out)
{
    read_server_setting("CATENA_BUCKETS_FILE", path, out);
}

static void read_node_options(const char *path, struct text *out)
{
    read_server_setting("CATENA_NODE_OPTIONS_FILE", path, out);
}

static void read_zone(const char *path, struct text *out)
{
    read_server_setting("CATENA_ZONE_FILE", path, out);
}

static void read_gateway_keys(const char *path, struct text *out)
{
    struct gw_keys *keys = NULL;
    if (!gw_keys_load(path, &keys, out))
        return;
    const struct gw_key *key = gw_keys_find(keys, "two");
    text_append(out, "%zu,%s", gw_keys_count(keys), key == NULL ? "" : gw_key_secret(key, 0));
    gw_keys_free(keys);
}

static void read_encryption_keys(const char *path, struct text *out)
{
    struct key_ring *ring = NULL;
    if (!key_ring_load(path, &ring, out))
        return;
    for (size_t i = 0; i < key_ring_count(ring); i++)
        text_append(out, "%02x,", key_ring_key(ring, i)[0]);
    key_ring_free(ring);
}

static void read_credentials(const char *path, struct text *out)
{
    struct credentials credentials;
    const struct credentials_source source = {.file = path, .profile = "work"};
    if (credentials_load(source, &credentials, out) == CREDENTIALS_FOUND)
        text_append(out, "%s=%s", credentials.access_key, credentials.secret);
}

static void read_region(const char *path, struct text *out)
{
    struct credentials credentials;
    struct text no_key = {0};
    (void)setenv("AWS_CONFIG_FILE", path, 1);
    (void)credentials_load((struct credentials_source){.file = path, .profile = "work"},
                           &credentials, &no_key);
    text_append(out, "%s", credentials.region[0] != '\0' ? credentials.region : "none");
    text_release(&no_key);
}

static void read_targets(const char *path, struct text *out)
{
    struct gw_target one;
    struct gw_target two;
    struct gw_targets *targets = gw_targets_new();
    if (gw_targets_load(targets, path, out) && gw_targets_find(targets, "one", &one) &&
        gw_targets_find(targets, "two", &two))
        text_append(out, "%s,%s", one.url, two.token);
    gw_targets_free(targets);
}

static void read_roles(const char *path, struct text *out)
{
    if (sts_federation_check(path, out))
        text_append(out, "valid");
}

static void read_certificate(const char *path, struct text *out)
{
    struct certificate *certificate = certificate_read(path, out);
    if (certificate != NULL)
        text_append(out, "valid");
    certificate_free(certificate);
}

static void read_authorities(const char *path, struct text *out)
{
    struct http_server server = {0};
    if (http_server_tls(&server, path, out))
        text_append(out, "valid");
    http_server_release(&server);
}

static void read_first_line(const char *path, struct text *out)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct buf *line = typed_file_read_line(fd, path, out);
    text_append_bytes(out, typed_trim(buf_slice(line)));
    buf_unref(line);
    (void)close(fd);
}

#define HEX_16(byte) byte byte byte byte byte byte byte byte
#define HEX_KEY(byte) HEX_16(byte) HEX_16(byte) HEX_16(byte) HEX_16(byte)

static const struct reader {
    const char *name;
    void (*read)(const char *path, struct text *out);
    const char *sample; /* NULL: a certificate */
    const char *result;
} readers[] = {
    {"node.conf", read_configuration, "dir = /d\xc3\xa9\n# note\nid = 7\n", "/d\xc3\xa9,7"},
    {"root-secret", read_root_secret, "'se;cr#et'\n", "admin='se;cr#et'/1,"},
    {"access-keys", read_declared_keys,
     "# note\none secret-1 abc:read\ntwo secret-2 abc:read,def:write\n",
     "admin=/1,one=secret-1/1,two=secret-2/2,"},
    {"buckets", read_buckets, "one\ntwo:versioning\n", "admin=/1,one,two,"},
    {"node-options", read_node_options, "cache=1\nreaders=2\n", "admin=/1,--cache=1,--readers=2,"},
    {"zone", read_zone, "rack-1\n", "admin=/1,rack-1"},
    {"gateway-keys", read_gateway_keys,
     "key one secret-1 abc:read # note\nkey two \"secret 2\" *:owner\n", "2,secret 2"},
    {"encryption-keys", read_encryption_keys, "# note\n" HEX_KEY("a1") "\n" HEX_KEY("b2") "\n",
     "a1,b2,"},
    {"credentials.ini", read_credentials,
     "[work]\naws_access_key_id = one\naws_secret_access_key = secret-1\n"
     "[other]\naws_access_key_id = two\n",
     "one=secret-1"},
    {"config.ini", read_region, "[profile work]\nregion = here\n[default]\nregion = there\n",
     "here"},
    {"targets", read_targets,
     "target one http://a.test/1 # note\ntarget two http://a.test/2 token=t\n",
     "http://a.test/1,t"},
    {"roles.json", read_roles,
     "{\"providers\": {\"p\": {\"issuer\": \"https://a.test\", \"audience\": \"a\"}},\n"
     " \"roles\": {\"r\": {\"provider\": \"p\", \"key\": \"one\", \"claims\": {\"sub\": "
     "\"s\"}}}}\n",
     "valid"},
    {"jwks.json", read_key_set, "{\"keys\":\n[]}\n", "{\"keys\":[]}"},
    {"client.pem", read_certificate, NULL, "valid"},
    {"ca-bundle.pem", read_authorities, NULL, "valid"},
    {"secret-stdin", read_first_line, "secret-1\nmore\n", "secret-1"},
};

/* ---- the ways to save a file ---- */

static const struct form {
    const char *before;
    const char *line_end;
    const char *after; /* replaces the last line end */
    bool is_utf16;
} forms[] = {
    {"", "\n", "\n", false},
    {"", "\n", "", false},
    {"", "\r\n", "\r\n", false},
    {"", "\r", "\r", false},
    {"", "\r\r\n", "\r\r\n", false},
    {"\n \n", "\n\n", "\n\t\n\n", false},
    {"", " \t\n", " \n", false},
    {TYPED_BYTE_ORDER_MARK, "\n", "\n", false},
    {TYPED_BYTE_ORDER_MARK "\r\n", "\r\n", "\r\n\r\n", false},
    {"", "\r\n", "\r\n", true},
};

static void save(const char *path, const char *sample, const struct form *form)
{
    struct text text = {0};
    struct text wide = {0};
    text_append(&text, "%s", form->before);
    for (const char *line = sample; *line != '\0';) {
        const char *end = strchr(line, '\n');
        text_append(&text, "%.*s%s", (int)(end - line), line,
                    end[1] == '\0' ? form->after : form->line_end);
        line = end + 1;
    }
    text_append(&wide, "\xff\xfe");
    for (const uint8_t *at = (const uint8_t *)text.data; *at != '\0'; at++) {
        uint8_t unit[2] = {*at};
        if (*at == 0xc3) /* the samples have nothing beyond Latin-1 */
            unit[0] = (uint8_t)(*++at + 0x40);
        text_append_bytes(&wide, slice_of(unit, 2));
    }
    certificates_write(path, form->is_utf16 ? &wide : &text, 0600);
    text_release(&wide);
    text_release(&text);
}

START_TEST(every_file_gives_the_same_result_in_every_form)
{
    struct certificates certificates;
    struct text failures = {0};
    struct text result = {0};
    certificates_init(&certificates, 1);
    struct text pem = certificates_issue(&certificates, CERTIFICATE_CLIENT, 1, 0, 86400);
    const char *path = certificates_path(&certificates, "typed");
    for (size_t i = 0; i < sizeof readers / sizeof readers[0]; i++) {
        for (size_t j = 0; j < sizeof forms / sizeof forms[0]; j++) {
            save(path, readers[i].sample == NULL ? pem.data : readers[i].sample, &forms[j]);
            text_clear(&result);
            readers[i].read(path, &result);
            if (strcmp(text_cstr(&result), readers[i].result) != 0)
                text_append(&failures, "\n%s, form %zu: %.90s", readers[i].name, j,
                            text_cstr(&result));
        }
    }
    certificates_release(&certificates);
    ck_assert_msg(failures.length == 0, "%.3000s", text_cstr(&failures));
    text_release(&result);
    text_release(&pem);
}
END_TEST

START_TEST(variables_are_read_like_files)
{
    struct text result = {0};
    read_server_setting("CATENA_ACCESS_KEYS", "# note\rone secret-1 abc:read\r", &result);
    read_server_setting("CATENA_ROOT_SECRET", TYPED_BYTE_ORDER_MARK "secret-2\r\n", &result);
    ck_assert_str_eq(text_cstr(&result), "admin=/1,one=secret-1/1,admin=secret-2/1,");
    text_release(&result);
}
END_TEST

START_TEST(the_cluster_secret_keeps_its_bytes)
{
    struct certificates certificates;
    struct text text = {0};
    const char *secret = TYPED_BYTE_ORDER_MARK " one\r\ntwo\r\xff";
    certificates_init(&certificates, 1);
    const char *path = certificates_path(&certificates, "secret");
    text_append(&text, "%s\r\n", secret);
    certificates_write(path, &text, 0600);
    struct buf *read = typed_file_read_literal(path, &text);
    ck_assert(slice_equal(buf_slice(read), slice_of_text(secret)));
    buf_unref(read);
    text_release(&text);
    certificates_release(&certificates);
}
END_TEST

START_TEST(an_invisible_blank_does_not_make_another_directory)
{
    struct certificates certificates;
    struct text result = {0};
    certificates_init(&certificates, 1);
    const char *path = certificates_path(&certificates, "conf");
    save(path, "dir =\xc2\xa0/data\n", &forms[0]);
    read_configuration(path, &result);
    ck_assert_ptr_nonnull(strstr(text_cstr(&result), ":1: dir: the value has a no-break space"));
    text_release(&result);
    certificates_release(&certificates);
}
END_TEST

START_TEST(an_endless_file_is_refused)
{
    struct text error = {0};
    ck_assert_ptr_null(typed_file_read("/dev/zero", TYPED_FILE_ANY, &error));
    ck_assert_str_eq(text_cstr(&error), "/dev/zero is too long: the limit is 4096 KiB");
    text_release(&error);
}
END_TEST

SUITE_MAIN("typed_files", every_file_gives_the_same_result_in_every_form,
           variables_are_read_like_files, the_cluster_secret_keeps_its_bytes,
           an_invisible_blank_does_not_make_another_directory, an_endless_file_is_refused)
