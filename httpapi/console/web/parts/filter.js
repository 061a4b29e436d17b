// Adds the chosen values of facets to a filter that the user has typed.

const quoted = (text) => (/^\w[\w.-]*$/.test(text) ? text : `"${text.replace(/["\\]/g, "\\$&")}"`);
export const unquoted = (word) => (word.startsWith('"') ? word.slice(1, -1).replace(/\\(.)/g, "$1") : word);
const conditionOf = (path, values) => `${quoted(path)}:${values.map(quoted).join(",")}`;

const wordAndMark = /((?:"(?:\\.|[^"\\])*"|[^\s"(){}|])*)([(){}|]?)/g;
const beginsGroup = /^-?(\(|("(\\.|[^"\\])*"|[^:<>="]+)\{)$/;

/** Returns the braces that every result meets, in their order. from and to enclose their content. */
function requiredBraces(filter) {
  const open = [{ braces: [] }];
  for (const { 0: token, 1: word, 2: mark, index } of filter.matchAll(wordAndMark)) {
    const end = index + token.length;
    if (beginsGroup.test(token)) open.push({ word, from: end, braces: [] });
    else if (mark === "|") open.at(-1).hasOr = true;
    else if (/[)}]/.test(mark) && open.length > 1) {
      const { word: name, from, hasOr, braces } = open.pop();
      if (name.startsWith("-")) continue;
      if (mark === "}") open.at(-1).braces.push({ list: unquoted(name), from, to: end - 1, hasOr });
      else if (!hasOr) open.at(-1).braces.push(...braces);
    }
  }
  return open[0].braces;
}

/**
 * Returns the values of the parameter filter. picks has the chosen values by path. A facet of a nested list counts the
 * elements that meet the list's last braces, so its values go into these.
 */
export function withPicks(filter, picks) {
  const others = [];
  for (const [path, values] of picks) {
    const braces = requiredBraces(filter).findLast(({ list }) => path.startsWith(`${list}.`));
    if (!braces) {
      others.push(conditionOf(path, values));
      continue;
    }
    const { list, from, to, hasOr } = braces;
    const typed = hasOr ? `(${filter.slice(from, to)})` : filter.slice(from, to);
    filter = `${filter.slice(0, from)}${typed} ${conditionOf(path.slice(list.length + 1), values)}${filter.slice(to)}`;
  }
  return [filter, others.join(" ")];
}
