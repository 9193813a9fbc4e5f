/** Links to the page of a job. */
import type { VNode } from 'preact';
import { visible } from '../state/format.ts';
import { link } from '../state/router.ts';

export interface JobPlace {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** @param toOrigin it is a dead letter, and the link leads on to the job that failed */
export function jobLink({ topic, partition, offset }: JobPlace, group: string | null = null, toOrigin = false): string {
  return link(['jobs', `${topic}:${partition}:${offset}`], { group, origin: toOrigin ? 'true' : null });
}

export function placeOfId(id: string): JobPlace | null {
  const [, topic, partition, offset] = /^([^:]+):(\d{1,9}):(\d{1,15})$/.exec(id) ?? [];
  return topic === undefined ? null : { topic, partition: Number(partition), offset: Number(offset) };
}

export function JobLink({ id, group = null }: { id: string; group?: string | null }): VNode {
  return (
    <a class="mono" href={link(['jobs', id], { group })}>
      <bdi>{visible(id)}</bdi>
    </a>
  );
}
