// The page: follows the node, and draws what changed.
import { Browse } from './browse.js';
import { Clients } from './clients.js';
import { buttons } from './commands.js';
import { Consumers } from './consumers.js';
import { $, el, keyed, say, set, visible } from './dom.js';
import { Entries } from './entries.js';
import { events } from './events.js';
import { follow, useToken } from './feed.js';
import { findings, verdict } from './findings.js';
import { lookAtLanes } from './lanes.js';
import { deadLetters } from './letters.js';
import { limits } from './limits.js';
import { mark, remark } from './mark.js';
import { Model } from './model.js';
import { mqtt } from './mqtt.js';
import { Nodes } from './nodes.js';
import { Picture } from './picture.js';
import { Sites } from './sites.js';
import { Topics } from './topics.js';
import { outboxes, recurring } from './upcoming.js';
import { clock, compact, span } from './words.js';

const model = new Model();
const picture = new Picture($('#network'));
const browse = new Browse($('#browse'));
const showMessages = (topic) => {
  browse.open(topic, 'messages');
  $('#browse').scrollIntoView();
};
const topics = new Topics($('#topics'), showMessages);
const sites = new Sites($('#sites'), showMessages);
const consumers = new Consumers($('#consumers'));
const clients = new Clients($('#clients'));
const entries = new Entries($('#entries'));
const nodes = new Nodes($('#nodes'), (id) => {
  picture.select(id);
  $('#network').scrollIntoView({ block: 'nearest' });
});

function draw() {
  model.found = findings(model);
  headline(verdict(model.found, model));
  tellFindings(model.found.slice(1));
  numbers();
  const drawTopics = () => {
    picture.draw(model);
    topics.draw(model);
  };
  lookAtLanes(model, topics.latest).then((isNews) => isNews && drawTopics());
  drawTopics();
  events($('#events'), model);
  entries.draw(model);
  sites.draw(model);
  say($('#network-title'), `Connections of this node${model.sites.length ? ', without sites' : ''}`);
  nodes.draw(model);
  consumers.draw(model);
  recurring($('#recurring'), model);
  outboxes($('#outboxes'), model);
  mqtt($('#mqtt'), model);
  clients.draw(model);
  deadLetters.draw(model);
  browse.draw(model);
  limits($('#limits'), model);
}

function headline({ state, title, detail, commands, target }) {
  remark($('#verdict .mark'), state);
  say($('h1'), title);
  const line = $('#detail');
  if (!line.children.length) line.append(el('span'), el('span', { class: 'commands' }));
  say(line.firstChild, detail);
  buttons(line.lastChild, commands, target, model);
  const name = model.node ? ` · ${model.name(model.node.did)}` : '';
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
      say(li.children[2], detail);
      buttons(li.children[3], commands, target, model);
    });
}

function numbers() {
  const last = model.written.slice(-10);
  const seconds = last.reduce((sum, { from, to }) => sum + (to - from) / 1000, 0);
  const rate = last.reduce((sum, { entries }) => sum + entries, 0) / Math.max(1, seconds);
  say($('#here'), model.name(model.node.did));
  say($('#rate'), rate < 10 ? rate.toFixed(1) : compact(rate));
  const { allPeers } = model;
  say($('#connected'), `${allPeers.filter(model.isConnected).length} of ${allPeers.length}`);
  say($('#held'), compact(model.topics.reduce((sum, topic) => sum + topic.entries, 0)));
  say($('#uptime'), span(model.values.get('now').uptime));
}

/** What stands below stays as it was last seen. */
function lost() {
  model.lostAt ??= Date.now();
  document.body.className = model.isLimited ? 'lost limited' : 'lost';
  headline({
    state: 'away',
    title: 'This node is unreachable.',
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
    detail: asks ? 'The operator can create one with: gossip token create --scope view' : message,
  });
}

follow({
  access: (rights) => (model.access = rights),
  changes(changes, isFirst) {
    model.change(changes, isFirst);
    document.body.className = model.isLimited ? 'limited' : '';
    $('#access').hidden = true;
    draw();
  },
  lost,
  refused,
});

$('#topics .internal').addEventListener('click', () => {
  model.showsHidden = !model.showsHidden;
  for (const section of [topics, consumers, browse]) section.draw(model);
});

$('#access').addEventListener('submit', (event) => {
  event.preventDefault();
  useToken(event.target.elements.token.value);
  event.target.reset();
});

const dark = matchMedia('(prefers-color-scheme: dark)');
$('#theme').addEventListener('click', () => {
  const root = document.documentElement;
  const isDark = (root.dataset.theme ?? (dark.matches ? 'dark' : 'light')) === 'dark';
  set(root, { 'data-theme': isDark ? 'light' : 'dark' });
});
