// The card with a bucket's erasure coding. A change is planned first, to show which losses the objects then survive.
import {admin} from '../client/admin.js';
import {ask} from '../ui/dialog.js';
import {h} from '../ui/dom.js';
import {field, input} from '../ui/fields.js';
import {bytes, count, duration} from '../ui/format.js';
import {actions, button, facts, hint, loadedCard, note} from '../ui/widgets.js';

const MIB = 1024 ** 2;
const HOUR_S = 3600;

const losses = ({disks, hosts}) => `The loss of ${count(disks, 'disk')} or ${count(hosts, 'host')}`;
const planOf = (bucket, policy) => admin('POST', ['buckets', bucket, 'coding', 'plan'], policy);

function askToApply(plan, policy, after) {
  const isOff = policy.shape === 'off';
  ask({
    title: isOff ? 'Turn erasure coding off?' : `Code ${plan.bucket} as ${plan.shape}?`,
    content: [
      h('p', isOff
        ? `${bytes(plan.coded_bytes)} return to replicas in the background, and then take more space.`
        : 'Objects are converted in the background. Gateways and clients before release 0.5.0 cannot read them then.'),
      facts([['Survives today', losses(plan.tolerance_before)], ['Survives then', losses(plan.tolerance)]]),
      plan.warnings.map((warning) => note(warning)),
    ],
    action: 'Apply',
    isDangerous: plan.warnings.length > 0,
    run: () => admin('PATCH', ['buckets', plan.bucket, 'coding'], policy),
    done: 'Erasure coding saved.',
    after,
  });
}

/** A field for `value` in multiples of `unit`. If it is left empty, the masters keep theirs or choose the default. */
function amount(value, unit) {
  const control = input({type: 'number', min: 0, step: 'any', value: value === undefined ? '' : value / unit});
  return {control, read: () => (control.value === '' ? undefined : Math.round(control.value * unit))};
}

function askForPolicy(bucket, current, after) {
  const shape = input({required: true, value: current.shape ?? '4+2'});
  const size = amount(current.min_bytes, MIB);
  const age = amount(current.after_s, HOUR_S);
  const policy = () => ({shape: shape.value.trim(), min_bytes: size.read(), after_s: age.read()});
  ask({
    title: 'Erasure coding',
    content: [
      field('Shape', shape, 'Data and parity fragments. 4+2 needs six nodes, and takes 1.5 bytes per byte.'),
      h('div.row', field('Minimum size in MiB', size.control), field('Minimum age in hours', age.control)),
      hint('Smaller and younger objects stay replicated. An empty field keeps the last value, or the default.'),
    ],
    action: 'Review',
    run: async () => ({plan: await planOf(bucket, policy())}),
    after: ({plan}) => askToApply(plan, policy(), after),
  });
}

export const bucketCodingCard = (bucket) => loadedCard('Erasure coding', async (reload) => {
  const coding = await admin('GET', ['buckets', bucket, 'coding']);
  const isOn = coding.shape !== 'off';
  const turnOff = async () => askToApply(await planOf(bucket, {shape: 'off'}), {shape: 'off'}, reload);
  const subject = 'erasure coding';
  return [
    facts([
      ['Shape', isOn ? coding.shape : 'Off'],
      ['Objects', isOn && `At least ${bytes(coding.min_bytes)}, after ${duration(coding.after_s)}`],
      ['Survives', losses(coding.tolerance)],
      ['Coded', coding.coded_bytes > 0 && `${bytes(coding.coded_bytes)} in ${bytes(coding.fragment_bytes)}`],
      ['Backlog', coding.backlog_bytes > 0 && bytes(coding.backlog_bytes)],
    ]),
    actions(
      button('Edit', () => askForPolicy(bucket, isOn ? coding : {}, reload), {subject}),
      isOn && button('Turn off', turnOff, {subject})),
  ];
});
