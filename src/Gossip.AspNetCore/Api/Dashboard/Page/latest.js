// Describes the values of a latest-value topic, for the list of keys.
import { dateTime, plural } from './words.js';

export const summarizeLatest = ({ keys, liveBytes, problem }) =>
  `Latest values: ${plural(keys, 'key')} in ${plural(liveBytes, 'byte')}. ${problem ?? ''}`;

export const describeLatest = ({ data, base64, version, author, expiresAt }, model) => ({
  text: data,
  base64,
  remark: [
    base64 && `binary, ${plural(atob(base64).length, 'byte')}`,
    `${dateTime(version / 1000)} by ${model.name(author)}`,
    expiresAt && `expires ${dateTime(expiresAt)}`,
  ].filter(Boolean).join(' · '),
});
