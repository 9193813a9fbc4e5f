/**
 * Charges client connections to the node's memory. Beyond their limit, Kafka's port keeps a reserve for the CLI and for health checks.
 * Peers and HTTP have ports and limits of their own.
 */
import { STATE_KINDS } from '../cluster/memory/index.ts';
import type { HeldMemory } from '../cluster/memory/index.ts';
import { ADMIN_CLIENT_ID } from '../message/index.ts';
import { hostOf } from '../security/index.ts';
import type { ClientConnection } from './connection.ts';

const RESERVE_CONNECTIONS = 64;
/** Any client can claim these ids, which gains it a place in the reserve and nothing else. */
const CLI_IDS: ReadonlySet<string> = new Set(['flotilla-cli', ADMIN_CLIENT_ID]);
const OPERATOR_IDS: ReadonlySet<string> = new Set([...CLI_IDS, 'flotilla-health']);
const COSTS: Readonly<Record<string, number>> = STATE_KINDS.connections.costs;

const costOf = (protocol: string): number => COSTS[protocol] ?? STATE_KINDS.connections.costs.other;

const holderOf = (protocol: string, remote: string): string => `${protocol} clients at ${hostOf(remote)}`;

export const isOperator = ({ protocol, clientName }: ClientConnection): boolean =>
  protocol === 'kafka' && OPERATOR_IDS.has(clientName);

export class ConnectionMemory {
  readonly #memory: HeldMemory;
  /** The longest idle first. They are not charged. */
  readonly #reserve = new Set<ClientConnection>();

  constructor(memory: HeldMemory) {
    this.#memory = memory;
  }

  get refusal(): string {
    return this.#memory.refusal;
  }

  /** In the reserve, a new connection displaces the longest idle that is not the CLI's. Only its first request tells whose it is. */
  admits(protocol: string, remote: string): boolean {
    if (this.#fits(protocol, remote)) return true;
    if (protocol !== 'kafka') return false;
    if (this.#reserve.size < RESERVE_CONNECTIONS) return true;
    const oldest = this.#reserve.values().find((each) => !CLI_IDS.has(each.clientName) && !each.isClosed);
    oldest?.abort({ kind: 'shutdown', message: this.refusal });
    return oldest !== undefined;
  }

  add(connection: ClientConnection): void {
    const { protocol, remote } = connection;
    if (this.#fits(protocol, remote)) this.#memory.add(holderOf(protocol, remote), costOf(protocol));
    else this.#reserve.add(connection);
  }

  delete(connection: ClientConnection): void {
    if (!this.#reserve.delete(connection))
      this.#memory.add(holderOf(connection.protocol, connection.remote), -costOf(connection.protocol));
  }

  /** Whether its requests may run. It leaves the reserve if there is room by now. */
  serves(connection: ClientConnection): boolean {
    if (this.#reserve.size === 0 || !this.#reserve.has(connection)) return true;
    if (!isOperator(connection) && !this.#fits(connection.protocol, connection.remote)) return false;
    this.#reserve.delete(connection);
    this.add(connection);
    return true;
  }

  #fits(protocol: string, remote: string): boolean {
    return this.#memory.admits(holderOf(protocol, remote), costOf(protocol));
  }
}
