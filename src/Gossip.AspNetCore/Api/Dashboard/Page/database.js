// What the page says when it shows a shared database instead of a node.
import { $ } from './dom.js';
import { table } from './upcoming.js';
import { count, plural } from './words.js';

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

export function summary({ seats }) {
  const running = seats.filter(({ state }) => state === 'running').length;
  return {
    state: running ? 'well' : 'away',
    title: `${count(running)} of ${plural(seats.length, 'instance')} ${
      running === 1 ? 'is' : 'are'} running.`,
    detail: 'Their own problems are not stored in the database.',
  };
}
