/**
 * A TCP proxy in user space: one way from one dialler to the listeners of one process, with the faults of a network and without root.
 *
 * ```
 *  dialler ──▶ [listen] ── forward ──▶ target        block, delay, throttle, flip: per direction, for all connections
 *          ◀──           ◀── back ──                  cut, half-open: of the connections that there are
 * ```
 * Nobody listens while the target's process is dead, so that diallers are refused as they would be without a proxy. In a
 * partition they wait instead: somebody accepts, and nothing follows.
 */
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { present } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import { Pipe, soundLink } from './pipe.ts';
import type { LinkState } from './pipe.ts';

export interface Route {
  readonly host: string;
  readonly port: number;
  readonly target: { readonly host: string; readonly port: number };
}

export interface ProxyOptions {
  /** All share the state of the link. */
  readonly routes: readonly Route[];
  readonly random: Random;
}

interface Pair {
  readonly dialler: Socket;
  readonly target: Socket;
  readonly forward: Pipe;
  readonly back: Pipe;
}

const RELISTEN_MS = 20;

export class TcpProxy {
  readonly #options: ProxyOptions;
  readonly forward: LinkState = soundLink();
  readonly back: LinkState = soundLink();
  readonly #pairs = new Set<Pair>();
  /** Accepted in a partition; connected when it heals. */
  readonly #held = new Map<Socket, Route>();
  /** Kept half-open: never connected to anything again. */
  readonly #deaf = new Set<Socket>();
  readonly #servers = new Map<Route, Server>();
  #targetUp = false;
  #closed = false;

  constructor(options: ProxyOptions) {
    this.#options = options;
  }

  /** Of its first route. */
  get port(): number {
    return present(this.#options.routes[0], 'a route').port;
  }

  /** Connections that pass through now. */
  get connections(): number {
    return this.#pairs.size;
  }

  /** The target's process listens, or has died. */
  setTargetUp(up: boolean): void {
    this.#targetUp = up;
    this.changed();
  }

  /** To be called after a change of `forward` or `back`. */
  changed(): void {
    const wanted = !this.#closed && (this.#targetUp || this.#blocked);
    for (const route of this.#options.routes) {
      if (wanted && !this.#servers.has(route)) this.#listen(route);
      if (wanted) continue;
      this.#servers.get(route)?.close();
      this.#servers.delete(route);
    }
    if (!this.#blocked) {
      for (const [socket, route] of this.#held) this.#forwardTo(socket, route);
      this.#held.clear();
    }
    for (const { forward, back } of this.#pairs) {
      forward.pump();
      back.pump();
    }
  }

  /** Ends all connections; `midFrame`: after a few more bytes, so that the last frame is torn. Answers how many. */
  cut(midFrame: boolean): number {
    const count = this.#pairs.size;
    for (const { dialler, target, forward, back } of this.#pairs) {
      if (midFrame) {
        (this.#options.random.below(2) === 0 ? forward : back).cutAfter(1 + this.#options.random.below(200));
        continue;
      }
      dialler.destroy();
      target.destroy();
    }
    return count;
  }

  /** Ends the connection that the target sees coming from `port`. */
  cutFrom(port: number): void {
    for (const { dialler, target } of this.#pairs) {
      if (target.localPort !== port) continue;
      dialler.destroy();
      target.destroy();
    }
  }

  /** One side of each connection ends, and the other is never told. Answers how many. */
  halfOpen(): number {
    const count = this.#pairs.size;
    for (const pair of this.#pairs) {
      const [gone, kept] =
        this.#options.random.below(2) === 0 ? [pair.dialler, pair.target] : [pair.target, pair.dialler];
      pair.forward.close();
      pair.back.close();
      gone.removeAllListeners();
      kept.removeAllListeners();
      for (const socket of [gone, kept]) socket.on('error', () => undefined);
      gone.destroy();
      kept.pause();
      this.#pairs.delete(pair);
      this.#deaf.add(kept);
      kept.once('close', () => this.#deaf.delete(kept));
    }
    return count;
  }

  close(): void {
    this.#closed = true;
    this.forward.blocked = false;
    this.back.blocked = false;
    for (const socket of [...this.#held.keys(), ...this.#deaf]) socket.destroy();
    this.#held.clear();
    for (const { dialler, target } of this.#pairs) {
      dialler.destroy();
      target.destroy();
    }
    this.changed();
  }

  get #blocked(): boolean {
    return this.forward.blocked || this.back.blocked;
  }

  #listen(route: Route): void {
    const { host, port } = route;
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => this.#accepted(socket, route));
    this.#servers.set(route, server);
    server.on('error', () => {
      // Somebody has the port for a moment, mostly a connection of this machine: again, as long as it is wanted.
      if (this.#servers.get(route) === server) this.#servers.delete(route);
      setTimeout(() => this.changed(), RELISTEN_MS);
    });
    server.listen({ host, port, exclusive: true });
  }

  #accepted(socket: Socket, route: Route): void {
    if (this.#blocked) {
      socket.on('error', () => undefined);
      socket.pause();
      this.#held.set(socket, route);
      socket.once('close', () => this.#held.delete(socket));
    } else this.#forwardTo(socket, route);
  }

  #forwardTo(dialler: Socket, route: Route): void {
    if (dialler.destroyed) return;
    const target = connect({ ...route.target, allowHalfOpen: true, noDelay: true });
    target.setMaxListeners(0);
    const { random } = this.#options;
    const pair: Pair = {
      dialler,
      target,
      forward: new Pipe(dialler, target, this.forward, random),
      back: new Pipe(target, dialler, this.back, random),
    };
    this.#pairs.add(pair);
    const over = (): void => {
      if (!dialler.destroyed || !target.destroyed) return;
      pair.forward.close();
      pair.back.close();
      this.#pairs.delete(pair);
    };
    dialler.once('close', over);
    target.once('close', over);
  }
}
