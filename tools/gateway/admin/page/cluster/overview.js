// The first view: health, capacity, traffic and background work. It needs no sign-in.
import {session} from '../client/session.js';
import {h, patch} from '../ui/dom.js';
import {bytes, count, duration} from '../ui/format.js';
import {actions, card, heading, hint} from '../ui/widgets.js';
import {capacityCard} from './capacity.js';
import {codingCard} from './coding.js';
import {healthCard} from './health.js';
import {scrubButton} from './operations.js';
import {health, watchStatus} from './status.js';
import {trafficCard} from './traffic.js';

const timeLeft = ({seconds_left: seconds}) => (seconds > 0 ? `, ${duration(seconds)} left` : '');

function* activities({degraded, moves, split, scrubs, coding}) {
  const movesLeft = moves.chains_under_way + moves.chains_left;
  if (degraded.chains_joining > 0) yield `${count(degraded.chains_joining, 'resync')} in progress.`;
  if (movesLeft > 0) {
    const size = moves.bytes_left > 0 ? `, about ${bytes(moves.bytes_left)}` : '';
    yield `Rebalancing: ${moves.chains_done} done, ${movesLeft} to go${size}${timeLeft(moves)}.`;
    if (!moves.is_on) yield 'Rebalancing is off, only drains continue: catena admin set rebalance on';
    else if (moves.waits_for) yield `No more moves start while ${moves.waits_for}.`;
  }
  if (coding?.slots_rebuilding > 0)
    yield `Rebuilding or moving ${count(coding.slots_rebuilding, 'slot')}, about ${bytes(coding.rebuild_bytes)}.`;
  if (coding?.backlog_bytes > 0) yield `Erasure coding has ${bytes(coding.backlog_bytes)} left to convert.`;
  if (moves.old_copies > 0) yield `${count(moves.old_copies, 'stale replica')} will be deleted.`;
  if (split.is_running) yield `Splitting into ${count(split.chains_wanted, 'chain')}${timeLeft(split)}.`;
  for (const scrub of scrubs) {
    const progress = `${scrub.chains_done} of ${count(scrub.chains, 'chain')}${timeLeft(scrub)}`;
    if (scrub.is_running) yield `Node ${scrub.node} is scrubbing: ${progress}.`;
    for (const {repair, chain, what} of scrub.damages) {
      const place = chain === 0xffffffff ? 'its files' : `chain ${chain}`;
      if (!['repaired', 'given-up', 'unverified'].includes(repair)) yield `Corruption on node ${scrub.node} in ${place}: ${what}`;
    }
  }
}

export function overviewView(_, signal) {
  const summary = hint();
  const verdict = h('div');
  const coding = h('div', {hidden: true});
  const work = h('div.body');
  watchStatus((status) => {
    patch(verdict, healthCard(health()));
    if (!status) return;
    coding.hidden = !status.coding;
    patch(coding, status.coding && codingCard(status.coding));
    const sizes = ['master', 'node', 'chain'].map((noun) => count(status[`${noun}s`].length, noun));
    const lines = [...activities(status)].map((text) => h('li', text));
    patch(summary, [...sizes, `cluster ${status.cluster}`].join(' · '));
    patch(work, lines.length > 0 ? h('ul', lines) : hint('Nothing is in progress.'),
      session.isAdmin && actions(scrubButton(status)));
  }, signal);
  return [
    h('div', heading('Overview'), summary),
    verdict,
    capacityCard(signal),
    coding,
    trafficCard(),
    card('Resyncs, rebalancing and scrubs', work),
  ];
}
