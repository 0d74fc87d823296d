// The map of replicas: a row for each node, a column for each chain.
import {h, patch} from '../ui/dom.js';
import {card, hint} from '../ui/widgets.js';
import {watchStatus} from './status.js';

const BAND_COLUMNS = 64;
const CHAINS_MAX = 512;
const NODES_MAX = 24;
const LEGEND = {
  head: 'head, orders writes', middle: 'middle', tail: 'tail, answers reads', joiner: 'resyncing', down: 'down',
};

const serving = (chain) => chain.members.filter((member) => member.role !== 'joiner');
const gradeOf = (chain) => (!chain.serves ? 'bad' : serving(chain).length < chain.replicas ? 'warn' : '');

/** At most `limit` items. If some must be left out, those in trouble come first. */
function limited(items, limit, isInTrouble) {
  if (items.length <= limit) return items;
  return [...items.filter(isInTrouble), ...items.filter((item) => !isInTrouble(item))].slice(0, limit);
}

function describe(chain) {
  const joiner = chain.members.find((member) => member.role === 'joiner');
  return `Chain ${chain.chain}: ${serving(chain).map((member) => `node ${member.node}`).join(' → ')}` +
    `${joiner ? `, node ${joiner.node} is resyncing` : ''}${chain.is_frozen ? ', quiesced' : ''}.`;
}

function roleOf(node, chain) {
  const member = chain.members.find((found) => found.node === node.id);
  if (!member) return '';
  return node.state === 'alive' && node.incarnation === member.incarnation ? member.role : 'down';
}

function band(columns, nodes) {
  return h('div.band',
    h('div.labels', h('i.mark'), nodes.map((id) => h('span', `node ${id}`))),
    columns.map(({text, grade, roles}) =>
      h('div.chain', {'data-text': text}, h(`i.mark.${grade}`), roles.map((role) => h(`i.${role}`)))));
}

export function replicasCard(signal) {
  const caption = h('p.hint', {role: 'status'}, 'Point at a chain, or use the arrow keys, to see its replicas.');
  const omitted = hint();
  const map = h('div.map', {tabindex: 0, role: 'group', 'aria-label': 'Chains'});
  let chosen = null;
  let drawn = '';
  const choose = (column) => {
    if (!column) return;
    chosen?.classList.remove('chosen');
    chosen = column;
    chosen.classList.add('chosen');
    patch(caption, chosen.dataset.text);
  };
  map.onpointerover = (event) => choose(event.target.closest('.chain'));
  map.onkeydown = (event) => {
    const columns = [...map.querySelectorAll('.chain')];
    const step = {ArrowLeft: -1, ArrowRight: 1}[event.key];
    if (step) choose(columns[columns.indexOf(chosen) + step]);
  };
  watchStatus((status) => {
    if (!status) return;
    const nodes = limited(status.nodes, NODES_MAX, (node) => node.state !== 'alive');
    const ids = nodes.map((node) => node.id);
    const columns = limited(status.chains, CHAINS_MAX, gradeOf).map((chain) =>
      ({text: describe(chain), grade: gradeOf(chain), roles: nodes.map((node) => roleOf(node, chain))}));
    patch(omitted, (nodes.length < status.nodes.length || columns.length < status.chains.length) &&
      `Showing ${nodes.length} of ${status.nodes.length} nodes and ${columns.length} of ${status.chains.length} ` +
      'chains, those in trouble first.');
    const content = JSON.stringify([ids, columns]);
    if (content === drawn) return;
    drawn = content;
    patch(map, Array.from({length: Math.ceil(columns.length / BAND_COLUMNS)},
      (_, index) => band(columns.slice(index * BAND_COLUMNS, (index + 1) * BAND_COLUMNS), ids)));
    choose(chosen);
  }, signal);
  const legend = h('p.legend', Object.entries(LEGEND).map(([role, text]) => h('span', h(`i.${role}`), text)));
  return card('Replicas by node', legend, map, caption, omitted);
}
