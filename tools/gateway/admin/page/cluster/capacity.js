// The card with the cluster's capacity and its trend.
import {getPublicJson} from '../client/http.js';
import {h, patch} from '../ui/dom.js';
import {bytes, count, time} from '../ui/format.js';
import {poll} from '../ui/route.js';
import {card, hint, usageBar} from '../ui/widgets.js';
import {chart, figure} from './chart.js';
import {watchStatus} from './status.js';

const REFRESH_MS = 60000;
const FORECAST_DAYS_MAX = 365;

function forecast(days) {
  if (days === null) return '–';
  if (days > FORECAST_DAYS_MAX) return 'over a year';
  return days < 1 ? 'under a day' : count(Math.round(days), 'day');
}

function history(samples) {
  const [first, last] = [samples[0], samples.at(-1)];
  if (samples.length < 2 || last.time_ms <= first.time_ms) return hint('The trend appears once there are two samples.');
  const top = Math.max(1, ...samples.map((sample) => sample.used_bytes));
  const points = samples.map((sample) =>
    [(sample.time_ms - first.time_ms) / (last.time_ms - first.time_ms), sample.used_bytes / top]);
  return h('div.trend',
    h('div.axis', h('span', bytes(top))),
    chart(points, `Used space went from ${bytes(first.used_bytes)} to ${bytes(last.used_bytes)}`),
    h('div.axis', h('span', time(first.time_ms)), h('span', time(last.time_ms))));
}

export function capacity({used_bytes: used, usable_bytes: usable}, trend) {
  const growth = trend?.bytes_per_day ?? null;
  return [
    h('div.figures',
      figure('Used', bytes(used)),
      figure('Usable after replication', usable ? bytes(usable) : '–'),
      figure('Growth per day', growth === null ? '–' : `${growth < 0 ? '−' : '+'}${bytes(Math.abs(growth))}`),
      figure('Full in', forecast(trend?.days_until_full ?? null))),
    usable > 0 && usageBar(used, usable, `${Math.floor(100 * used / usable)} % used`),
    trend ? history(trend.samples) : hint('The trend is not known.'),
  ];
}

export function capacityCard(signal) {
  const body = h('div.body');
  let status = null;
  let trend = null;
  const draw = () => patch(body, status && capacity(status, trend));
  watchStatus((latest) => {
    status = latest;
    draw();
  }, signal);
  poll(REFRESH_MS, async () => {
    trend = await getPublicJson('capacity').catch(() => null);
    draw();
  }, signal);
  return card('Capacity', body);
}
