// Shows what the admin port tells: "status" (as `catena status --json`), "buckets" and "metrics". Everything that
// users or operators have named goes into the page as text, never as markup.
'use strict';

const STATUS_EVERY_MS = 2000;
const BUCKETS_EVERY_MS = 15000;
const POINTS = 150; // of each curve: five minutes
const COLUMNS = 64; // chains side by side
const CHAINS_SHOWN = 512;
const NODES_SHOWN = 24;
const BUCKETS_SHOWN = 200;
const DISK_HIGH = 0.85; // share of a disk in use from which it counts as nearly full
const DISKS_NAMED = 5;

const byId = (id) => document.getElementById(id);

function element(name, text, className) {
  const made = document.createElement(name);
  if (text !== undefined) made.textContent = text;
  if (className) made.className = className;
  return made;
}

function button(text, onClick) {
  const made = element('button', text);
  made.type = 'button';
  made.addEventListener('click', onClick);
  return made;
}

function many(count, one, more = one + 's') {
  return `${count} ${count === 1 ? one : more}`;
}

function bytes(value) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  let at = 0;
  while (value >= 1024 && at < units.length - 1) {
    value /= 1024;
    at++;
  }
  return `${value >= 100 || at === 0 ? Math.round(value) : value.toFixed(1)} ${units[at]}`;
}

function duration(seconds) {
  if (seconds >= 3600) return `${Math.floor(seconds / 3600)} h ${Math.floor(seconds / 60) % 60} min`;
  if (seconds >= 60) return `${Math.floor(seconds / 60)} min`;
  return `${Math.round(seconds)} s`;
}

function time(milliseconds) {
  return new Date(milliseconds).toLocaleString([], {dateStyle: 'medium', timeStyle: 'short'});
}

/* ---- health ---- */

/* What no chain's own trouble says. */
function plainReasons(state, hasTroubles) {
  const degraded = state.degraded;
  const reasons = [];
  if (!degraded.has_leader) reasons.push('The masters have no leader: no failover is possible, and no bucket can be created.');
  if (degraded.masters_unreachable > 0) reasons.push(`${many(degraded.masters_unreachable, 'master')} cannot be reached.`);
  if (degraded.nodes_not_alive > 0) reasons.push(`${many(degraded.nodes_not_alive, 'node')} not alive.`);
  if (degraded.chains_down > 0 && !hasTroubles)
    reasons.push(`${many(degraded.chains_down, 'chain')} down until a replica is back or failover has finished.`);
  if (degraded.chains_short > 0 && !hasTroubles)
    reasons.push(`${many(degraded.chains_short, 'chain')} under-replicated; ${degraded.chains_joining} resyncing.`);
  if (degraded.copies_damaged > 0) reasons.push(`${many(degraded.copies_damaged, 'replica')} corrupt.`);
  return reasons;
}

/* Chains with one trouble together: what it is, how long, what happens next, what to do. */
function troubles(state) {
  const groups = new Map();
  for (const chain of state.chains) {
    if (!chain.why) continue;
    const key = JSON.stringify([chain.why, chain.next, chain.advice]);
    const group = groups.get(key) || {chain, count: 0, since: 0};
    group.count++;
    group.since = Math.max(group.since, chain.since_ms);
    groups.set(key, group);
  }
  return [...groups.values()];
}

/* From 30 days before their end, as catena status has it. */
function endingCertificates(state) {
  const now = Date.now() / 1000;
  return state.certificates.filter((certificate) => certificate.until_s < now + 30 * 86400).map(({role, number, until_s}) => {
    const name = number ? `${role}-${number}` : role;
    const when = new Date(until_s * 1000).toISOString().slice(0, 10);
    return `The certificate of ${name} ${until_s <= now ? 'expired' : 'expires'} on ${when}: catena cert renew ${name}.pem, then SIGHUP.`;
  });
}

/* Large puts fail well before a node reaches its reserve and raises an alarm. Fullest first. */
function fullDisks(state) {
  const used = (node) => 1 - node.space_free / node.space_total;
  const full = state.nodes.filter((node) => node.state === 'alive' && node.space_total > 0 && used(node) >= DISK_HIGH)
    .sort((a, b) => used(b) - used(a));
  const reasons = full.slice(0, DISKS_NAMED).map((node) => `The disk of node ${node.id} is ${Math.floor(100 * used(node))} % full ` +
    `(${bytes(node.space_free)} free): delete objects, free space there, or add a node.`);
  if (full.length > DISKS_NAMED) reasons.push(`${many(full.length - DISKS_NAMED, 'more disk is', 'more disks are')} nearly full.`);
  return reasons;
}

function showHealth(state) {
  const reasons = byId('reasons');
  reasons.replaceChildren();
  const found = troubles(state);
  const disks = fullDisks(state);
  const certificates = endingCertificates(state);
  let grade = 'good';
  let verdict = 'All is well: every chain has all its replicas.';
  if (state.stop !== 'none') {
    grade = 'warn';
    verdict = {draining: 'The cluster is being stopped.', stopped: 'The cluster is stopped.', starting: 'The cluster is starting.'}[state.stop];
    if (state.stop_text) reasons.append(element('li', state.stop_text));
  } else if (!state.degraded.has_chains && state.degraded.has_leader) {
    grade = 'bad';
    verdict = 'Nothing can be stored yet: there are no chains.';
    reasons.append(element('li', 'Start the nodes, then create the chains: catena admin init'));
  } else if (!state.is_healthy) {
    grade = state.degraded.chains_down > 0 || !state.degraded.has_leader || state.alarms ? 'bad' : 'warn';
    verdict = grade === 'bad' ? 'Something needs attention.' : 'Degraded: all data is available, with less redundancy.';
  } else if (disks.length > 0 || certificates.length > 0) {
    grade = 'warn';
    verdict = `${disks.length > 0 ? 'Disk space is running out' : 'A certificate needs renewal'}, though every chain has all its replicas.`;
  }
  if (state.alarms) reasons.append(element('li', state.alarms));
  for (const reason of [...disks, ...certificates]) reasons.append(element('li', reason));
  for (const reason of plainReasons(state, found.length > 0)) if (state.stop === 'none') reasons.append(element('li', reason));
  for (const {chain, count, since} of found) {
    const item = element('li');
    item.append(element('b', count > 1 ? `Chain ${chain.chain} and ${count - 1} more: ` : `Chain ${chain.chain}: `));
    item.append(chain.why);
    if (since >= 1000) item.append(`, for ${duration(since / 1000)}`);
    item.append(`. ${chain.until_ms > 0 ? `For ${duration(chain.until_ms / 1000)} more: ` : 'Next: '}${chain.next}.`);
    reasons.append(item);
  }
  for (const advice of new Set(found.map(({chain}) => chain.advice).filter(Boolean))) {
    const item = element('li');
    item.append(element('b', 'To do: '), advice);
    reasons.append(item);
  }
  if (state.notices) reasons.append(element('li', state.notices));
  byId('health').className = grade;
  byId('verdict').textContent = verdict;
  document.title = grade === 'good' ? 'Catena' : `Catena: ${verdict}`;
}

/* ---- chains through nodes ---- */

function describe(chain) {
  const serving = chain.members.filter((member) => member.role !== 'joiner').map((member) => `node ${member.node}`);
  const joiner = chain.members.find((member) => member.role === 'joiner');
  return `Chain ${chain.chain}: ${serving.join(' → ')}${joiner ? `, node ${joiner.node} is resyncing` : ''}` +
    `${chain.is_frozen ? ', quiesced' : ''}.`;
}

function isOdd(chain) {
  return !chain.serves || chain.members.filter((member) => member.role !== 'joiner').length < chain.replicas;
}

let drawn = '';

function showChains(state) {
  const matrix = byId('matrix');
  const alive = new Map(state.nodes.map((node) => [node.id, node]));
  let chains = state.chains;
  let note = '';
  if (chains.length > CHAINS_SHOWN) {
    chains = chains.filter(isOdd).concat(chains.filter((chain) => !isOdd(chain))).slice(0, CHAINS_SHOWN);
    note = `${CHAINS_SHOWN} of ${state.chains.length} chains are shown, those in trouble first.`;
  }
  // Nodes with most to tell: all of them, where there is room.
  let nodes = state.nodes;
  if (nodes.length > NODES_SHOWN) {
    nodes = [...nodes].sort((a, b) => (a.state === 'alive') - (b.state === 'alive') || a.id - b.id).slice(0, NODES_SHOWN);
    note += ` ${NODES_SHOWN} of ${state.nodes.length} nodes are shown, those that are not alive first.`;
  }
  const now = JSON.stringify([chains.map((chain) => [chain.chain, chain.serves, chain.is_frozen, chain.replicas,
    chain.members.map((member) => [member.node, member.role, member.incarnation])]), nodes.map((node) => [node.id, node.state, node.incarnation])]);
  if (now === drawn) return; // what is pointed at stays
  drawn = now;
  matrix.replaceChildren();
  for (let from = 0; from < chains.length; from += COLUMNS) {
    const part = chains.slice(from, from + COLUMNS);
    const band = element('div', undefined, 'band');
    band.style.setProperty('--columns', Math.min(COLUMNS, chains.length));
    const columns = part.map(() => []);
    const add = (cell, chain, column) => {
      cell.addEventListener('pointerenter', () => {
        for (const other of matrix.querySelectorAll('.here')) other.classList.remove('here');
        for (const other of columns[column]) other.classList.add('here');
        byId('pointed').textContent = describe(chain);
      });
      band.append(cell);
    };
    const rest = () => {
      for (let i = part.length; i < Math.min(COLUMNS, chains.length); i++) band.append(element('span'));
    };
    band.append(element('span', part.length > 1 ? `${part[0].chain} … ${part[part.length - 1].chain}` : `${part[0].chain}`));
    part.forEach((chain, column) => add(element('i', undefined, `mark ${!chain.serves ? 'stands' : isOdd(chain) ? 'short' : ''}`), chain, column));
    rest();
    for (const node of nodes) {
      band.append(element('span', `node ${node.id}`));
      part.forEach((chain, column) => {
        const member = chain.members.find((one) => one.node === node.id);
        let kind = '';
        if (member) {
          const now = alive.get(member.node);
          kind = now.state !== 'alive' || now.incarnation !== member.incarnation ? 'down' : member.role;
        }
        const cell = element('i', undefined, kind);
        if (member) columns[column].push(cell);
        add(cell, chain, column);
      });
      rest();
    }
    matrix.append(band);
  }
  byId('pointed').textContent = note || 'Point at a chain to see its replicas.';
}

/* ---- what moves ---- */

function showMoves(state) {
  const list = byId('moves');
  const items = [];
  const moves = state.moves;
  const left = moves.chains_under_way + moves.chains_left;
  if (state.degraded.chains_joining > 0) items.push(`${many(state.degraded.chains_joining, 'resync')} in progress.`);
  if (left > 0) {
    items.push(`Rebalancing: ${moves.chains_done} done, ${left} to go` +
      `${moves.bytes_left > 0 ? `, about ${bytes(moves.bytes_left)}` : ''}` +
      `${moves.seconds_left > 0 ? `, ${duration(moves.seconds_left)} left` : ''}.`);
    if (!moves.is_on) items.push('Rebalancing is off, only drains continue: catena admin set rebalance on');
    else if (moves.waits_for) items.push(`No more moves start while ${moves.waits_for}.`);
  }
  if (moves.old_copies > 0) items.push(`${many(moves.old_copies, 'stale replica')} will be deleted.`);
  for (const scrub of state.scrubs) {
    if (scrub.is_running)
      items.push(`Node ${scrub.node} is scrubbing: ${scrub.chains_done} of ${many(scrub.chains, 'chain')}` +
        `${scrub.seconds_left > 0 ? `, ${duration(scrub.seconds_left)} left` : ''}.`);
    for (const damage of scrub.damages)
      if (damage.repair !== 'repaired') items.push(`Corruption on node ${scrub.node} in chain ${damage.chain}: ${damage.what}`);
  }
  if (items.length === 0) items.push('Nothing is in progress.');
  list.replaceChildren(...items.map((item) => element('li', item)));
}

/* ---- tables ---- */

function row(...cells) {
  const made = element('tr');
  made.append(...cells.map((cell) => (cell instanceof Node ? cell : element('td', cell))));
  return made;
}

function diskCell(node) {
  const cell = element('td');
  if (node.space_total === 0) return cell;
  const used = node.space_total - node.space_free;
  const meter = element('meter');
  meter.max = node.space_total;
  meter.value = used;
  meter.high = DISK_HIGH * node.space_total;
  meter.optimum = 0;
  cell.append(meter, `${bytes(node.space_free)} free of ${bytes(node.space_total)}`);
  return cell;
}

function nodeState(node) {
  if (node.state !== 'alive') {
    const left = node.maintenance_ms > 0 ? `, maintenance for ${duration(node.maintenance_ms / 1000)} more` : '';
    return element('td', node.state + left, node.maintenance_ms > 0 ? 'warn' : 'bad');
  }
  if (!node.is_draining) return element('td', 'alive');
  return element('td', node.chains_to_move > 0 ? `draining: ${many(node.chains_to_move, 'chain')} to go` : 'drained: it can be removed', 'warn');
}

function showTables(state) {
  const count = new Map();
  for (const chain of state.chains) for (const member of chain.members) count.set(member.node, (count.get(member.node) || 0) + 1);
  const scrubs = new Map(state.scrubs.map((scrub) => [scrub.node, scrub]));
  byId('nodes').tBodies[0].replaceChildren(...state.nodes.map((node) => {
    const scrub = scrubs.get(node.id);
    return row(`${node.id}`, node.address, nodeState(node), diskCell(node), element('td', `${count.get(node.id) || 0}`, 'number'), node.zone || '–', node.host || '–',
      scrub && scrub.last_ended_ms > 0 ? time(scrub.last_ended_ms) : '–');
  }));
  byId('masters').tBodies[0].replaceChildren(...state.masters.map((master) => row(`${master.id}`, master.address,
    element('td', master.is_leader ? 'leader' : master.is_reachable ? 'follower' : 'unreachable', master.is_reachable ? '' : 'bad'))));
}

function showBuckets(buckets) {
  byId('buckets').tBodies[0].replaceChildren(...buckets.slice(0, BUCKETS_SHOWN).map((bucket) => {
    const cell = element('td');
    cell.append(button(bucket.name, () => look(bucket.name, '')));
    const known = bucket.objects !== undefined; // not while nodes of an older release count
    return row(cell, element('td', known ? bucket.objects.toLocaleString() : '–', 'number'),
      element('td', known ? bytes(bucket.bytes) : '–', 'number'), time(bucket.created_ms));
  }));
  byId('more-buckets').textContent = buckets.length === 0 ? 'There is none yet: catena mb NAME' :
    buckets.length > BUCKETS_SHOWN ? `and ${buckets.length - BUCKETS_SHOWN} more` : '';
}

/* ---- this gateway's metrics ---- */

const curves = {rate: [], median: [], slow: [], in: [], out: [], failed: []};
let before = null;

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

/* Within the bucket of the histogram in which that part of the requests ends. */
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

function milliseconds(seconds) {
  if (seconds === null) return '–';
  return seconds >= 1 ? `${seconds.toFixed(1)} s` : `${(seconds * 1000).toFixed(seconds < 0.01 ? 1 : 0)} ms`;
}

function draw(id, value, text) {
  const points = curves[id];
  points.push(value);
  if (points.length > POINTS) points.shift();
  byId(id).textContent = text;
  const svg = byId(`${id}-line`);
  const top = Math.max(...points.filter((point) => point !== null), 1e-9);
  let line = svg.querySelector('polyline');
  if (!line) {
    svg.setAttribute('viewBox', `0 0 ${POINTS} 34`);
    svg.setAttribute('preserveAspectRatio', 'none');
    line = document.createElementNS('http://www.w3.org/2000/svg', 'polyline');
    svg.append(line);
  }
  line.setAttribute('points', points.map((point, at) =>
    `${POINTS - points.length + at},${(32 - (30 * (point || 0)) / top).toFixed(1)}`).join(' '));
}

function showMetrics(text) {
  const now = readMetrics(text);
  if (before !== null && now.requests >= before.requests) {
    const seconds = (now.at - before.at) / 1000;
    const per = (name) => (now[name] - before[name]) / seconds;
    const median = quantile(0.5, now, before);
    const slow = quantile(0.99, now, before);
    draw('rate', per('requests'), `${per('requests') < 10 ? per('requests').toFixed(1) : Math.round(per('requests'))} /s`);
    draw('median', median, milliseconds(median));
    draw('slow', slow, milliseconds(slow));
    draw('in', per('in'), `${bytes(per('in'))}/s`);
    draw('out', per('out'), `${bytes(per('out'))}/s`);
    draw('failed', per('failed'), `${per('failed').toFixed(per('failed') > 0 ? 1 : 0)} /s`);
  }
  before = now;
}

/* ---- asking ---- */

async function ask(path) {
  const answer = await fetch(path, {cache: 'no-store', signal: AbortSignal.timeout(40000)});
  const text = await answer.text();
  if (!answer.ok) throw new Error(text.trim() || `${path}: ${answer.status}`);
  return text;
}

function say(text, isStale) {
  byId('fresh').textContent = text;
  byId('fresh').classList.toggle('stale', isStale);
}

let told = null; // when the cluster last said something

async function refreshStatus() {
  try {
    const state = JSON.parse(await ask('status'));
    byId('cluster').textContent = `cluster ${state.cluster}`;
    showHealth(state);
    showChains(state);
    showMoves(state);
    showTables(state);
    told = new Date();
    say(`As of ${told.toLocaleTimeString()}`, false);
  } catch (error) {
    // What is on the page is old: say so, or a dead cluster looks well.
    byId('health').className = 'bad';
    byId('verdict').textContent = 'The state of the cluster is not known.';
    byId('reasons').replaceChildren(element('li', error.message));
    document.title = 'Catena: not known';
    say(told ? `No update since ${told.toLocaleTimeString()}` : 'No answer', true);
  }
  setTimeout(refreshStatus, STATUS_EVERY_MS);
}

async function refreshMetrics() {
  try {
    showMetrics(await ask('metrics'));
  } catch (error) {
    before = null; // refreshStatus says that nobody answers
  }
  setTimeout(refreshMetrics, STATUS_EVERY_MS);
}

async function refreshBuckets() {
  try {
    showBuckets(JSON.parse(await ask('buckets')).buckets);
  } catch (error) {
    byId('more-buckets').textContent = `Not known: ${error.message}`;
  }
  setTimeout(refreshBuckets, BUCKETS_EVERY_MS);
}

refreshStatus();
refreshMetrics();
refreshBuckets();
