#include "base/daemon/quotes.h"
#include "tests/unit/base/suite.h"

START_TEST(only_an_enclosing_pair_is_stripped)
{
    static const char *const cases[][2] = {
        {"\"a\"", "a"},
        {"'a\"b'", "a\"b"},
        {"''", ""},
        {"", ""},
        {"'", "'"},
        {"'a", "'a"},
        {"'a\"", "'a\""},
        {"a'b'", "a'b'"},
        {"'a','b'", "'a','b'"},
        {"'\"a\"'", "\"a\""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        ck_assert_msg(
            slice_equal(quotes_strip(slice_of_text(cases[i][0])), slice_of_text(cases[i][1])), "%s",
            cases[i][0]);
}
END_TEST

START_TEST(quotes_keep_a_word_together)
{
    static const char *const words[] = {"a#b", "'c= #d'", "ca=\"e f\"", "x=", "'open", "it's"};
    char line[] = " a#b\t'c= #d' ca=\"e f\" x= 'open it's # comment\r";
    char *rest = line;
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
        ck_assert_str_eq(quotes_next_word(&rest), words[i]);
    ck_assert_ptr_null(quotes_next_word(&rest));
    ck_assert_ptr_null(quotes_next_word(&rest));
}
END_TEST

SUITE_MAIN("quotes", only_an_enclosing_pair_is_stripped, quotes_keep_a_word_together)
