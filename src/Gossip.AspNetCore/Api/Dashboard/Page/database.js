// What the page says when it shows a shared database instead of a node.
import { $ } from './dom.js';
import { table } from './upcoming.js';
import { plural } from './words.js';

export const nameOf = ({ name, network }) =>
  (network === 'default' ? name : `${name} (network ${network})`);

export const instances = (model) => table($('#instances'), model.database?.seats ?? [],
  ({ application, id }) => `${application} ${id}`,
  ({ application, id, state, address }) => [application ?? '–', id, state, address || '–']);

/** The faults are those of the viewer that reads the database. */
export const notes = ({ database, node }) => [
  ...node.faults.map((detail) =>
    ({ level: 'needs', key: detail, title: 'This view may be outdated.', detail })),
  ...database.notes.map((note) => {
    const [title, ...rest] = note.split(/(?<=\.) /);
    return { level: 'recovering', key: note, title, detail: rest.join(' ') };
  }),
];

/** A vacant seat stays for a while after a deployment, and is no instance that is down. */
export function summary({ seats }) {
  const running = seats.filter(({ state }) => state === 'running').length;
  const others = seats.filter(({ state }) => state !== 'running' && state !== 'vacant').length;
  return {
    state: others ? 'recovering' : running ? 'well' : 'away',
    title: running ? `${plural(running, 'instance is', 'instances are')} running.`
      : 'No instance is known to be running.',
    detail: (others ? `${plural(others, 'instance is', 'instances are')} silent or frozen. ` : '')
      + 'The database does not store the problems of instances.',
  };
}
