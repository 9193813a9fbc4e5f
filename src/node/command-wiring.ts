/** Builds the controller, and the way from this node to whichever node is the controller. */
import { millis, present } from '../../raft/index.ts';
import type { Millis, NodeId } from '../../raft/index.ts';
import { awaitingNodes, Controller, ControllerClient } from '../cluster/controller/index.ts';
import type { BrokerLife, CommandPort, Outcome } from '../cluster/controller/index.ts';
import type { MetadataGroup } from '../cluster/metadata-log/index.ts';
import { checkingNodes, emptyImage, hasReachedFloor } from '../cluster/metadata/index.ts';
import { CLIENT_SETTINGS, REQUEST_TIMEOUT } from '../partition/index.ts';
import type { Needs } from './builder-context.ts';
import { contactOf, controllerSettings, suspectOf } from './controller-wiring.ts';
import { markingCopies } from './mirror-commands.ts';
import { checkingStore } from './tier-commands.ts';

export function makeController(parts: Needs<'rpc' | 'transport' | 'versions'>): Controller {
  const { config, ports, incarnation } = parts.options;
  return new Controller(
    {
      self: config.node,
      log: {
        append: (term, records) => group(parts).append(term, records),
        hearsMajority: () => group(parts).hearsMajority(),
        confirm: (term) => group(parts).confirm(term),
      },
      clock: ports.clock,
      random: ports.random.fork('controller'),
      sink: ports.log,
      rpc: parts.rpc,
      contactOf: (node) => contactOf(parts.transport, node, { node: config.node, incarnation }, ports.clock.now()),
      versions: parts.versions,
      suspectOf: (node) => suspectOf(parts.transport, node),
      knownController: () => parts.metadataLeader,
      plannedRescue: () => parts.later.rescue.planned(),
    },
    controllerSettings(config),
    emptyImage(),
  );
}

function group(parts: Needs): MetadataGroup {
  return present(parts.metadata, 'metadata group');
}

export function makeControllerClient(parts: Needs<'rpc' | 'controller'>, self: BrokerLife): ControllerClient {
  const { rpc, controller } = parts;
  // A controller below the floor could misread this release's commands.
  const knownController = (): NodeId | null => (hasReachedFloor(parts.image()) ? parts.metadataLeader : null);
  return new ControllerClient(
    { self, clock: parts.options.ports.clock, rpc, controller, knownController },
    { ...CLIENT_SETTINGS, requestTimeout: millis(REQUEST_TIMEOUT + rpc.allowanceMs) },
  );
}

export function commandPort(parts: Needs): CommandPort {
  const once: CommandPort = {
    submit: (command, timeout) =>
      parts.later.client.ask(command, timeout, command.kind === 'allocate-producer-ids' ? 'repeatable' : 'once'),
  };
  const direct = markingCopies(checkingStore(awaitingNodes(once, parts.options.ports.clock), parts), parts);
  return {
    submit(command, timeout) {
      if (command.kind === 'elect-leaders' && command.election === 'unclean')
        return waitForChecks(parts, timeout).then((left) => direct.submit(command, left));
      const { growthCheck, forwardingWait } = parts.later.queues;
      return command.kind === 'create-partitions'
        ? (growthCheck.submit(direct, command, timeout) as Promise<Outcome<typeof command>>)
        : forwardingWait.submit(direct, command, timeout);
    },
  };
}

/** The controller elects no unchecked log uncleanly. Resolves to what is left of `timeout`. */
async function waitForChecks(parts: Needs, timeout: Millis): Promise<Millis> {
  const { clock } = parts.options.ports;
  const deadline = clock.now() + timeout;
  await parts.untilApplied((image) => checkingNodes(image).length === 0, timeout * 0.75);
  return millis(Math.max(deadline - clock.now(), timeout / 4));
}
