/** Measures, wraps and shortens text by the columns that it takes on a terminal. */
import { stripVTControlCharacters } from 'node:util';

const DEFAULT_COLUMNS = 80;
const ASCII = /^[ -~]*$/;
const ZERO_WIDTH = /^[\p{Mark}\p{Default_Ignorable_Code_Point}\p{Cc}]+$/u;
const EMOJI = /\p{Emoji_Presentation}|\p{Emoji}\ufe0f/u;
/** The blocks that are wide or fullwidth in Unicode's East Asian Width (UAX #11). */
const EAST_ASIAN_WIDE =
  /^[\u1100-\u115f\u2329\u232a\u2e80-\u303e\u3041-\u4dbf\u4e00-\ua4cf\ua960-\ua97f\uac00-\ud7a3\uf900-\ufaff\ufe10-\ufe19\ufe30-\ufe6f\uff01-\uff60\uffe0-\uffe6\u{16fe0}-\u{1b2ff}\u{1f200}-\u{1f2ff}\u{20000}-\u{3fffd}]/u;
/** A path goes on after a space if a separator or the end of the line follows within three words. */
const PATH_WITH_SPACES = /["'(]?(?:\.{0,2}|~|[A-Z]:)[\\/]\S*(?:(?: [^\s\\/`,;:]+){1,3}(?:[\\/]\S*|$))+/;
/** A word with the spaces before it. A path, or a command in backticks, is one word, so that it can be copied. */
const WORD = new RegExp(` *(?:${PATH_WITH_SPACES.source}|(?:\`[^\`]*\`|[^ ])+)`, 'g');

// oxlint-disable-next-line flotilla/no-module-state -- a process has one terminal, and runs one command line
let isWide = false;

/** For `--wide`: from now on, nothing is fitted to the terminal. */
export function useWideOutput(): void {
  isWide = true;
}

/** The columns that output has to fit: infinite with `--wide`, and null unless the stream is a terminal. */
export function terminalWidth(stream: NodeJS.WriteStream = process.stdout): number | null {
  if (!stream.isTTY) return null;
  return isWide ? Infinity : stream.columns || DEFAULT_COLUMNS;
}

function graphemes(text: string): readonly string[] {
  if (ASCII.test(text)) return text.split('');
  return Array.from(new Intl.Segmenter().segment(text), ({ segment }) => segment);
}

function graphemeWidth(grapheme: string): number {
  if (ZERO_WIDTH.test(grapheme)) return 0;
  return EAST_ASIAN_WIDE.test(grapheme) || EMOJI.test(grapheme) ? 2 : 1;
}

export function displayWidth(text: string): number {
  if (ASCII.test(text)) return text.length;
  return graphemes(stripVTControlCharacters(text)).reduce((width, each) => width + graphemeWidth(each), 0);
}

function leading(parts: readonly string[], width: number): readonly string[] {
  let used = 0;
  const end = parts.findIndex((part) => (used += graphemeWidth(part)) > width);
  return end < 0 ? parts : parts.slice(0, end);
}

/** Replaces what exceeds `width` by dots. `tailWidth` columns of the end are kept. */
export function shortened(text: string, width: number, tailWidth = 0): string {
  if (displayWidth(text) <= width) return text;
  const parts = graphemes(text);
  const tail = leading(parts.toReversed(), tailWidth).toReversed();
  return [...leading(parts, width - 3 - tailWidth), '...'.slice(0, width), ...tail].join('');
}

/** Breaks one line at spaces. A word that is wider than `width` stays whole, on a line of its own. */
export function wrapLine(line: string, width: number, wordPattern = WORD): readonly string[] {
  if (displayWidth(line) <= width) return [line];
  const lines: string[] = [];
  let [current, used] = ['', 0];
  for (const word of line.match(wordPattern) ?? []) {
    const isBreak = current !== '' && used + displayWidth(word) > width;
    if (isBreak) lines.push(current);
    current = isBreak ? word.trimStart() : current + word;
    used = isBreak ? displayWidth(current) : used + displayWidth(word);
  }
  return [...lines, current];
}

/** Indented lines are left alone: they are commands, settings or stack traces. */
export function wrapProse(text: string, width: number | null): string {
  if (width === null) return text;
  return text
    .split('\n')
    .flatMap((line) => (line.startsWith(' ') ? line : wrapLine(line, width)))
    .join('\n');
}

/** Writes a message and a line end to standard error. */
export function writeNote(text: string): void {
  process.stderr.write(`${wrapProse(text, terminalWidth(process.stderr))}\n`);
}
