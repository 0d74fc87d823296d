// The view of the nodes by host, the masters and the replicas. It needs no sign-in.
import {session} from '../client/session.js';
import {h, patch} from '../ui/dom.js';
import {bytes, count, duration, time} from '../ui/format.js';
import {actions, badge, card, heading, hint, name, table, usageBar} from '../ui/widgets.js';
import {healthCard} from './health.js';
import {nodeButtons} from './operations.js';
import {replicasCard} from './replicas.js';
import {health, watchStatus} from './status.js';

function nodeState(node) {
  const inMaintenance = node.maintenance_ms > 0;
  const left = node.chains_to_move + node.slots_to_move;
  const drain = left > 0 ? `draining, ${left} to go` : 'drained';
  return actions(
    badge(node.state, node.state === 'alive' ? 'good' : inMaintenance ? 'warn' : 'bad'),
    inMaintenance && badge(`maintenance, ${duration(node.maintenance_ms / 1000)}`, 'warn'),
    node.is_draining && badge(drain, 'warn'));
}

function nodeRow(node) {
  const {space_total: total, space_free: free} = node;
  return [
    [`Node ${node.id}`, hint(node.address, node.zone && [', zone ', name(node.zone)])],
    nodeState(node),
    total > 0 && usageBar(total - free, total, `${bytes(free)} free of ${bytes(total)}`),
    node.replicas,
    time(node.scrubbedMs),
    session.isAdmin && nodeButtons(['nodes', node.id], `node ${node.id}`, [node]),
  ];
}

function hostCard({host, nodes_alive: alive, replicas}, nodes) {
  const title = host || 'Unknown host';
  const columns = ['Node', 'State', 'Disk', 'Replicas.number', 'Last scrub'];
  return h('section.card.host', {'aria-label': title},
    h('div.heading',
      h('div', h('h2', name(title)), hint(`${alive} of ${count(nodes.length, 'node')} alive, `,
        count(replicas, 'replica'))),
      session.isAdmin && host && nodes.length > 1 && nodeButtons(['hosts', host], `host ${host}`, nodes)),
    table(session.isAdmin ? [...columns, 'Actions.buttons'] : columns, nodes.map(nodeRow)));
}

function hostCards(status) {
  const replicas = new Map();
  for (const {node} of status.chains.flatMap((chain) => chain.members))
    replicas.set(node, (replicas.get(node) ?? 0) + 1);
  const scrubbed = new Map(status.scrubs.map((scrub) => [scrub.node, scrub.last_ended_ms]));
  const nodes = new Map(status.nodes.map((node) =>
    [node.id, {...node, replicas: replicas.get(node.id) ?? 0, scrubbedMs: scrubbed.get(node.id)}]));
  return status.by_host.map((host) => hostCard(host, host.nodes.map((id) => nodes.get(id))));
}

function masterRow(master) {
  const role = master.is_leader ? badge('leader', 'good') : badge('follower');
  return [`Master ${master.id}`, master.address, master.is_reachable ? role : badge('unreachable', 'bad')];
}

export function hostsView(_, signal) {
  const verdict = h('div');
  const hosts = h('div.stack');
  watchStatus((status) => {
    patch(verdict, health().grade !== 'good' && healthCard(health()));
    if (!status) return;
    const masters = table(['Master', 'Address', 'State'], status.masters.map(masterRow));
    patch(hosts, hostCards(status), card('Masters', masters));
  }, signal);
  return [heading('Hosts'), verdict, hosts, replicasCard(signal)];
}
