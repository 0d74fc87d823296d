// The throughput and latency of this gateway, from the differences between two readings of its metrics.
import {getPublic} from '../client/http.js';
import {h, patch} from '../ui/dom.js';
import {bytes} from '../ui/format.js';
import {poll} from '../ui/route.js';
import {card} from '../ui/widgets.js';
import {chart, figure} from './chart.js';

const REFRESH_MS = 2000;
const SAMPLES_MAX = 150; // five minutes

const perSecond = (rate) => `${rate.toFixed(rate > 0 && rate < 10 ? 1 : 0)} /s`;
const bytesPerSecond = (rate) => `${bytes(rate)}/s`;
const latency = (s) => (s >= 1 ? `${s.toFixed(1)} s` : `${(s * 1000).toFixed(s < 0.01 ? 1 : 0)} ms`);
const rateOf = (counter) => (now, old) => (1000 * (now[counter] - old[counter])) / (now.at - old.at);

const SERIES = [
  {caption: 'Requests', format: perSecond, measure: rateOf('requests')},
  {caption: 'Failed (5xx)', format: perSecond, measure: rateOf('failed')},
  {caption: 'Median latency', format: latency, measure: (now, old) => quantile(0.5, now, old)},
  {caption: 'p99 latency', format: latency, measure: (now, old) => quantile(0.99, now, old)},
  {caption: 'Received', format: bytesPerSecond, measure: rateOf('in')},
  {caption: 'Sent', format: bytesPerSecond, measure: rateOf('out')},
].map((series) => ({...series, values: []}));

const figures = h('div.figures');

function readMetrics(text) {
  const sums = {at: performance.now(), requests: 0, failed: 0, in: 0, out: 0, bounds: new Map()};
  for (const line of text.split('\n')) {
    const match = /^(\w+)(?:\{(.*)\})? (\S+)$/.exec(line);
    if (!match) continue;
    const [, name, labels, written] = match;
    const value = Number(written);
    if (name === 'catena_gateway_requests_total') {
      sums.requests += value;
      if (labels.includes('status="5xx"')) sums.failed += value;
    } else if (name === 'catena_gateway_received_bytes_total') {
      sums.in += value;
    } else if (name === 'catena_gateway_sent_bytes_total') {
      sums.out += value;
    } else if (name === 'catena_gateway_request_seconds_bucket') {
      const bound = /le="([^"]+)"/.exec(labels)[1];
      const seconds = bound === '+Inf' ? Infinity : Number(bound);
      sums.bounds.set(seconds, (sums.bounds.get(seconds) || 0) + value);
    }
  }
  return sums;
}

/** Interpolates within a bucket of the histogram. Returns null if there were no requests. */
function quantile(part, now, old) {
  const bounds = [...now.bounds.keys()].sort((a, b) => a - b);
  const counts = bounds.map((bound) => now.bounds.get(bound) - (old.bounds.get(bound) || 0));
  const all = counts[counts.length - 1];
  if (!(all > 0)) return null;
  const wanted = part * all;
  const at = counts.findIndex((count) => count >= wanted);
  const low = at === 0 ? 0 : bounds[at - 1];
  if (bounds[at] === Infinity) return low;
  const under = at === 0 ? 0 : counts[at - 1];
  return low + ((bounds[at] - low) * (wanted - under)) / (counts[at] - under);
}

function seriesFigure({caption, format, values}) {
  const top = Math.max(...values) || 1;
  const points = values.map((value, index) => [index / (values.length - 1), (value ?? 0) / top]);
  return figure(caption, values.at(-1) === null ? '–' : format(values.at(-1)), chart(points));
}

export function startTraffic() {
  let old = null;
  poll(REFRESH_MS, async () => {
    const now = await getPublic('metrics').then(({text}) => readMetrics(text), () => null);
    const isContinuous = now && old && now.requests >= old.requests; // a restart resets the counters
    for (const series of SERIES)
      series.values = [...series.values, isContinuous ? series.measure(now, old) : null].slice(-SAMPLES_MAX);
    old = now;
    patch(figures, SERIES.map(seriesFigure));
  });
}

export const trafficCard = () => card('Requests to this gateway', figures);
