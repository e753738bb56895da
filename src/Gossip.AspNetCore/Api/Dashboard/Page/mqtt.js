// The MQTT listeners of this node. The section is hidden if there is none.
import { $, el, keyed, say } from './dom.js';
import { count, plural } from './words.js';

export function mqtt(root, model) {
  const listeners = model.all('mqtt/');
  root.hidden = listeners.length === 0;
  keyed($('ul', root), listeners, ({ topic }) => topic, () => el('li', {}, el('dl'), el('p')),
    (li, listener) => {
      keyed($('dl', li), numbers(listener), ([label]) => label,
        ([label]) => el('div', {}, el('dt', {}, label), el('dd')),
        (div, [, value]) => say($('dd', div), value));
      say($('p', li), remarks(listener).join(' '));
    });
}

const numbers = ({ topic, figures, refusals }) => [
  ['topic', topic],
  ...[
    ['connections', figures.connections],
    ['sessions on all nodes', figures.sessions],
    ['subscriptions', figures.subscriptions],
    ['clients catching up', figures.catching_up],
    ['messages received', figures['messages.received']],
    ['messages sent', figures['messages.sent']],
    ['refusals', Object.values(refusals).reduce((sum, times) => sum + times, 0)],
  ].map(([label, value]) => [label, count(value ?? 0)]),
];

function remarks({ figures, refusals }) {
  const reasons = Object.entries(refusals)
    .filter(([, times]) => times > 0)
    .sort(([, a], [, b]) => b - a)
    .map(([reason, times]) => `${reason.replaceAll('-', ' ')} (${count(times)})`);
  const { 'sessions.overtaken': overtaken, answers_without_copy: alone } = figures;
  return [
    overtaken && `${plural(overtaken, 'session')} missed messages that retention had deleted.`,
    alone && `The node gave ${plural(alone, 'acknowledgement')} without a copy on a peer.`,
    reasons.length && `Reasons for refusals: ${reasons.join(', ')}.`,
  ].filter(Boolean);
}
