// The node's side: a stream of what changes, and commands. After any failure it connects again.
const API = new URL('..', location.href);
const TOKEN = 'gossip-token';

/** A node tells something at least every 10 s. */
const SILENCE = 15_000;
const RETRY = 1000;

const sleep = (milliseconds) => new Promise((done) => setTimeout(done, milliseconds));

const headers = () => {
  const token = sessionStorage.getItem(TOKEN);
  return token ? { Authorization: `Bearer ${token}` } : {};
};

const SIGNED_OUT = { error: 'signed-out', message: 'Reload the page to sign in again.' };

/** A header cannot carry other characters, so the browser would not even send the request. */
const isSendable = (token) => /^[ -~]*$/.test(token ?? '');

/** An application that embeds the node refuses in its own way, often with a sign-in redirect. */
const isRefused = (answer) =>
  answer.type === 'opaqueredirect' || [401, 403].includes(answer.status);

async function refusalOf(answer) {
  const said = await answer.json().catch(() => null);
  return said?.error && said.message ? said : SIGNED_OUT;
}

export const hasToken = () => Boolean(sessionStorage.getItem(TOKEN));

/** An empty token signs out. The reload keeps the address, and drops all that the last user saw. */
export function useToken(token) {
  sessionStorage.setItem(TOKEN, token.trim());
  location.reload();
}

/**
 * Follows the node until it refuses. The handlers are: changes(values, isFirst), access(rights),
 * lost(), refused({ error, message }). A hidden page holds no connection.
 */
export async function follow(on) {
  if (!isSendable(sessionStorage.getItem(TOKEN))) return on.refused({ error: 'token-unknown' });
  for (;;) {
    if (document.hidden)
      await new Promise((shown) =>
        document.addEventListener('visibilitychange', shown, { once: true }));
    const { refusal, isOver } = await read(on).catch(() => ({}));
    if (refusal) return on.refused(refusal);
    if (!document.hidden) {
      if (!isOver) on.lost();
      await sleep(RETRY);
    }
  }
}

/**
 * Reads one stream to its end. Returns the node's refusal of the token, or whether a stream that
 * had begun is over: then the next attempt tells why. Throws when the connection breaks.
 */
async function read(on) {
  const ended = new AbortController();
  const end = () => ended.abort();
  const hide = () => document.hidden && end();
  let silence = setTimeout(end, SILENCE);
  document.addEventListener('visibilitychange', hide);
  try {
    const options = { headers: headers(), signal: ended.signal, redirect: 'manual' };
    const answer = await fetch(new URL('dashboard/stream', API), options);
    if (isRefused(answer)) return { refusal: await refusalOf(answer) };
    if (!answer.ok) return {};
    let isFirst = true;
    let rest = '';
    for await (const text of chunks(answer.body)) {
      clearTimeout(silence);
      silence = setTimeout(end, SILENCE);
      const events = (rest + text).split('\n\n');
      rest = events.pop();
      for (const event of events) {
        const data = event.split('\n').find((line) => line.startsWith('data: '))?.slice(6);
        if (!data || event.startsWith('event: error')) continue;
        if (event.startsWith('event: access')) {
          on.access(JSON.parse(data));
        } else {
          on.changes(JSON.parse(data), isFirst);
          isFirst = false;
        }
      }
    }
    return { isOver: !isFirst };
  } finally {
    clearTimeout(silence);
    document.removeEventListener('visibilitychange', hide);
    end();
  }
}

async function* chunks(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    yield value;
  }
}

export const get = (path, signal) => ask(path, { signal });

/** Sends a command; returns the node's answer, or throws its sentence for people. */
export const post = (path, body) => ask(path, { method: 'POST', body });

/** A failure is transient if the same request may succeed later. */
const failure = (message, isTransient) => Object.assign(new Error(message), { isTransient });

async function ask(path, options) {
  // The browser would resolve such a segment, and send the request to another route.
  const unusable = path.split('?')[0].split('/').find((part) => ['', '.', '..'].includes(part));
  if (unusable !== undefined)
    throw new Error(`The name or key '${unusable}' cannot be used in a URL.`);
  const unreachable = () => { throw failure('The node is unreachable.', true); };
  const answer = await fetch(
    new URL(path, API), { ...options, headers: headers(), redirect: 'manual' }).catch(unreachable);
  if (isRefused(answer)) throw new Error((await refusalOf(answer)).message);
  if (answer.ok) return answer.json().catch(unreachable);
  // A proxy can answer with a page of its own.
  const said = await answer.json().catch(() => null);
  throw failure(said?.message ?? `The request failed with status ${answer.status}.`,
    answer.status >= 500 || answer.status === 429);
}
