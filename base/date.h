/* Calendar dates in UTC, for cores, which have no time.h. Times are milliseconds since 1970. */
#ifndef CATENA_BASE_DATE_H
#define CATENA_BASE_DATE_H

#include <stdint.h>

struct date {
    unsigned year;
    unsigned month; /* from 1 */
    unsigned day;   /* from 1 */
    unsigned hour;
    unsigned minute;
    unsigned second;
};

enum { DATE_TEXT_SIZE = 32 };

struct date date_of(uint64_t ms);
/* As in RFC 3339. Returns text. */
char *date_format(uint64_t ms, char text[DATE_TEXT_SIZE]);

#endif
