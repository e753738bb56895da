// Turns the node's list of problems into findings. A problem with any code is shown as the node
// words it. The tables below only add better titles and buttons for some codes.
import { remediesOf } from './commands.js';
import { conditionOf } from './conditions.js';
import { capital, list, plural } from './words.js';

/** One cause can affect hundreds of topics. */
const OF_ONE_CODE_MAX = 5;

const CONDITION_CODES = [
  'topic-no-policy', 'topic-not-invited', 'topic-no-answer', 'topic-interrupted',
  'topic-catching-up', 'topic-behind', 'topic-blocked', 'topic-not-stored',
];

/** findings.js shows the conditions of topics and all groups, also where they are no problem. */
function isShownElsewhere({ code, topic, subject }, { values }) {
  if (code === 'group-stuck') return values.get(`groups/${topic}/${subject}`)?.problems.length > 0;
  return CONDITION_CODES.includes(code) && conditionOf(values.get(`topics/${topic}`) ?? {});
}

const adaptations = new Map(Object.entries({
  'reader-stuck': (_, text) => ({ title: 'A consumer is stuck.', detail: text }),
  'site-not-added': (_, text) => ({
    title: 'This node has not fully joined its fleet.', detail: text,
  }),
  'messages-withdrawn': ({ topic, subject }, _, model) => !model.isLimited && {
    commands: ['republish', 'export', 'discard'],
    target: { topic, author: subject.split('/')[0] },
  },
  'clock-in-doubt': () => ({ commands: ['clock'] }),
  'actor-parked': ({ topic, subject }, _, model) => {
    const actor = model.values.get(`actors/${topic}/${subject}`);
    return actor?.state === 'parked' && {
      title: `${capital(model.kindOf(actor))} ${actor.name} is parked.`,
      detail: (actor.parkedAt
        ? `It fails at position ${actor.parkedAt} of ${model.topicName(topic)}: `
        : 'It cannot start: ') + actor.lastError,
      commands: remediesOf(actor),
      target: actor,
    };
  },
}));

export function problems(model) {
  const byCode = new Map();
  for (const problem of model.problems.filter((each) => !isShownElsewhere(each, model))) {
    if (!byCode.has(problem.code)) byCode.set(problem.code, []);
    byCode.get(problem.code).push(problem);
  }
  return [...byCode].flatMap(([code, all]) =>
    (code === 'site-overdue' ? [overdue(all)] : firstOf(code, all, model)));
}

function firstOf(code, all, model) {
  const first = all.slice(0, OF_ONE_CODE_MAX).map((problem) => findingOf(problem, model));
  const rest = all.length - first.length;
  return rest === 0 ? first : [...first, {
    level: 'needs',
    key: `more ${code}`,
    title: `${plural(rest, 'more problem has', 'more problems have')} the code ${code}.`,
    detail: 'To list all of them, run: gossip status --json',
  }];
}

/** The first sentence of the message is the title. */
function findingOf(problem, model) {
  const { code, topic, subject, message, remedy } = problem;
  const [title, ...rest] = model.readable(message).split(/(?<=\.) /);
  return {
    level: 'needs',
    key: `problem ${code} ${topic} ${subject}`,
    title,
    detail: `${[...rest, remedy].join(' ')} [${code}]`,
    ...adaptations.get(code)?.(problem, model.readable(`${message} ${remedy}`), model),
  };
}

const overdue = (all) => ({
  level: 'needs',
  key: 'overdue sites',
  title: `${plural(all.length, 'site has', 'sites have')} been offline for too long.`,
  detail: `Offline for longer than fleet.offline-warning: ${
    list(all.map(({ subject }) => subject))}. ${all[0].remedy}`,
});
