#include "tools/gateway/http/proxy.h"

#include <arpa/inet.h>

#include "tests/unit/base/suite.h"

static struct http_proxies proxies_of(const char *list)
{
    struct http_proxies proxies;
    struct text error;
    text_init(&error);
    ck_assert_msg(http_proxies_parse(list, &proxies, &error), "%s", text_cstr(&error));
    text_release(&error);
    return proxies;
}

/* Two header lines of one name; second may be NULL. */
static bool read_lines(const char *name, const char *first, const char *second,
                       struct http_forwarded *ret_forwarded)
{
    const struct http_proxies proxies = proxies_of("10.0.0.0/8, fd00::/8");
    const struct gw_header headers[] = {{name, first}, {name, second}};
    const struct gw_request request = {.headers = headers, .header_count = second == NULL ? 1 : 2};
    return http_forwarded_read(&proxies, &request, ret_forwarded);
}

START_TEST(the_client_is_the_last_address_that_is_not_a_proxy)
{
    static const char *const cases[][3] = {
        {"192.0.2.7", NULL, "192.0.2.7"},
        {"198.51.100.1, 192.0.2.7", NULL, "192.0.2.7"},
        {"made up, 10.0.0.9, 192.0.2.7 ,10.0.0.1,, fd00::1", NULL, "192.0.2.7"},
        {"198.51.100.1", "192.0.2.7", "192.0.2.7"},
        {"192.0.2.7", "::ffff:10.0.0.1", "192.0.2.7"},
        {"10.0.0.2, 10.0.0.1", NULL, "10.0.0.2"},
        {"192.0.2.7:4711", NULL, "192.0.2.7"},
        {"[2001:db8::1]:4711", NULL, "2001:db8::1"},
        {"2001:db8::1", NULL, "2001:db8::1"},
        {"::ffff:192.0.2.7", NULL, "192.0.2.7"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct http_forwarded forwarded;
        char text[INET6_ADDRSTRLEN];
        ck_assert_msg(read_lines("X-Forwarded-For", cases[i][0], cases[i][1], &forwarded), "%zu",
                      i);
        ck_assert_str_eq(inet_ntop(forwarded.client.length == 4 ? AF_INET : AF_INET6,
                                   forwarded.client.bytes, text, sizeof text),
                         cases[i][2]);
    }
}
END_TEST

START_TEST(a_hop_that_is_not_an_address_is_refused)
{
    static const char *const cases[] = {"unknown", "192.0.2.7, unix:", "[", "[]",
                                        ":",       "x, 10.0.0.1"};
    struct http_forwarded forwarded;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        ck_assert_msg(!read_lines("x-forwarded-for", cases[i], NULL, &forwarded), "%s", cases[i]);
}
END_TEST

START_TEST(the_scheme_is_that_of_the_nearest_proxy)
{
    struct http_forwarded forwarded;
    ck_assert(read_lines("X-Forwarded-Proto", "http, HTTPS", NULL, &forwarded));
    ck_assert_int_eq(forwarded.scheme, HTTP_SCHEME_HTTPS);
    ck_assert(read_lines("X-Forwarded-Proto", "https", "http", &forwarded));
    ck_assert_int_eq(forwarded.scheme, HTTP_SCHEME_HTTP);
    ck_assert(read_lines("Forwarded", "for=192.0.2.7;proto=https", NULL, &forwarded));
    ck_assert_int_eq(forwarded.scheme, HTTP_SCHEME_UNSTATED);
    ck_assert_uint_eq(forwarded.client.length, 0);
}
END_TEST

START_TEST(a_bad_or_long_list_of_proxies_is_refused)
{
    struct http_proxies proxies;
    struct text list;
    struct text error;
    text_init(&list);
    text_init(&error);
    ck_assert(!http_proxies_parse("10.0.0.1,proxy.example", &proxies, &error));
    ck_assert_ptr_nonnull(strstr(text_cstr(&error), "\"proxy.example\""));
    for (unsigned i = 0; i < HTTP_PROXIES_MAX; i++)
        text_append(&list, "10.0.0.%u,", i);
    ck_assert_uint_eq(proxies_of(text_cstr(&list)).count, HTTP_PROXIES_MAX);
    text_append(&list, "::1");
    ck_assert(!http_proxies_parse(text_cstr(&list), &proxies, &error));
    text_release(&list);
    text_release(&error);
}
END_TEST

SUITE_MAIN("gw_proxy", the_client_is_the_last_address_that_is_not_a_proxy,
           a_hop_that_is_not_an_address_is_refused, the_scheme_is_that_of_the_nearest_proxy,
           a_bad_or_long_list_of_proxies_is_refused)
