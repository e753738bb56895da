// Numbers, times and sizes as people read them.
const whole = new Intl.NumberFormat('en');
const short = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });

export const count = (n) => whole.format(Math.round(n));
export const compact = (n) => (n < 10_000 ? count(n) : short.format(n));
export const clock = (time) => new Date(time).toLocaleTimeString('en-GB');
export const dateTime = (time) => new Date(time).toLocaleString('sv');
export const plural = (n, one, many = `${one}s`) => `${count(n)} ${n === 1 ? one : many}`;
export const capital = (text) => text[0].toUpperCase() + text.slice(1);

export function bytes(n) {
  const units = ['B', 'kB', 'MB', 'GB', 'TB'];
  const at = n < 1 ? 0 : Math.min(4, Math.floor(Math.log10(n) / 3));
  const value = n / 1000 ** at;
  return `${value < 10 && at ? value.toFixed(1) : Math.round(value)} ${units[at]}`;
}

export function span(milliseconds) {
  const seconds = Math.max(0, Math.round(milliseconds / 1000));
  if (seconds < 90) return `${seconds} s`;
  if (seconds < 5400) return `${Math.round(seconds / 60)} min`;
  if (seconds < 172_800) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86_400)} days`;
}

export const relative = (time, now) =>
  (time > now ? `in ${span(time - now)}` : `due for ${span(now - time)}`);

export const attemptsOf = ({ attempts, nextAttempt }, now) =>
  plural(attempts, 'attempt') + (nextAttempt ? `, the next ${relative(nextAttempt, now)}` : '');

export const waitingOf = ({ lagMessages, lagIsEstimate }) =>
  `${lagIsEstimate ? 'about ' : ''}${plural(lagMessages, 'waiting message')}`;

/** A notice of the node begins with its group, which the page has already named. */
export const causeOf = (notice) => notice.replace(/^Consumer group '[^']+' of '[^ ]+': /, '');

/** Names in a sentence: three of them, then how many more. */
export function list(names) {
  if (names.length > 4) return `${names.slice(0, 3).join(', ')} and ${names.length - 3} more`;
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/** Keeps both ends, because the names of instances often differ only in their last characters. */
export function shorten(text, most) {
  const letters = [...text];
  if (letters.length <= most) return text;
  const end = Math.floor(most / 2);
  return `${letters.slice(0, most - end - 1).join('')}…${letters.slice(-end).join('')}`;
}

export const shortDid = (did) => `…${did.slice(-6)}`;

/**
 * What to call each node. A node chooses its own name, so one that several use is followed by the
 * end of the DID. A node without a name is called by its address.
 */
export function names(nodes) {
  const all = shortAddresses(nodes);
  const named = new Map(nodes.map(({ did, name }) => [did, did && name]));
  for (const [did, name] of named) if (name) all.set(did, name);
  const uses = new Map();
  for (const name of all.values()) uses.set(name, (uses.get(name) ?? 0) + 1);
  for (const [did, name] of named)
    if (name && uses.get(name) > 1) all.set(did, `${name} ${shortDid(did)}`);
  return all;
}

/**
 * A short form of each address: what all share is left out. Nodes of one machine differ by port,
 * machines with one port by host. An address made from a key, of a node that cannot be dialled,
 * says nothing: its DID stands for it.
 */
function shortAddresses(nodes) {
  const parts = nodes.map(({ did, address }) => {
    const colon = address?.lastIndexOf(':') ?? -1;
    const host = address?.slice(0, colon);
    const dialled = colon > 0 && host.length < 40;
    return { did, address, host, port: address?.slice(colon), dialled };
  });
  const dialled = parts.filter((part) => part.dialled);
  const same = (field) => dialled.every((part) => part[field] === dialled[0][field]);
  const [oneHost, onePort] = [same('host'), same('port')];
  return new Map(parts.map(({ did, address, host, port, dialled: shown }) => {
    const short = oneHost === onePort ? address : oneHost ? port : host;
    return [did ?? address, shown ? short : shortDid(did ?? address ?? '')];
  }));
}
