// A line chart that fills its box.
import {h} from '../ui/dom.js';

/** `points` is [[x, y]], each from 0 to 1. Without a label, the chart is hidden from screen readers. */
export function chart(points, label) {
  const format = (list) => list.map(([x, y]) => `${x.toFixed(4)},${(1 - y).toFixed(4)}`).join(' ');
  const role = label ? {role: 'img', 'aria-label': label} : {'aria-hidden': 'true'};
  return h('svg.chart', {viewBox: '0 0 1 1', preserveAspectRatio: 'none', ...role}, points.length > 1 && [
    h('polygon', {points: format([[points[0][0], 0], ...points, [points.at(-1)[0], 0]])}),
    h('polyline', {points: format(points)}),
  ]);
}

export const figure = (caption, value, ...more) => h('figure', h('figcaption', caption), h('b', value), more);
