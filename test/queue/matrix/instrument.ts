/**
 * Makes a bundle count the entries that the product visits, so that no scan goes unseen because nobody thought of it.
 * A visit is a call, a round of a loop, or an element that is spread, collected or searched by a built-in. Copies with `slice`, `splice`
 * and `concat` are not seen. V8's coverage would miss the built-ins, and its counts depend on what the optimizer has inlined.
 */
import { parseAst } from 'vitest/node';

const PRODUCT = /^(src|storage|raft)\//;
const FUNCTIONS = new Set(['FunctionDeclaration', 'FunctionExpression', 'ArrowFunctionExpression']);
const LOOPS = new Set(['ForStatement', 'ForOfStatement', 'ForInStatement', 'WhileStatement', 'DoWhileStatement']);
const SEARCHES = new Set(['indexOf', 'lastIndexOf', 'includes']);

const HELPERS = `
function $all(id, items) {
  const size = items == null ? 0 : (items.length ?? items.size);
  if (size === undefined) return $all(id, Array.from(items));
  if (!ArrayBuffer.isView(items)) $visits[id] += size, $total[0] += size;
  return items;
}
function $searched(id, items) {
  if (Array.isArray(items)) $visits[id] += items.length, $total[0] += items.length;
  return items;
}
`;

type Wrap = readonly [inner: unknown, before: string, after: string];

/** The expression whose elements the node takes without running the product's code, and the helper that counts them. */
function scanOf(node, parent): readonly [unknown, string] | null {
  const { type, callee } = node;
  if (type === 'SpreadElement') return parent.type === 'ObjectExpression' ? null : [node.argument, '$all'];
  const isCollection = type === 'NewExpression' && ['Map', 'Set'].includes(callee.name);
  const isFrom = type === 'CallExpression' && callee.object?.name === 'Array' && callee.property.name === 'from';
  if (isCollection || isFrom) return node.arguments.length > 0 ? [node.arguments[0], '$all'] : null;
  return type === 'CallExpression' && SEARCHES.has(callee.property?.name) ? [callee.object, '$searched'] : null;
}

/** The result has `globalThis.visitCounters`: the `names` of the product's functions, their `counts`, and the `total` of all visits. */
export function instrument(bundle: string): string {
  // esbuild puts a comment with the path before the code of each file.
  const files = [...bundle.matchAll(/^\/\/ (\S+\.[cm]?[jt]s)$/gm)];
  const names: string[] = [];
  const insertions: [at: number, text: string][] = [];
  const wraps = new Map<unknown, Wrap>();
  let file = 0;

  function visit(node, parent, outer: number, isInChain: boolean): void {
    while (files[file + 1]?.index <= node.start) file += 1;
    const path = files[file][1];
    let id = outer;
    let wrap: Wrap | null = null;
    if (FUNCTIONS.has(node.type) && PRODUCT.test(path)) {
      const own = (node.id ?? parent.key ?? parent.id)?.name;
      id = names.push(own === undefined && outer >= 0 ? names[outer] : `${path} ${own ?? '(anonymous)'}`) - 1;
      if (node.body.type === 'BlockStatement') insertions.push([node.body.start + 1, `$visits[${id}]++,$total[0]++;`]);
      else wrap = [node.body, `($visits[${id}]++,$total[0]++,`, ')'];
    } else if (id >= 0 && LOOPS.has(node.type)) wrap = [node.body, `{$visits[${id}]++,$total[0]++;`, '}'];
    else if (id >= 0 && !isInChain) {
      const scan = scanOf(node, parent);
      if (scan !== null) wrap = [scan[0], ` ${scan[1]}(${id},`, ')'];
    }
    if (wrap !== null) wraps.set(wrap[0], wrap);
    for (const field in node) visitChild(node[field], node, id, isInChain);
  }

  function visitChild(child, node, id: number, isInChain: boolean): void {
    if (Array.isArray(child)) return child.forEach((each) => visitChild(each, node, id, isInChain));
    if (typeof child?.type !== 'string') return;
    const wrap = wraps.get(child);
    if (wrap !== undefined) insertions.push([child.start, wrap[1]]);
    const staysInChain = isInChain && (child === node.callee || child === node.object);
    visit(child, node, id, node.type === 'ChainExpression' || staysInChain);
    if (wrap !== undefined) insertions.push([child.end, wrap[2]]);
  }

  visit(parseAst(bundle), null, -1, false);
  insertions.sort(([left], [right]) => left - right);
  const parts = insertions.map(([at, text], index) => bundle.slice(insertions[index - 1]?.[0] ?? 0, at) + text);
  const counters = `let $visits = new Float64Array(${names.length}), $total = new Float64Array(1);
globalThis.visitCounters = { counts: $visits, total: $total, countIn: (counts) => ($visits = counts), names: ${JSON.stringify(names)} };`;
  return counters + HELPERS + parts.join('') + bundle.slice(insertions.at(-1)?.[0]);
}
