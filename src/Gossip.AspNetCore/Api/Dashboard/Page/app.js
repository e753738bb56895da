// The page: follows the node, and draws what changed.
import { address, go, onAddress, reveal } from './address.js';
import { Browse } from './browse.js';
import { Clients } from './clients.js';
import { buttons } from './commands.js';
import { Consumers } from './consumers.js';
import { instances, nameOf } from './database.js';
import { MessageDialog } from './detail.js';
import { $, el, keyed, say, visible } from './dom.js';
import { Entries } from './entries.js';
import { events } from './events.js';
import { follow, hasToken, useToken } from './feed.js';
import { findings, verdict } from './findings.js';
import { GroupDialog } from './group.js';
import { lookAtLanes } from './lanes.js';
import { LettersDialog } from './letters.js';
import { limits } from './limits.js';
import { sayWithLinks, withIds } from './links.js';
import { mark, remark } from './mark.js';
import { Model } from './model.js';
import { mqtt } from './mqtt.js';
import { Nodes } from './nodes.js';
import { Picture } from './picture.js';
import { Sites } from './sites.js';
import { Story } from './story.js';
import './theme.js';
import { Topics } from './topics.js';
import { outboxes, recurring } from './upcoming.js';
import { clock, compact, span } from './words.js';

const model = new Model();
const picture = new Picture($('#network'));
const topics = new Topics($('#topics'));

/** A dialog that opens later lies on top, so their order matters. */
const views = [
  new Story($('#story'), $('#find')), new Sites($('#sites')), new Nodes($('#nodes')),
  new Consumers($('#consumers')), new Entries($('#entries')), new Clients($('#clients')),
  new Browse($('#browse')), new GroupDialog(), new LettersDialog(), new MessageDialog(),
];

function draw() {
  model.found = findings(model);
  headline(verdict(model.found, model));
  tellFindings(model.found.slice(1));
  numbers();
  rights();
  drawViews();
  events($('#events'), model);
  instances(model);
  recurring($('#recurring'), model);
  outboxes($('#outboxes'), model);
  mqtt($('#mqtt'), model);
  limits($('#limits'), model);
}

/** Draws all that depends on the address. */
function drawViews() {
  const drawTopics = () => {
    picture.draw(model);
    topics.draw(model);
  };
  lookAtLanes(model, !model.database && topics.latest).then((isNews) => isNews && drawTopics());
  drawTopics();
  for (const view of views) view.draw(model);
}

function rights() {
  const { admin, publish } = model.access;
  const lacking = [
    !admin && 'Retrying, discarding, pausing and other changes need a token with the scope admin.',
    !publish && !model.database && 'Publishing needs the scope publish.',
  ];
  say($('#rights'), lacking.filter(Boolean).join(' '));
  document.documentElement.classList.toggle('no-admin', !admin);
}

const here = () => (model.database ? nameOf(model.database) : model.name(model.node.did));
const mode = () => (model.database ? 'database' : model.isLimited ? 'limited' : '');

function headline({ state, title, detail, commands, target }) {
  remark($('#verdict .mark'), state);
  say($('h1'), title);
  const line = $('#detail');
  if (!line.children.length) line.append(el('span'), el('span', { class: 'commands' }));
  sayWithLinks(line.firstChild, withIds(detail));
  buttons(line.lastChild, commands, target, model);
  const name = model.node ? ` · ${here()}` : '';
  const sign = { needs: '■ ', recovering: '▲ ', away: '○ ' }[state] ?? '';
  document.title = visible(`${sign}${title}${name}`);
}

function tellFindings(found) {
  keyed($('#findings'), found, (finding) => finding.key,
    () => el('li', {}, mark('recovering'), el('strong'), el('span'),
      el('span', { class: 'commands' })),
    (li, { level, title, detail, commands, target }) => {
      remark(li.children[0], level);
      say(li.children[1], title);
      sayWithLinks(li.children[2], withIds(detail));
      buttons(li.children[3], commands, target, model);
    });
}

function numbers() {
  const last = model.written.slice(-10);
  const seconds = last.reduce((sum, { from, to }) => sum + (to - from) / 1000, 0);
  const rate = last.reduce((sum, { entries }) => sum + entries, 0) / Math.max(1, seconds);
  say($('#here'), here());
  say($('#rate'), rate < 10 ? rate.toFixed(1) : compact(rate));
  const { allPeers } = model;
  say($('#connected'), `${allPeers.filter(model.isConnected).length} of ${allPeers.length}`);
  say($('#held'), compact(model.topics.reduce((sum, topic) => sum + topic.entries, 0)));
  say($('#uptime'), span(model.values.get('now').uptime));
}

/** What stands below stays as it was last seen. */
function lost() {
  model.lostAt ??= Date.now();
  document.body.className = `lost ${mode()}`;
  headline({
    state: 'away',
    title: `This ${model.database ? 'dashboard’s server' : 'node'} is unreachable.`,
    detail: `The connection was lost at ${clock(model.lostAt)}. `
      + (model.node ? 'The last known state is shown below. ' : '')
      + 'The page reconnects automatically.',
  });
}

/** What was shown before is hidden too: it was for who had a token. */
function refused({ error, message }) {
  document.body.className = 'refused';
  for (const dialog of document.querySelectorAll('dialog')) dialog.close();
  // No token helps against these.
  const denial = {
    'signed-out': 'You are signed out.',
    'user-refused': 'This node does not admit your user.',
    'loopback-only': 'This application does not admit you.',
    'authorization-too-broad': 'This application has not chosen its operators.',
  }[error];
  $('#access').hidden = Boolean(denial);
  const asks = {
    'token-needed': 'This node requires a token.',
    'token-unknown': 'This token is not valid for this node.',
  }[error];
  headline({
    state: 'away',
    title: asks ?? denial ?? 'This token cannot view the dashboard.',
    // The viewer of a database has no token file, and says where its token is.
    detail: asks && !message?.includes('gossip dashboard')
      ? 'The operator can create one with: gossip token create --scope view' : message,
  });
}

follow({
  access: (rights) => (model.access = rights),
  changes(changes, isFirst) {
    const isOpening = !model.node;
    model.change(changes, isFirst);
    document.body.className = mode();
    draw();
    if (isOpening) reveal();
  },
  lost,
  refused,
});

onAddress(() => model.found && !document.body.matches('.refused') && drawViews());

$('#topics .internal').addEventListener('click',
  () => go({ internal: address.internal ? '' : 'shown' }));

$('nav').addEventListener('click', (event) => {
  if (!event.target.hash || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  go({ at: event.target.hash.split('=')[1] });
});

$('#access').addEventListener('submit', (event) => {
  event.preventDefault();
  useToken(event.target.elements.token.value);
});

$('#sign-out').hidden = !hasToken();
$('#sign-out').addEventListener('click', () => useToken(''));
