// Reads and describes the values of a latest-value topic, for the list of keys.
import { get } from './feed.js';
import { dateTime, plural } from './words.js';

export const summarizeLatest = ({ keys, liveBytes, problem }) =>
  `Latest values: ${plural(keys, 'key')} in ${plural(liveBytes, 'byte')}. ${problem ?? ''}`;

/** Returns a page of rows, each with a key, the text of its value and a remark. */
export async function listLatest(topic, query, model) {
  const { values, next } = await get(`topics/${encodeURIComponent(topic)}/latest/values?${query}`);
  return { rows: values.map((value) => [value.key, value.data ?? '', remark(value, model)]), next };
}

const remark = ({ base64, version, author, expiresAt }, model) => [
  base64 && `binary, ${plural(atob(base64).length, 'byte')}`,
  `${dateTime(version / 1000)} by ${model.name(author)}`,
  expiresAt && `expires ${dateTime(expiresAt)}`,
].filter(Boolean).join(' · ');
