/** Tells the controller which topics of a deletion their mirrors would copy again. It refuses those, whichever port asked. */
import type { CommandPort } from '../cluster/controller/index.ts';
import { mirrorOfCopy, mirrorSelects } from '../cluster/metadata/index.ts';
import type { Needs } from './builder-context.ts';

export function markingCopies(commands: CommandPort, parts: Needs): CommandPort {
  return {
    submit(command, timeout) {
      if (command.kind !== 'delete-topics') return commands.submit(command, timeout);
      const image = parts.image();
      const checks = command.topics.flatMap((ref) => {
        const topic = ref.kind === 'id' ? image.topicsById.get(ref.id) : image.topicsByName.get(ref.name);
        const mirror = topic && mirrorOfCopy(image, topic);
        if (topic === undefined || mirror === undefined) return [];
        return mirrorSelects(parts.options.ports.patterns, mirror, topic.name).then((isSelected) =>
          isSelected ? [{ topicId: topic.id, mirrorVersion: mirror.version }] : [],
        );
      });
      if (checks.length === 0) return commands.submit(command, timeout);
      return Promise.all(checks).then((selected) =>
        commands.submit({ ...command, selected: selected.flat() }, timeout),
      );
    },
  };
}
