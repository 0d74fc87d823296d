// The card with the cluster's erasure coding.
import {h} from '../ui/dom.js';
import {bytes, count} from '../ui/format.js';
import {card, hint} from '../ui/widgets.js';
import {figure} from './chart.js';

function marginText(margin) {
  if (margin < 0) return 'Some coded objects cannot be read.';
  if (margin === 0) return 'The loss of one more node can make coded objects unreadable.';
  return `The fragments of every object survive the loss of ${count(margin, 'more node')}.`;
}

export const codingCard = (coding) => card('Erasure coding',
  h('div.figures',
    figure('Coded', bytes(coding.coded_bytes)),
    figure('Space saved', bytes(coding.saved_bytes)),
    figure('Backlog', bytes(coding.backlog_bytes)),
    figure('Smallest margin', String(coding.margin ?? '–'))),
  coding.margin !== null && hint(marginText(coding.margin)),
  !coding.is_known && hint('Some chains are still counting, so the sizes may be too low.'));
