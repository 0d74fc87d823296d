#include "tools/gateway/notify/targets.h"

#include <curl/curl.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/daemon/quotes.h"
#include "base/system/typed_file.h"
#include "tools/gateway/text/encode.h"

struct table {
    size_t count;
    struct gw_target items[GW_TARGETS_MAX];
};

struct gw_targets {
    pthread_mutex_t mutex;
    struct table *table; /* NULL: none was loaded */
};

static void table_free(struct table *table)
{
    if (table != NULL)
        explicit_bzero(table, sizeof *table);
    free(table);
}

static const struct gw_target *find(const struct table *table, const char *name)
{
    for (size_t i = 0; table != NULL && i < table->count; i++) {
        if (strcmp(table->items[i].name, name) == 0)
            return &table->items[i];
    }
    return NULL;
}

static bool is_url(const char *text)
{
    CURLU *url = curl_url();
    bool is_good = (gw_starts_with(text, "http://") || gw_starts_with(text, "https://")) &&
                   curl_url_set(url, CURLUPART_URL, text, 0) == CURLUE_OK;
    curl_url_cleanup(url);
    return is_good;
}

static bool take(char *field, size_t size, const char *written)
{
    return field[0] == '\0' && gw_copy_into(field, size, quotes_strip(slice_of_text(written)));
}

static bool take_option(struct gw_target *target, const char *word)
{
    const char *sign = strchr(word, '=');
    if (sign == NULL)
        return false;
    if (gw_starts_with(word, "token="))
        return take(target->token, sizeof target->token, sign + 1);
    return gw_starts_with(word, "ca=") && take(target->ca, sizeof target->ca, sign + 1);
}

/* "" at the end of the line, and in a comment. */
static const char *next_word(char **rest)
{
    char *word = quotes_next_word(rest);
    return word == NULL ? "" : quotes_strip_in_place(word);
}

/* Returns what is wrong, or NULL. */
static const char *parse_line(struct table *table, char *line)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
    const char *word = next_word(&line);
    const char *name = next_word(&line);
    const char *url = next_word(&line);
    if (*word == '\0')
        return NULL;
    if (strcmp(word, "target") != 0 || *url == '\0')
        return "a line is: target NAME URL [token=SECRET] [ca=FILE]";
    if (table->count == GW_TARGETS_MAX)
        return "there are at most 64 targets";
    if (find(table, name) != NULL)
        return "an earlier target has this name";
    struct gw_target *target = &table->items[table->count++];
    if (name[strspn(name, letters)] != '\0' || !take(target->name, sizeof target->name, name))
        return "a name is 1 to 64 of A-Z a-z 0-9 - _";
    if (!is_url(url) || !take(target->url, sizeof target->url, url))
        return "a URL is http://HOST/PATH or https://HOST/PATH, of at most 2048 bytes";
    while (*(word = next_word(&line)) != '\0') {
        if (!take_option(target, word))
            return "token=SECRET and ca=FILE may follow, each once and of at most 2048 bytes";
    }
    if (target->ca[0] != '\0' && access(target->ca, R_OK) != 0)
        return "the file that ca= names cannot be read";
    return NULL;
}

bool gw_targets_load(struct gw_targets *targets, const char *path, struct text *error)
{
    struct buf *file = typed_file_read(path, TYPED_FILE_SECRET, error);
    if (file == NULL)
        return false;
    struct table *table = gw_zalloc(sizeof *table);
    const char *problem = NULL;
    unsigned number = 0;
    for (char *rest = (char *)file->data; rest != NULL && problem == NULL; number++)
        problem = parse_line(table, strsep(&rest, "\n"));
    buf_unref(file);
    if (problem != NULL) {
        text_append(error, "%s: line %u: %s", path, number, problem);
        table_free(table);
        return false;
    }
    pthread_mutex_lock(&targets->mutex);
    table_free(targets->table);
    targets->table = table;
    pthread_mutex_unlock(&targets->mutex);
    return true;
}

bool gw_targets_find(struct gw_targets *targets, const char *name, struct gw_target *ret_target)
{
    pthread_mutex_lock(&targets->mutex);
    const struct gw_target *target = find(targets->table, name);
    bool is_found = target != NULL;
    if (is_found && ret_target != NULL)
        *ret_target = *target;
    pthread_mutex_unlock(&targets->mutex);
    return is_found;
}

struct gw_targets *gw_targets_new(void)
{
    struct gw_targets *targets = gw_zalloc(sizeof *targets);
    pthread_mutex_init(&targets->mutex, NULL);
    return targets;
}

void gw_targets_free(struct gw_targets *targets)
{
    table_free(targets->table);
    pthread_mutex_destroy(&targets->mutex);
    free(targets);
}
