// What is shown in place of a view that needs an access key, or the admin right.
import {session, signIn} from '../client/session.js';
import {h, patch} from '../ui/dom.js';
import {field, input} from '../ui/fields.js';
import {heading, hint, note} from '../ui/widgets.js';

export function signInView(onSignedIn) {
  const id = input({required: true, autofocus: true, autocomplete: 'username'});
  const secret = input({required: true, type: 'password', autocomplete: 'current-password'});
  const problem = h('div');
  const onsubmit = (event) => {
    event.preventDefault();
    patch(problem, hint('Signing in…'));
    signIn(id.value.trim(), secret.value.trim()).then(onSignedIn, ({code, message}) => {
      patch(problem, note(code === 'SignatureDoesNotMatch' ? `The secret is wrong. (${code})` : message, 'bad'));
    });
  };
  return h('form.card.narrow', {onsubmit},
    heading('Sign in'),
    field('Access key', id),
    field('Secret', secret),
    problem,
    h('button.primary', 'Sign in'),
    hint('The secret stays in this tab. Sign out to remove it.'),
    !isSecureContext && note('This connection is not encrypted. Sign in only on a network that you trust.'));
}

export function needsAdminView() {
  return h('div.card.narrow', session.service.admin_api
    ? [heading('Administrators only'), h('p', `The access key ${session.key.id} does not have the admin right.`)]
    : [heading('The admin API is off'), h('p', 'Start the gateway with ', h('code', '--admin-api'), ' to use it.')]);
}
