/** The sizes of a `year` run as one HTML file without scripts: a small plot for each structure. */
import { escaped } from './page.ts';

export interface SizeSeries {
  readonly name: string;
  readonly unit: string;
  /** One for each day. */
  readonly values: readonly number[];
  /** What the live contents of each day explain. */
  readonly explained: readonly number[];
  readonly limit: number;
}

const [WIDTH, HEIGHT] = [365, 100];
const STYLE = `
body{font:13px/1.4 system-ui,sans-serif;margin:16px;color:#1b1f24;background:#fff}
h1{font-size:16px}
p{white-space:pre-wrap}
main{display:grid;grid-template-columns:repeat(auto-fill,minmax(300px,1fr));gap:16px}
figure{margin:0}
svg{display:block;border:1px solid #d0d7de;fill:none}
small{display:flex;justify-content:space-between;color:#57606a}
`;

function plot({ name, unit, values, explained, limit }: SizeSeries): string {
  const peak = Math.max(...values);
  const top = Math.max(peak, limit, ...explained);
  const y = (value: number): string => (HEIGHT - 2 - (0.9 * HEIGHT * value) / top).toFixed(1);
  const points = (sizes: readonly number[]): string =>
    sizes.map((value, day) => `${((WIDTH * (day + 1)) / values.length).toFixed(1)},${y(value)}`).join(' ');
  const colour = (values.at(-1) ?? 0) > Math.min(limit, explained.at(-1) ?? 0) ? '#cf222e' : '#0969da';
  return `<figure><figcaption><b>${escaped(name)}</b> peak ${peak.toLocaleString('en')} ${unit}</figcaption>
<svg viewBox="0 0 ${WIDTH} ${HEIGHT}" role="img" aria-label="size by day">
<path d="M${points(explained)}" stroke="#1a7f37"/>
<path d="M0 ${y(limit)}H${WIDTH}" stroke="#6e7781" stroke-dasharray="4"/><polyline points="${points(values)}" stroke="${colour}"/></svg>
<small><span>day 0</span><span>limit ${limit.toLocaleString('en')}</span><span>day ${values.length}</span></small></figure>`;
}

export function sizesPage(title: string, notes: readonly string[], series: readonly SizeSeries[]): string {
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>${escaped(title)}</title><style>${STYLE}</style></head>
<body><h1>${escaped(title)}</h1><p>${escaped(notes.join('\n'))}</p>
<p>Sizes are summed over the nodes. A run fails if one exceeds what its live contents explain (green) for 7 days,
or its dashed limit for 30.</p>
<main>${series.map(plot).join('\n')}</main></body></html>
`;
}
