/* check: judges a history that was written before, by this program or by another. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/system/host.h"
#include "tools/chaos/commands.h"
#include "tools/chaos/report/verdict.h"
#include "tools/chaos/run.h"

bool chaos_parse(const struct args_spec *spec, int argc, char *const *argv, struct args *args,
                 int *ret_status)
{
    struct text text;
    text_init(&text);
    enum args_outcome outcome = args_parse(spec, argc, argv, args, &text);
    if (outcome == ARGS_HELP)
        (void)printf("%s", text_cstr(&text));
    if (outcome == ARGS_BAD)
        (void)fprintf(stderr, "%s\n", text_cstr(&text));
    text_release(&text);
    *ret_status = outcome == ARGS_HELP ? 0 : ARGS_EXIT_USAGE;
    return outcome == ARGS_RUN;
}

void chaos_say(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vfprintf(stderr, format, arguments);
    (void)fprintf(stderr, "\n");
    va_end(arguments);
}

bool chaos_read_history(const char *path, struct book *book, struct faults *faults)
{
    struct text why;
    text_init(&why);
    book_release(book);
    book_init(book);
    faults_release(faults);
    bool is_read = history_read(path, book, faults, &why);
    if (!is_read)
        chaos_say("catena-chaos: %s", text_cstr(&why));
    text_release(&why);
    return is_read;
}

int chaos_conclude(const struct place *place, struct book *book, const struct faults *faults,
                   const char *trouble, uint64_t rows)
{
    struct verdict verdict;
    struct text text = {0};
    verdict_make(&verdict, book, faults, trouble);
    verdict.rows = rows;
    report_text(&verdict, faults, &text);
    (void)printf("%s\n", text_cstr(&text));
    (void)place_write(place, "report.txt", &text);
    text_clear(&text);
    report_html(&verdict, faults, &text);
    (void)place_write(place, "report.html", &text);
    text_clear(&text);
    report_json(&verdict, faults, &text);
    (void)place_write(place, "report.json", &text);
    text_clear(&text);
    report_sentence(&verdict, faults, &text);
    (void)printf("%s\nReport and history: %s\n", text_cstr(&text), place->dir);
    int status = verdict_is_good(&verdict) ? RUN_GOOD : RUN_BAD;
    text_release(&text);
    verdict_release(&verdict);
    return status;
}

uint64_t chaos_seed(uint64_t asked)
{
    return asked != 0 ? asked : random_seed() % 1000000000 + 1;
}

/* `path` "": none is wanted. */
static bool write_report(const char *path,
                         void (*report)(const struct verdict *, const struct faults *,
                                        struct text *),
                         const struct verdict *verdict, const struct faults *faults)
{
    if (path[0] == '\0')
        return true;
    struct text page;
    text_init(&page);
    report(verdict, faults, &page);
    FILE *file = fopen(path, "we");
    bool is_written = file != NULL && fwrite(page.data, 1, page.length, file) == page.length;
    if (file != NULL && fclose(file) != 0)
        is_written = false;
    if (!is_written)
        (void)fprintf(stderr, "catena-chaos: %s cannot be written\n", path);
    text_release(&page);
    return is_written;
}

static int check(const char *path, const char *html, const char *json)
{
    struct book book;
    struct faults faults = {0};
    struct text text;
    int status = RUN_IMPOSSIBLE;
    text_init(&text);
    book_init(&book);
    if (!history_read(path, &book, &faults, &text)) {
        (void)fprintf(stderr, "catena-chaos: %s\n", text_cstr(&text));
    } else if (book.count == 0 &&
               book.logs_count == 0) { /* a good verdict would be about nothing */
        (void)fprintf(stderr, "catena-chaos: %s has no operation\n", path);
    } else {
        struct verdict verdict;
        verdict_make(&verdict, &book, &faults, "");
        report_text(&verdict, &faults, &text);
        text_append(&text, "\n");
        report_sentence(&verdict, &faults, &text);
        (void)printf("%s\n", text_cstr(&text));
        status = verdict_is_good(&verdict) ? RUN_GOOD : RUN_BAD;
        if (!write_report(html, report_html, &verdict, &faults) ||
            !write_report(json, report_json, &verdict, &faults))
            status = RUN_IMPOSSIBLE;
        verdict_release(&verdict);
    }
    faults_release(&faults);
    book_release(&book);
    text_release(&text);
    return status;
}

int chaos_check(int argc, char *const *argv)
{
    const char *html = NULL;
    const char *json = NULL;
    const struct args_option table[] = {
        {.name = "html",
         .kind = ARGS_STRING,
         .value = &html,
         .initial = "",
         .value_name = "FILE",
         .help = "also write the report as an HTML page"},
        {.name = "json",
         .kind = ARGS_STRING,
         .value = &json,
         .initial = "",
         .value_name = "FILE",
         .help = "also write the verdict as a JSON object"},
    };
    const struct args_spec spec = {
        .program = "catena-chaos check",
        .summary = "checks a history; docs/internals/chaos.md describes the format",
        .operands = "HISTORY",
        .footer = "Exit status: 0 all promises held, 1 one was broken, 2 there is no verdict.",
        .operands_max = 1,
        .options = table,
        .option_count = ARRAY_COUNT(table),
    };
    struct args args;
    int status = 0;
    if (chaos_parse(&spec, argc, argv, &args, &status)) {
        if (args.operand_count == 1) {
            status = check(args.operands[0], html, json);
        } else {
            (void)fprintf(stderr, "catena-chaos check: which history? See --help\n");
            status = ARGS_EXIT_USAGE;
        }
    }
    args_release(&args);
    return status;
}
