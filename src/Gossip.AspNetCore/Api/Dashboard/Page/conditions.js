// How the page shows the condition of a topic on this node, unless it is current, and the state
// of a topic actor.
const conditions = {
  'waiting-for-policy': { level: 'needs', word: 'no access yet', phrase: 'has no access to' },
  'catching-up': { level: 'recovering', word: 'catching up', phrase: 'is catching up on' },
  behind: { level: 'recovering', word: 'behind', phrase: 'is behind in' },
  'cannot-store': { level: 'needs', word: 'cannot store', phrase: 'cannot store' },
};

export const conditionOf = (topic) => conditions[topic.condition];

export const levelOf = (actor) =>
  ({ parked: 'needs', restarting: 'recovering' }[actor.state] ?? 'well');
