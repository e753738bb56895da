// How the entries of one topic travel: who was first with them, who gets them from here, and who
// only hears that there are some. The node is asked while a topic is open, and not otherwise.
import { get } from './feed.js';
import { plural } from './words.js';

let asked = false;

/**
 * Sets `model.lanes` to { topic, of: lanes by DID }; null when none can be told. Returns whether an
 * answer came.
 */
export async function lookAtLanes(model, topic) {
  if (model.lanes?.topic !== topic) model.lanes = null;
  if (!topic || asked) return false;
  asked = true;
  const answer = await get(`topics/${encodeURIComponent(topic)}/lanes`).catch(() => null);
  asked = false;
  model.lanes = answer && { topic, of: new Map(answer.lanes.map((lane) => [lane.did, lane])) };
  return true;
}

/** The kind of a peer's line in the picture. */
export const kindOf = (lane) => !lane ? 'none'
  : lane.first ? 'first'
  : lane.entries ? 'entries'
  : lane.isInMesh ? 'heads' : 'none';

export function laneText(lane) {
  const logs = (n) => plural(n, 'log');
  if (!lane) return 'has not joined the topic';
  if (!lane.isInMesh) return 'anti-entropy only';
  return [
    lane.first && `first to deliver ${logs(lane.first)}`,
    lane.entries && `receives ${logs(lane.entries)}`,
    lane.heads && `is notified of ${logs(lane.heads)}`,
  ].filter(Boolean).join(', ') || 'no traffic yet';
}
