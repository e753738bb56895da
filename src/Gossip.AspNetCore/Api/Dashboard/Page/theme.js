// The button for the light and the dark theme. The browser remembers the choice.
import { $, set } from './dom.js';

const THEME = 'gossip-theme';
const root = document.documentElement;

set(root, { 'data-theme': localStorage.getItem(THEME) });

$('#theme').addEventListener('click', () => {
  const prefersDark = matchMedia('(prefers-color-scheme: dark)').matches;
  const isDark = root.dataset.theme ? root.dataset.theme === 'dark' : prefersDark;
  root.dataset.theme = isDark ? 'light' : 'dark';
  localStorage.setItem(THEME, root.dataset.theme);
});
