/** Draws the nodes on a ring, with the links between them. */
import type { VNode } from 'preact';
import { link } from '../state/router.ts';
import type { Tone } from './basics.tsx';

export interface MapNode {
  readonly id: number;
  readonly tone: Tone;
  readonly isController: boolean;
  readonly title: string;
  readonly note: string;
}

export interface MapLink {
  readonly state: 'idle' | 'busy' | 'slow' | 'broken';
  readonly label: string;
  /** The round trip, and the rate of the busier direction. */
  readonly use?: string;
}

const [WIDTH, HEIGHT] = [600, 320];
/** With more nodes, only troubled links are drawn, and no notes. */
const DETAILED_MAX = 7;
/** With more nodes, links cross, so only troubled ones show their use without the pointer. */
const LABELLED_MAX = 3;

function position(at: number, total: number): { x: number; y: number } {
  if (total === 1) return { x: WIDTH / 2, y: HEIGHT / 2 };
  const angle = (2 * Math.PI * at) / total - (total === 2 ? Math.PI : Math.PI / 2);
  const [middle, radius] = total === 3 ? [196, 114] : [HEIGHT / 2 + 4, total > DETAILED_MAX ? 130 : 88];
  return { x: WIDTH / 2 + 205 * Math.cos(angle), y: middle + radius * Math.sin(angle) - (total === 3 ? 8 : 0) };
}

export function NodeMap({
  nodes,
  linkOf,
}: {
  nodes: readonly MapNode[];
  linkOf: (one: number, other: number) => MapLink;
}): VNode {
  const isDetailed = nodes.length <= DETAILED_MAX;
  const radius = nodes.length <= 5 ? 27 : isDetailed ? 21 : Math.max(6, Math.min(18, 300 / nodes.length));
  const placed = nodes.map((node, at) => ({ ...node, ...position(at, nodes.length) }));
  const links = placed
    .flatMap((one, at) => placed.slice(at + 1).map((other) => ({ one, other, ...linkOf(one.id, other.id) })))
    .filter(({ state }) => isDetailed || state === 'slow' || state === 'broken');
  return (
    <svg
      class="map"
      viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
      role="group"
      aria-label={nodes.map(({ id, title }) => `node ${id}: ${title}`).join('; ')}
    >
      {links.map(({ one, other, state, label, use }) => (
        <g key={`${one.id}-${other.id}`} class={`link ${state}`}>
          <line x1={one.x} y1={one.y} x2={other.x} y2={other.y} />
          {isDetailed && (
            <text x={(one.x + other.x) / 2} y={(one.y + other.y) / 2 + 4}>
              {label}
            </text>
          )}
          {use && <title>{`nodes ${one.id} and ${other.id}: ${use}`}</title>}
          {use && (nodes.length <= LABELLED_MAX || (isDetailed && state === 'slow')) && (
            <text x={(one.x + other.x) / 2} y={(one.y + other.y) / 2 + 18}>
              {use}
            </text>
          )}
        </g>
      ))}
      {placed.map(({ id, x, y, tone, isController, title, note }) => {
        const top = y < HEIGHT / 2 - 10 ? -radius - 29 : radius + 22;
        return (
          <a key={id} href={link(['nodes', String(id)])} aria-label={`node ${id}`}>
            <g class={`node ${tone}`} transform={`translate(${x} ${y})`}>
              {isController && <circle class="halo" r={radius + 6} />}
              <circle r={radius} />
              <text class="id" y={radius / 4} style={{ fontSize: `${radius * 0.72}px` }}>
                {id}
              </text>
              {isDetailed && (
                <text class="title" y={top}>
                  {title}
                </text>
              )}
              {isDetailed && <text y={top + 15}>{note}</text>}
            </g>
          </a>
        );
      })}
    </svg>
  );
}
