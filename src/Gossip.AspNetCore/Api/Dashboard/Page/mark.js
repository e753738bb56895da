// One mark per state, everywhere on the page. Shapes differ, so that colour is never needed.
import { svg } from './dom.js';

export const shapes = {
  well: 'M-4.5 0a4.5 4.5 0 1 0 9 0a4.5 4.5 0 1 0 -9 0Z',
  recovering: 'M0 -6L6 5H-6Z',
  needs: 'M-5.2 -5.2H5.2V5.2H-5.2Z',
  away: 'M-4.5 0a4.5 4.5 0 1 0 9 0a4.5 4.5 0 1 0 -9 0Z',
};

export const words = {
  well: 'healthy', recovering: 'recovering', needs: 'needs attention', away: 'unreachable',
};

export const mark = (state) =>
  svg(
    'svg',
    { class: `mark ${state}`, viewBox: '-8 -8 16 16', 'aria-hidden': 'true' },
    svg('path', { d: shapes[state] }),
  );

export function remark(node, state) {
  if (node.classList.contains(state)) return;
  node.setAttribute('class', `mark ${state}`);
  node.firstChild.setAttribute('d', shapes[state]);
}
