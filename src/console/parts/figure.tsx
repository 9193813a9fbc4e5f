/** Shows a figure together with its caveat, in a line of text or as a tile. */
import type { ComponentChildren, VNode } from 'preact';
import { lacksPart } from '../state/figure.ts';
import type { Caveat, Figure } from '../state/figure.ts';
import { count, visible } from '../state/format.ts';
import { Stat } from './basics.tsx';
import type { Tone } from './basics.tsx';

interface AmountProps {
  readonly of: Figure;
  readonly format?: (value: number | null) => string;
}

const LABELS: Readonly<Record<Caveat['kind'], string>> = {
  incomplete: 'incomplete',
  hidden: 'hidden by ACLs',
  'upper-bound': 'at most',
  loss: 'after a loss',
};

/** What is known of a figure that lacks a part is a lower bound, and 0 says nothing. */
export function amountText({ of, format = count }: AmountProps): string {
  if (lacksPart(of)) return of.value ? `≥ ${format(of.value)}` : of.caveat?.kind === 'hidden' ? 'hidden' : 'unknown';
  return `${of.caveat?.kind === 'upper-bound' ? '≤ ' : ''}${format(of.value)}`;
}

export function Amount(props: AmountProps): VNode {
  const { caveat } = props.of;
  if (caveat === null) return <>{amountText(props)}</>;
  return (
    <span class="caveat" title={`${LABELS[caveat.kind]}: ${visible(caveat.reason)}`}>
      {amountText(props)}
      {caveat.kind === 'loss' && <small>{LABELS.loss}</small>}
    </span>
  );
}

/** The caveat takes the place of the note. */
export function FigureStat({
  label,
  note,
  tone = 'plain',
  ...amount
}: AmountProps & { label: string; note?: ComponentChildren; tone?: Tone }): VNode {
  const { caveat } = amount.of;
  return (
    <Stat
      label={label}
      value={amountText(amount)}
      tone={tone === 'plain' && lacksPart(amount.of) ? 'warn' : tone}
      note={caveat === null ? note : <span class="caveat">{visible(caveat.reason)}</span>}
    />
  );
}
