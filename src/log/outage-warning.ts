/** A member's watches and reads outlast any outage. Without this warning, their reader could not tell one from a quiet log. */
import { millis } from '../../raft/index.ts';
import type { Timer } from '../platform/ports/index.ts';
import type { Group } from './contract.ts';

const CHECK_INTERVAL = millis(1000);
const PATIENCE_MIN_MS = 5000;
const WARNING_INTERVAL_MS = 600_000;

export class OutageWarning {
  readonly #group: Group;
  #readers = 0;
  #timer: Timer | null = null;
  #warnAt = 0;

  constructor(group: Group) {
    this.#group = group;
  }

  addReader(): void {
    const { clock, warn } = this.#group.host.ports;
    this.#readers += 1;
    if (this.#timer === null && warn !== undefined) this.#check(clock.now());
  }

  removeReader(): void {
    this.#readers -= 1;
  }

  #check(ledAt: number): void {
    const group = this.#group;
    const { leader, settings } = group;
    const { clock, warn } = group.host.ports;
    this.#timer = null;
    if (this.#readers === 0 || group.stopped !== null) return;
    const now = clock.now();
    const isLed = leader === settings.id || group.peers().some(({ node }) => node === leader);
    this.#timer = clock.setTimer(CHECK_INTERVAL, () => this.#check(isLed ? now : ledAt));
    if (isLed || now < this.#warnAt || now - ledAt < Math.max(settings.timeoutMs, PATIENCE_MIN_MS)) return;
    this.#warnAt = now + WARNING_INTERVAL_MS;
    warn?.(`watches and reads of log "${settings.name}" are waiting: ${group.diagnosis()}`);
  }
}
