/* Latency over the share of operations that took no longer, both on logarithmic scales: what the
 * slowest one in a thousand waits for stands as far from the middle as it is rare. */
#include <math.h>

#include "base/text.h"
#include "tools/bench/bench.h"

enum {
    WIDTH = 960,
    HEIGHT = 540,
    LEFT = 84,
    TOP = 64,
    PLOT_WIDTH = 640,
    PLOT_HEIGHT = 410,
    LEGEND = LEFT + PLOT_WIDTH + 24,
    LINE = 22,
};

static const char *const colours[] = {"#1f77b4", "#ff7f0e", "#2ca02c", "#d62728", "#9467bd",
                                      "#8c564b", "#e377c2", "#5f6b7a", "#bcbd22", "#17becf"};

struct scale {
    double from; /* powers of ten, in microseconds */
    double to;
};

static bool has_curve(const struct bench_result *result)
{
    return result->samples > 1 && result->curve_us[BENCH_CURVE_POINTS - 1] > 0;
}

/* How far the curve goes: a share of which there is no single operation says nothing. */
static unsigned points_of(const struct bench_result *result)
{
    unsigned points = (unsigned)(log10((double)result->samples) * BENCH_CURVE_STEPS) + 1;
    return points < BENCH_CURVE_POINTS ? points : BENCH_CURVE_POINTS;
}

static struct scale scale_of(const struct bench_result *results, uint32_t count)
{
    struct scale scale = {.from = 9, .to = 1};
    for (uint32_t i = 0; i < count; i++) {
        if (!has_curve(&results[i]))
            continue;
        scale.from = fmin(scale.from, floor(log10(fmax(results[i].curve_us[0], 1))));
        scale.to = fmax(scale.to, ceil(log10(fmax(results[i].maximum_us, 10))));
    }
    if (scale.from >= scale.to)
        scale.from = scale.to - 1;
    return scale;
}

static double x_of(unsigned point)
{
    return LEFT + (double)PLOT_WIDTH * point / (BENCH_CURVE_POINTS - 1);
}

static double y_of(const struct scale *scale, double us)
{
    double part = (log10(fmax(us, 1)) - scale->from) / (scale->to - scale->from);
    return TOP + PLOT_HEIGHT * (1 - fmin(fmax(part, 0), 1));
}

static void draw_grid(const struct scale *scale, struct text *svg)
{
    static const char *const shares[] = {"0 %", "90 %", "99 %", "99.9 %", "99.99 %", "99.999 %"};
    static const char *const latencies[] = {"1 us",   "10 us", "100 us", "1 ms",  "10 ms",
                                            "100 ms", "1 s",   "10 s",   "100 s", "1000 s"};
    for (unsigned i = 0; i < sizeof shares / sizeof shares[0]; i++) {
        double x = x_of(i * BENCH_CURVE_STEPS);
        text_append(svg, "<path class='grid' d='M%.1f %d V%d'/>\n", x, TOP, TOP + PLOT_HEIGHT);
        text_append(svg, "<text x='%.1f' y='%d' text-anchor='middle'>%s</text>\n", x,
                    TOP + PLOT_HEIGHT + 20, shares[i]);
    }
    for (int power = (int)scale->from; power <= (int)scale->to && power < 10; power++) {
        double y = y_of(scale, pow(10, power));
        text_append(svg, "<path class='grid' d='M%d %.1f H%d'/>\n", LEFT, y, LEFT + PLOT_WIDTH);
        text_append(svg, "<text x='%d' y='%.1f' text-anchor='end'>%s</text>\n", LEFT - 8, y + 4,
                    latencies[power]);
    }
}

static void draw_curve(const struct scale *scale, const struct bench_result *result,
                       unsigned number, struct text *svg)
{
    const char *colour = colours[number % (sizeof colours / sizeof colours[0])];
    int y = TOP + 8 + (int)number * 2 * LINE;
    text_append(svg, "<polyline fill='none' stroke='%s' stroke-width='2' points='", colour);
    for (unsigned i = 0; i < points_of(result); i++)
        text_append(svg, "%.1f,%.1f ", x_of(i), y_of(scale, result->curve_us[i]));
    text_append(svg, "'><title>%s</title></polyline>\n", result->name);
    text_append(svg, "<path d='M%d %d h18' stroke='%s' stroke-width='4'/>\n", LEGEND, y - 4,
                colour);
    text_append(svg, "<text x='%d' y='%d'>%s</text>\n", LEGEND + 26, y, result->name);
    text_append(svg, "<text class='small' x='%d' y='%d'>%.0f/s%s, median %.0f us</text>\n",
                LEGEND + 26, y + 15, result->operations_per_second,
                result->rate > 0 ? " as asked" : "", result->p50_us);
}

void bench_plot(const struct bench_result *results, uint32_t count, struct text *svg)
{
    struct scale scale = scale_of(results, count);
    unsigned number = 0;
    for (uint32_t i = 0; i < count; i++)
        number += has_curve(&results[i]) ? 1u : 0u;
    int height = TOP + (int)number * 2 * LINE > HEIGHT ? TOP + (int)number * 2 * LINE : HEIGHT;
    text_append(
        svg,
        "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %d %d' width='%d' height='%d'>\n"
        "<style>text{font:13px "
        "sans-serif;fill:#222}.small{font-size:11px;fill:#555}.grid{stroke:#ddd}</style>\n"
        "<rect width='100%%' height='100%%' fill='#fff'/>\n"
        "<text x='%d' y='28' style='font-size:17px'>Latency of operations</text>\n"
        "<text class='small' x='%d' y='46'>share of operations at or below each latency; both "
        "scales are logarithmic</text>\n",
        WIDTH, height, WIDTH, height, LEFT, LEFT);
    draw_grid(&scale, svg);
    number = 0;
    for (uint32_t i = 0; i < count; i++)
        if (has_curve(&results[i]))
            draw_curve(&scale, &results[i], number++, svg);
    text_append(svg, "</svg>\n");
}
