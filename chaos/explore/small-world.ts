/** Makes moves in worlds of three nodes, and checks what must hold after each. */
import type { NodeId } from '../../raft/index.ts';
import { partitionOf } from './controller.ts';
import { type DocumentedLoss, documentedLoss } from './documented-loss.ts';
import { Broken, countsAsHolder, holdsCommitted, Lost, mismatch } from './ghost.ts';
import type { LocalState } from './local-state.ts';
import { makeMove } from './make-move.ts';
import type { Move } from './move.ts';
import { type Setup, type World, WorldParts } from './world-parts.ts';

export class SmallWorld {
  readonly parts: WorldParts;

  constructor(setup: Setup) {
    this.parts = new WorldParts(setup);
  }

  /**
   * Makes `move` happen in `world`; false when it cannot. A schedule ends at a documented loss, which is returned. Throws
   * {@link Broken} when an invariant does not hold.
   */
  make(world: World, move: Move): boolean | DocumentedLoss {
    const { parts } = this;
    const wasRolledBack = parts.ghost(world).rolledBack !== null;
    try {
      if (!makeMove(parts, world, move)) return false;
      this.#check(world);
    } catch (error) {
      const loss = error instanceof Lost ? this.#documentedLoss(world, move, wasRolledBack) : null;
      if (loss === null) throw error;
      return loss;
    }
    // That leader can commit from now on, and the restart guard no longer protects later elections.
    const loss = parts.setup.policy === 'quorum' ? this.#documentedLoss(world, move, wasRolledBack) : null;
    return loss === 'deposed leader trusted' ? loss : true;
  }

  #documentedLoss(world: World, move: Move, wasRolledBack: boolean): DocumentedLoss | null {
    if (!wasRolledBack) return null;
    const { parts } = this;
    const after = { nodes: parts.nodes(world), ghost: parts.ghost(world), controller: parts.controller(world) };
    return documentedLoss({ move, ...after });
  }

  #check(world: World): void {
    const nodes = this.parts.nodes(world);
    for (const [at, { memory }] of nodes.entries()) {
      const reason = mismatch(memory, (nodes[(at + 1) % nodes.length] as LocalState).memory);
      if (reason !== null) throw new Broken(`log matching: ${reason}`);
    }
    const ghost = this.parts.ghost(world);
    const controller = this.parts.controller(world);
    if (controller === null) {
      const holders = nodes.filter((state) => countsAsHolder(state, ghost)).length;
      if (holders < 2) throw new Broken(`committed is durable: on ${holders} disks of 3`);
      return;
    }
    const { isr, elr } = partitionOf(controller.image);
    const lacks = (node: NodeId, set: string): string =>
      `committed is durable: node ${node} is in the ${set} but lacks committed records`;
    for (const state of nodes) {
      const { node, disk } = state;
      if (isr.includes(node) && !holdsCommitted(disk, ghost)) throw new Lost(lacks(node, 'ISR'));
      if (elr.includes(node) && !countsAsHolder(state, ghost)) throw new Broken(lacks(node, 'ELR'));
    }
  }
}
