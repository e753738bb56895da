// Numbers, times and sizes as people read them.
const whole = new Intl.NumberFormat('en');
const short = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });

export const count = (n) => whole.format(Math.round(n));
export const compact = (n) => (n < 10_000 ? count(n) : short.format(n));
export const clock = (time) => new Date(time).toLocaleTimeString('en-GB');
export const plural = (n, one, many = `${one}s`) => `${count(n)} ${n === 1 ? one : many}`;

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

/** Names in a sentence: three of them, then how many more. */
export function list(names) {
  if (names.length > 4) return `${names.slice(0, 3).join(', ')} and ${names.length - 3} more`;
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

export const shortDid = (did) => `…${did.slice(-6)}`;

/**
 * A short name for each address: what all share is left out. Nodes of one machine differ by port,
 * machines with one port by host. An address made from a key, of a node that cannot be dialled,
 * says nothing: its DID stands for it.
 */
export function names(nodes) {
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
