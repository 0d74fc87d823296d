// The buttons for drain, maintenance and scrub. `path` is ['nodes', id] or ['hosts', name], and `subject` names it.
import {admin} from '../client/admin.js';
import {ask} from '../ui/dialog.js';
import {h} from '../ui/dom.js';
import {field, input, select} from '../ui/fields.js';
import {bytes, count} from '../ui/format.js';
import {actions, button, note} from '../ui/widgets.js';

async function askToDrain(path, subject) {
  const estimate = await admin('GET', [...path, 'drain']);
  const total = (member) => estimate.nodes.reduce((sum, node) => sum + node[member], 0);
  const fragments = total('slots') > 0 ? ` and ${count(total('slots'), 'slot')} of coding groups` : '';
  ask({
    title: `Drain ${subject}?`,
    content: [
      h('p', `This moves ${count(total('chains'), 'replica')}${fragments}, about ${bytes(total('bytes'))}, `,
        'to other nodes. The data stays available, and you can cancel the drain at any time.'),
      estimate.warnings.map((warning) => note(warning)),
    ],
    action: 'Drain',
    isDangerous: true,
    run: () => admin('PUT', [...path, 'drain']),
    done: 'Drain started.',
  });
}

const askToUndrain = (path, subject) => ask({
  title: `Undrain ${subject}?`,
  content: h('p', 'This cancels the drain. Rebalancing can then move replicas back.'),
  action: 'Undrain',
  run: () => admin('DELETE', [...path, 'drain']),
  done: 'Drain cancelled.',
});

function askForMaintenance(path, subject) {
  const length = input({type: 'number', min: 1, value: 1, required: true});
  const unit = select([[60, 'Minutes'], [3600, 'Hours']], 3600);
  ask({
    title: `Maintenance of ${subject}`,
    content: [
      h('p', 'If it goes down during this time, the cluster waits for it instead of re-replicating its data.'),
      h('div.row', field('Duration', length), field('Unit', unit)),
    ],
    action: 'Start',
    run: () => admin('PUT', [...path, 'maintenance'], {seconds: length.value * unit.value}),
    done: 'Maintenance started.',
  });
}

const askToEndMaintenance = (path, subject) => ask({
  title: `End the maintenance of ${subject}?`,
  content: h('p', 'If it is still down, its data can then be re-replicated to other nodes.'),
  action: 'End',
  run: () => admin('DELETE', [...path, 'maintenance']),
  done: 'Maintenance ended.',
});

export function nodeButtons(path, subject, nodes) {
  const offer = (text, askFor) => button(text, () => askFor(path, subject), {subject});
  return actions(
    nodes.every((node) => node.maintenance_ms > 0)
      ? offer('End maintenance', askToEndMaintenance)
      : offer('Maintenance', askForMaintenance),
    nodes.every((node) => node.is_draining) ? offer('Undrain', askToUndrain) : offer('Drain', askToDrain));
}

export function scrubButton({scrubs}) {
  const isActive = scrubs.some((scrub) => scrub.is_running || scrub.is_waiting);
  const action = isActive ? 'Stop' : 'Start';
  return button(`${action} scrub`, () => ask({
    title: `${action} scrubbing?`,
    content: h('p', 'A scrub reads and verifies all data on every node, and repairs the corruption that it finds.'),
    action,
    run: () => (isActive ? admin('DELETE', ['scrub']) : admin('POST', ['scrub'], {})),
    done: isActive ? 'Scrub stopped.' : 'Scrub started.',
  }));
}
