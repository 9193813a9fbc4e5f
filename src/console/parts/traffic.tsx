/** The charts of records and bytes per second, for the cluster or one topic. */
import type { VNode } from 'preact';
import type { Api } from '../state/api.ts';
import { recordPoint } from '../state/chart-history.ts';
import { whole } from '../state/figure.ts';
import type { Figure } from '../state/figure.ts';
import { byteRate, short } from '../state/format.ts';
import { Card } from './basics.tsx';
import { Chart } from './chart.tsx';

const UNKNOWN = { recordsIn: null, bytesIn: null, bytesOut: null };

/** Keeps the charts' history while they are not shown. */
export function recordTraffic(id: string, of: Figure<Api<'Rates'>>, sample: unknown): void {
  const rates = whole(of) ?? UNKNOWN;
  recordPoint(`${id} records`, sample, [rates.recordsIn]);
  recordPoint(`${id} bytes`, sample, [rates.bytesIn, rates.bytesOut]);
}

export function Traffic({
  id,
  rates: of,
  sample,
}: {
  id: string;
  rates: Figure<Api<'Rates'>>;
  sample: unknown;
}): VNode {
  const rates = whole(of) ?? UNKNOWN;
  return (
    <div class="columns">
      <Card title="Records per second">
        <Chart id={`${id} records`} sample={sample} format={short} values={{ produced: rates.recordsIn }} />
      </Card>
      <Card title="Throughput">
        <Chart
          id={`${id} bytes`}
          sample={sample}
          format={byteRate}
          binary
          values={{ in: rates.bytesIn, out: rates.bytesOut }}
        />
      </Card>
    </div>
  );
}
