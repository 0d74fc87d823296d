#include "base/date.h"

#include "base/text.h"

enum { DAY_S = 86400, DAYS_OF_400_YEARS = 146097 };

static unsigned days_of_month(unsigned year, unsigned month)
{
    static const unsigned days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    bool is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    return days[month] + (month == 1 && is_leap ? 1U : 0U);
}

struct date date_of(uint64_t ms)
{
    uint64_t days = ms / 1000 / DAY_S;
    unsigned second = (unsigned)(ms / 1000 % DAY_S);
    unsigned year = (unsigned)(1970 + days / DAYS_OF_400_YEARS * 400);
    unsigned day = (unsigned)(days % DAYS_OF_400_YEARS);
    unsigned month = 0;
    while (day >= days_of_month(year, month)) {
        day -= days_of_month(year, month);
        month = (month + 1) % 12;
        year += month == 0;
    }
    return (struct date){year, month + 1, day + 1, second / 3600, second / 60 % 60, second % 60};
}

char *date_format(uint64_t ms, char text[DATE_TEXT_SIZE])
{
    struct date date = date_of(ms);
    return text_format(text, DATE_TEXT_SIZE, "%u-%02u-%02uT%02u:%02u:%02uZ", date.year, date.month,
                       date.day, date.hour, date.minute, date.second);
}
