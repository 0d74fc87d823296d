// The verdict on the cluster, with one line for each cause of trouble.
import {h} from '../ui/dom.js';
import {badge} from '../ui/widgets.js';
import {GRADES} from './status.js';

const sentence = (text) => (/[.!?]$/.test(text) ? text : `${text}.`);
const capitalized = (text) => text.charAt(0).toUpperCase() + text.slice(1);

const causeLine = ({severity, text, next, advice}) => h('li',
  badge(severity, GRADES[severity]),
  h('p', sentence(capitalized(text)), next && ` Next: ${sentence(next)}`, advice && [h('b', ' To do: '), advice]));

export const healthCard = ({grade, verdict, causes}) =>
  h(`section.card.verdict.${grade}`, {'aria-label': 'Health'}, h('h2', verdict), h('ul.causes', causes.map(causeLine)));
