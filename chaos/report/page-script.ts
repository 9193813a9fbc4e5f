/**
 * The script of the page, as text: it runs in a browser, on the picture that the page holds.
 *
 * ```
 *  lanes (y) × time (x): what is in view is drawn anew on every move
 * ```
 * Everything can be done with the keyboard, too: arrows move the moment whose messages are listed, and the lane.
 */

/** Blues only: green, amber and red show status. */
export const TERM_COLOURS = ['#1e3a8a', '#2f74d0', '#0e6a85', '#5566b5'];

export const PAGE_SCRIPT = String.raw`
'use strict';
const p = JSON.parse(document.getElementById('data').textContent);
const svg = document.getElementById('picture');
const TOP = 30,
  ROW_MAX = 13,
  FAULT_ROW = 12,
  NODES_HEIGHT = 300,
  CLIENTS_HEIGHT = 220;
const first = p.from ?? Math.max(0, (p.decisions[0]?.at ?? 0) - 300);
let from = first,
  until = p.until;
const byName = (a, b) => a.localeCompare(b, 'en', { numeric: true });
const clients = [...new Set(p.operations.map((o) => o.who))].sort(byName);
const links = [...new Set(p.decisions.map((d) => d.place))].filter((place) => !/^node\d+$/.test(place)).sort(byName);
// What went wrong is drawn last, and so never hidden.
const ranks = ['done', 'unknown', 'failed'];
const operations = p.operations.sort((a, b) => ranks.indexOf(a.outcome) - ranks.indexOf(b.outcome));
const lanes = [];
let y = TOP;
/** Puts each leadership in the first row that is free at its time, and returns the number of rows. */
function pack(leads) {
  const ends = [];
  for (const l of leads) {
    const free = ends.findIndex((end) => end <= l.from);
    l.row = free === -1 ? ends.length : free;
    ends[l.row] = l.until;
  }
  return Math.max(1, ends.length);
}
// All nodes share a fixed height, so that they fit on one screen however many partitions they lead.
for (let node = 1; node <= p.nodes; node += 1) {
  const leads = p.leads.filter((l) => l.node === node).sort((a, b) => a.from - b.from);
  const rows = pack(leads);
  const row = Math.min(ROW_MAX, (NODES_HEIGHT / p.nodes - FAULT_ROW - 6) / rows);
  const h = Math.ceil(FAULT_ROW + rows * row + 2);
  lanes.push({ kind: 'node', name: 'node' + node, node, y, h, leads, row });
  y += h + 4;
}
// Clients come before links, so that the first screen shows what the faults did to them.
const clientRow = Math.max(11, Math.min(15, Math.floor(CLIENTS_HEIGHT / clients.length)));
for (const who of clients) {
  lanes.push({ kind: 'client', name: who, y, h: clientRow - 2, operations: operations.filter((o) => o.who === who) });
  y += clientRow;
}
for (const link of links) {
  lanes.push({ kind: 'link', name: link, y, h: 11 });
  y += 14;
}
const height = y + 10;
const LEFT = Math.min(280, Math.max(110, ...lanes.map((l) => l.name.length * 6.4 + 8)));
/** Whose messages are listed: when, and of which lane; null: of all. */
let moment = null,
  chosen = null;
const esc = (t) => String(t).replace(/[&<>"]/g, (c) => ({ '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' })[c]);
const COLOURS = ${JSON.stringify(TERM_COLOURS)};
const colour = (term) => COLOURS[term % COLOURS.length];
const ms = (t) => (t / 1000).toFixed(3) + ' s';
/** 1, 2 or 5 times a power of ten, for about ten ticks. */
function tickStep(length) {
  const power = 10 ** Math.floor(Math.log10(length / 10));
  return power * ([1, 2, 5].find((factor) => length / (power * factor) <= 14) ?? 10);
}
const tickText = (t, step) => (step >= 100 ? Number((t / 1000).toFixed(1)) + ' s' : Number(t.toFixed(1)) + ' ms');
/** The first view of a failure compresses the long stretches in which no node, leader or fault changes. */
function quietStretches() {
  if (!p.failure || from !== first || until !== p.until) return [];
  const spans = [...p.lives, ...p.pauses, ...p.leads].flatMap((s) => [s.from, s.until]);
  const times = [from, until, p.healedAt, p.failure.at, ...spans, ...p.decisions.flatMap((d) => [d.at, d.until])]
    .filter((t) => t !== null && t >= from && t <= until)
    .sort((a, b) => a - b);
  const margin = (until - from) / 100;
  return times
    .slice(1)
    .map((t, at) => ({ from: times[at] + margin, until: t - margin, shown: 2 * margin }))
    .filter((s) => s.until - s.from > 10 * margin);
}
/** The length of the axis up to the time t, in uncompressed milliseconds. */
const along = (t, quiet) =>
  quiet.reduce((sum, s) => sum - Math.max(0, Math.min(t, s.until) - s.from) * (1 - s.shown / (s.until - s.from)), t - from);
/** The time at a pixel of the picture. */
function timeAt(px) {
  const quiet = quietStretches();
  const wanted = ((px - LEFT) / (svg.clientWidth - LEFT - 16)) * along(until, quiet);
  let [low, high] = [from, until];
  while (high - low > 0.001) {
    const t = (low + high) / 2;
    if (along(t, quiet) < wanted) low = t;
    else high = t;
  }
  return low;
}
function draw() {
  const width = svg.clientWidth || 1200;
  const quiet = quietStretches();
  const length = along(until, quiet);
  const x = (t) => LEFT + (along(t, quiet) / length) * (width - LEFT - 16);
  const out = [];
  const rect = (a, b, yy, h, fill, title, more) => {
    if (b < from || a > until) return;
    const xa = Math.max(LEFT, x(a)),
      xb = Math.min(width - 16, Math.max(x(b), x(a) + 1.5));
    out.push(
      '<rect x="' +
        xa.toFixed(1) +
        '" y="' +
        yy +
        '" width="' +
        Math.max(1, xb - xa).toFixed(1) +
        '" height="' +
        h +
        '" fill="' +
        fill +
        '" ' +
        (more || '') +
        '><title>' +
        esc(title) +
        '</title></rect>',
    );
  };
  const step = tickStep(length);
  for (let t = Math.ceil(from / step) * step; t <= until; t += step) {
    if (quiet.some((s) => t > s.from && t < s.until)) continue;
    out.push('<line x1="' + x(t) + '" x2="' + x(t) + '" y1="' + (TOP - 14) + '" y2="' + height + '" stroke="#eaeef2"/>');
    out.push('<text x="' + x(t) + '" y="12" text-anchor="middle" fill="#57606a">' + tickText(t, step) + '</text>');
  }
  const decisions = (lane) => {
    const own = p.decisions.filter((d) => d.place === lane.name);
    for (const d of own)
      if (d.until !== null)
        rect(
          d.at,
          d.until,
          lane.y + 1,
          9,
          'currentColor',
          d.text + ', ' + ms(d.at) + ' – ' + ms(d.until),
          'class="' + d.family + '" opacity="' + (d.kind === 'block' ? 0.75 : 0.35) + '"',
        );
    for (const d of own)
      if (d.at >= from && d.at <= until)
        out.push(
          '<path d="M' +
            x(d.at) +
            ' ' +
            (lane.y + 10) +
            ' l-4 -9 h8 z" fill="currentColor" class="' +
            d.family +
            '"><title>' +
            esc(d.text + ' at ' + ms(d.at)) +
            '</title></path>',
        );
  };
  if (chosen !== null)
    out.push('<rect id="chosen" y="' + chosen.y + '" width="' + width + '" height="' + chosen.h + '" fill="#ddf4ff"/>');
  for (const lane of lanes) {
    out.push(
      '<text x="8" y="' + (lane.y + Math.min(lane.h, 14) - 3) + '" fill="#1b1f24">' + esc(lane.name) + '</text>',
    );
    if (lane.kind === 'node') {
      for (const s of p.lives)
        if (s.node === lane.node)
          rect(
            s.from,
            s.until,
            lane.y,
            lane.h,
            '#dff3e4',
            lane.name + ' runs ' + ms(s.from) + ' – ' + ms(s.until),
            'stroke="#b6bec8" stroke-width=".5"',
          );
      for (const s of p.pauses)
        if (s.node === lane.node) rect(s.from, s.until, lane.y, lane.h, '#f6d9a8', lane.name + ' is paused');
      // One stripe for each peer that it cannot reach: a node that is cut off from all has a full bar.
      const peers = lanes.filter((l) => l.kind === 'node' && l !== lane);
      for (const [row, peer] of peers.entries())
        for (const d of p.decisions) {
          if (d.kind !== 'block' || d.place !== lane.name + ' → ' + peer.name) continue;
          const title = 'link cut: ' + d.place + ', ' + ms(d.at) + ' – ' + ms(d.until);
          rect(d.at, d.until, lane.y + 1 + (row * 9) / peers.length, 9 / peers.length, '#a17ce7', title);
        }
      for (const l of lane.leads) {
        const top = lane.y + FAULT_ROW + l.row * lane.row;
        const title = lane.name + ' leads ' + l.group + ' in term ' + l.term + ', ' + ms(l.from) + ' – ' + ms(l.until);
        rect(l.from, l.until, top, lane.row * 0.88, colour(l.term), title);
        const size = Math.min(10, lane.row - 1);
        const left = Math.max(LEFT, x(l.from)) + 3;
        const fits = (text) => text.length * size * 0.54 <= x(Math.min(until, l.until)) - left;
        const label = [l.group + ' · term ' + l.term, l.group, 'term ' + l.term].find(fits);
        if (size < 7 || label === undefined) continue;
        const place = 'x="' + left + '" y="' + (top + lane.row * 0.72) + '" style="font-size:' + size + 'px"';
        out.push('<text ' + place + ' fill="#fff" pointer-events="none">' + esc(label) + '</text>');
      }
      decisions(lane);
    } else if (lane.kind === 'link') {
      decisions(lane);
    } else {
      // Of many that lie within one pixel, one of each outcome is enough.
      const drawn = new Set();
      for (const o of lane.operations) {
        const end = o.until === null ? o.from : o.until;
        const pixel = o.outcome + Math.round(x(end));
        if (end < from || o.from > until || (x(end) - x(o.from) < 1 && drawn.has(pixel))) continue;
        drawn.add(pixel);
        rect(
          o.from,
          end,
          lane.y,
          lane.h,
          o.outcome === 'done' ? '#2da44e' : o.outcome === 'failed' ? '#cf222e' : '#bf8700',
          o.what + ', sent ' + ms(o.from) + (o.until === null ? '' : ', answered ' + ms(o.until)),
          'opacity=".75"',
        );
      }
    }
  }
  for (const s of quiet) {
    const text = ((s.until - s.from) / 1000).toFixed(1) + ' s compressed';
    rect(s.from, s.until, TOP, height - TOP, '#57606a', text + ': no node, leader or fault changes', 'opacity=".25"');
    out.push('<text x="' + x((s.from + s.until) / 2) + '" y="' + (TOP + 9) + '" text-anchor="middle" fill="#57606a">' + text + '</text>');
  }
  // Labels stand left of their lines. That of the heal gives way to that of a failure close to it.
  const healX = (t) => (p.failure && Math.abs(x(p.failure.at) - x(t)) < 48 ? x(p.failure.at) - 48 : x(t));
  const mark = (t, fill, text, dash) => {
    if (t >= from && t <= until)
      out.push(
        '<line x1="' +
          x(t) +
          '" x2="' +
          x(t) +
          '" y1="' +
          (TOP - 8) +
          '" y2="' +
          height +
          '" stroke="' +
          fill +
          '" stroke-width="2" ' +
          (dash ? 'stroke-dasharray="5 4"' : '') +
          '><title>' +
          esc(text) +
          '</title></line><text x="' +
          (dash ? healX(t) : x(t)) +
          '" y="' +
          (TOP - 4) +
          '" text-anchor="end" dx="-4" fill="' +
          fill +
          '">' +
          (dash ? 'heal' : 'failure') +
          '</text>',
      );
  };
  if (moment !== null && moment >= from && moment <= until)
    out.push('<path d="M' + x(moment) + ' ' + TOP + ' V' + height + '" stroke="#0969da" pointer-events="none"/>');
  if (p.healedAt !== null) mark(p.healedAt, '#1a7f37', 'faults end, everything is started', true);
  if (p.failure) mark(p.failure.at, '#cf222e', p.failure.text, false);
  svg.setAttribute('height', height);
  svg.innerHTML = out.join('');
}
function messages(at, lane) {
  moment = at;
  chosen = lane;
  const span = Math.max(2, (until - from) / 400);
  const near = p.messages.filter(
    (m) =>
      Math.abs(m.at - at) <= span &&
      (lane === null || [m.from, m.to, m.from + ' → ' + m.to].includes(lane.name)),
  );
  document.getElementById('when').textContent =
    'Messages ' +
    (lane === null ? '' : 'of ' + lane.name + ' ') +
    'around ' +
    ms(at) +
    ': ' +
    near.length +
    (p.messagesTotal > p.messages.length
      ? ' (of this run the last ' + p.messages.length + ' of ' + p.messagesTotal + ' are kept)'
      : '');
  document.getElementById('messages').textContent = near
    .slice(0, 400)
    .map(
      (m) => ((m.at / 1000).toFixed(4) + ' s').padStart(11) + '  ' + m.from + ' → ' + m.to + '  ' + m.lines.join('\n' + ' '.repeat(14)),
    )
    .join('\n');
  draw();
}
/** To another moment, which is brought into view. */
function go(at) {
  const length = until - from;
  if (at < from || at > until) {
    from = Math.max(0, Math.min(at - length / 2, p.until - length));
    until = from + length;
  }
  messages(at, chosen);
}
function zoom(factor, centre) {
  const c = centre ?? (moment !== null && moment >= from && moment <= until ? moment : (from + until) / 2);
  const half = ((until - from) * factor) / 2;
  from = Math.max(0, c - half);
  until = Math.min(p.until, c + half);
  if (until - from < 1) until = from + 1;
  draw();
}
const on = (id, act) => document.getElementById(id).addEventListener('click', act);
const acts = {
  in: () => zoom(0.5),
  out: () => zoom(2),
  all: () => {
    from = 0;
    until = p.until;
    draw();
  },
  left: () => {
    const d = (until - from) / 3;
    from = Math.max(0, from - d);
    until = from + 3 * d;
    draw();
  },
  right: () => {
    const d = (until - from) / 3;
    until = Math.min(p.until, until + d);
    from = Math.max(0, until - 3 * d);
    draw();
  },
  bad: () => {
    const t = p.failure ? p.failure.at : p.until;
    from = Math.max(0, t - 400);
    until = Math.min(p.until, t + 100);
    messages(t, null);
  },
  next: () => {
    const d = p.decisions.find((each) => each.at > (moment ?? -1));
    if (d) go(d.at);
  },
  previous: () => {
    const d = p.decisions.findLast((each) => each.at < (moment ?? p.until));
    if (d) go(d.at);
  },
};
for (const id of Object.keys(acts)) on(id, acts[id]);
const middle = () => moment ?? (from + until) / 2;
const step = (by) => go(Math.max(0, Math.min(p.until, middle() + ((until - from) / 200) * by)));
const turn = (by) => {
  const all = [null, ...lanes];
  messages(middle(), all[(all.indexOf(chosen) + by + all.length) % all.length]);
  document.getElementById('chosen')?.scrollIntoView({ block: 'nearest' });
};
const keys = {
  ArrowLeft: () => step(-1),
  ArrowRight: () => step(1),
  ArrowUp: () => turn(-1),
  ArrowDown: () => turn(1),
  '+': acts.in,
  '-': acts.out,
  0: acts.all,
  f: acts.bad,
  n: acts.next,
  p: acts.previous,
};
window.addEventListener('keydown', (event) => {
  const act = event.ctrlKey || event.metaKey || event.altKey ? undefined : keys[event.key];
  // Arrows scroll the page unless the picture has the focus.
  if (act === undefined || (event.key.startsWith('Arrow') && document.activeElement !== svg)) return;
  event.preventDefault();
  act();
});
svg.addEventListener('click', (event) => {
  const box = svg.getBoundingClientRect();
  const px = event.clientX - box.left,
    py = event.clientY - box.top;
  messages(timeAt(px), lanes.find((l) => py >= l.y && py <= l.y + l.h) ?? null);
});
svg.addEventListener(
  'wheel',
  (event) => {
    if (!event.ctrlKey) return;
    event.preventDefault();
    const box = svg.getBoundingClientRect();
    zoom(event.deltaY < 0 ? 0.8 : 1.25, timeAt(event.clientX - box.left));
  },
  { passive: false },
);
window.addEventListener('resize', draw);
document.getElementById('decisions').textContent = p.decisions
  .map((d) => ms(d.at).padStart(11) + '  ' + d.text)
  .join('\n');
draw();
if (p.failure) messages(p.failure.at, null);
`;
