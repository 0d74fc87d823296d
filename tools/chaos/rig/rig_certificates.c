/* Certificates, made and changed with `catena cert` as the operations manual says. */
#include <stdlib.h>
#include <string.h>

#include "tools/chaos/host/command.h"
#include "tools/chaos/rig/rig.h"

enum { PATH_BYTES = HOST_PATH_BYTES + 32, WORDS_MAX = 8 };

/* `words` end with NULL. */
static bool try_cert(const struct rig *rig, const char *const *words, struct text *why)
{
    char program[PATH_BYTES];
    const char *arguments[WORDS_MAX + 3] = {program, "cert"};
    (void)text_format(program, sizeof program, "%s/catena", rig->bin);
    for (size_t i = 0; i < WORDS_MAX && words[i] != NULL; i++)
        arguments[i + 2] = words[i];
    return command_run(arguments, NULL, why);
}

static void cert(struct rig *rig, const char *const *words)
{
    struct text why;
    text_init(&why);
    if (!rig->is_broken && !try_cert(rig, words, &why))
        rig_give_up(rig, text_cstr(&why));
    text_release(&why);
}

static const char *path_of(const struct rig *rig, const char *name, char *path)
{
    return text_format(path, PATH_BYTES, "%s/%s.pem", rig->dir, name);
}

static void issue(struct rig *rig, const char *role, uint32_t id)
{
    char authority[PATH_BYTES];
    char number[16];
    cert(rig,
         (const char *[]){"issue", role, text_format(number, sizeof number, "%u", id), "--dir",
                          rig->dir, "--authority", path_of(rig, "authority", authority), NULL});
}

void rig_issue_certificates(struct rig *rig)
{
    char path[PATH_BYTES];
    cert(rig, (const char *[]){"authority", path_of(rig, "authority", path), "--cluster",
                               rig->cluster, NULL});
    for (uint32_t i = 0; i < rig->servers + RIG_GATEWAYS; i++) {
        struct host *host = &rig->hosts[i];
        char role[sizeof host->name];
        (void)text_format(role, sizeof role, "%.*s", (int)strcspn(host->name, "-"), host->name);
        issue(rig, role, host->id);
        (void)text_format(host->certificate, sizeof host->certificate, "%s.pem", host->dir);
    }
    issue(rig, "operator", 1);
    (void)setenv("CATENA_CERTIFICATE", path_of(rig, "operator-1", path), 1);
}

static bool revoke_former(struct rig *rig, const struct host *host)
{
    char path[PATH_BYTES];
    struct text why;
    (void)host;
    text_init(&why);
    bool is_done = try_cert(
        rig,
        (const char *[]){"revoke", path_of(rig, "former", path), "--masters", rig->masters, NULL},
        &why);
    text_release(&why);
    return is_done;
}

void rig_change_certificate(struct rig *rig, const struct host *host)
{
    char path[PATH_BYTES];
    struct text why;
    text_init(&why);
    if (!command_run((const char *[]){"cp", "-p", "--", host->certificate,
                                      path_of(rig, "former", path), NULL},
                     NULL, &why))
        rig_give_up(rig, text_cstr(&why));
    text_release(&why);
    cert(rig, (const char *[]){"renew", host->certificate, "--authority",
                               path_of(rig, "authority", path), NULL});
    (void)rig_insist(rig, revoke_former, host, "rid of its former certificate");
}
