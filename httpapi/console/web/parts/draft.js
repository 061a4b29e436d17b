// The designer's model of a view, and its YAML. Nothing here touches the page or the API.
//
// A draft is a tree of the members that POST /v1/preview returns. A member keeps its text until something inside it
// changes, so the pickers preserve what they do not understand, such as expressions.

/** @typedef {{key: string, text?: string, value?: string, members?: Member[]}} Member */
/**
 * @typedef {{id: string, name: string, kind: "one" | "many", table: string, on: string[][], through?: string,
 *   to?: string[][]}} Join
 */

/** The most columns that a link table has besides its keys. */
const linkColumns = 2;

export const bareName = (table) => table.slice(table.indexOf(".") + 1);

const qualified = (table) => (!table || table.includes(".") ? table : `public.${table}`);

const scalar = (text) => (/^(?!(null|true|false)$)[a-z_][\w.]*$/i.test(text) ? text : JSON.stringify(text));

const fieldName = (name) => name.replace(/\W/g, "_").replace(/^(?=[\d_])/, "f");

const leaf = (key, value) => ({ key, value, text: `${scalar(key)}: ${scalar(value)}\n` });

function inline(key, pairs) {
  const text = `${scalar(key)}: {${pairs.map((pair) => pair.map(scalar).join(": ")).join(", ")}}\n`;
  return { key, text, members: pairs.map((pair) => leaf(...pair)) };
}

const memberOf = (parent, key) => parent.members?.find((member) => member.key === key);

/** Returns a copy of parent in which member replaces the one of the same key, or is added. */
function withMember(parent, member) {
  const members = parent.members ?? [];
  const replaced = members.map((old) => (old.key === member.key ? member : old));
  return { key: parent.key, members: memberOf(parent, member.key) ? replaced : [...members, member] };
}

export const nameOf = (draft) => memberOf(draft, "view")?.value ?? "";

export const withName = (draft, name) => withMember(draft, leaf("view", name));

/** Returns the table of a draft or of a join; undefined for other fields. */
export const tableOf = (part) =>
  qualified(["from", "one", "many"].map((key) => memberOf(part, key)).find(Boolean)?.value);

/** Returns the key that makes a view other than one document for each row of one table; undefined if it has none. */
export const shapeOf = (draft) => ["group_by", "union", "schemas"].find((key) => memberOf(draft, key));

/** Returns the fields of a draft or of a join; undefined for a join that shows none. */
export const fieldsOf = (part) => memberOf(part, "fields") && (memberOf(part, "fields").members ?? []);

export const withFields = (part, members) => withMember(part, { key: "fields", members });

/** Returns the column that a field shows; undefined for joins, expressions and the like. */
export function columnOf(field) {
  if (field.members?.some(({ key }) => key !== "as" && key !== "column")) return undefined;
  return memberOf(field, "column")?.value ?? field.key;
}

/** Returns a name that none of the fields has. */
function freeName(name, fields) {
  let free = fieldName(name);
  for (let n = 2; fields.some(({ key }) => key === free); n++) free = `${fieldName(name)}_${n}`;
  return free;
}

export function columnField(column, fields) {
  const key = freeName(column, fields);
  return key === column ? { key, text: `${scalar(key)}:\n` } : inline(key, [["column", column]]);
}

/** Returns fields for a table's columns, except secrets, files and those in `without`. */
function defaultFields(table, without = []) {
  const left = [...(table.secret ?? []), ...(table.files ?? []), ...without];
  const names = table.columns.map((column) => column.name).filter((name) => !left.includes(name));
  return (names.length ? names : table.key).reduce((fields, name) => [...fields, columnField(name, fields)], []);
}

export const suggestedName = (table) => `${bareName(table).toLowerCase().replace(/\W/g, "_")}_view`;

/** Returns a new view. */
export function draftOf(table, sections) {
  const fields = { key: "fields", members: defaultFields(table) };
  const sinks = sections.map((key) => inline(key, []));
  return { members: [leaf("view", suggestedName(table.table)), leaf("from", table.table), fields, ...sinks] };
}

/** Returns the field for a join. table is the joined one. */
export function joinField({ name, kind, on, through, to }, table, fields) {
  const repeated = through ? [] : on.map(([joined]) => joined);
  const link = through ? [leaf("through", through), inline("on", on), inline("to", to)] : [inline("on", on)];
  const own = { key: "fields", members: defaultFields(table, repeated) };
  return { key: freeName(name, fields), members: [leaf(kind, table.table), ...link, own] };
}

const joinID = (table, on, through, to = []) => JSON.stringify([table, on.toSorted(), through, to.toSorted()]);

/** Returns the join that a field has; undefined for other fields. */
export function joinOf(field) {
  const table = tableOf(field);
  if (!table) return undefined;
  const pairs = (key) => memberOf(field, key)?.members?.map((pair) => [pair.key, pair.value]) ?? [];
  const [on, to, through] = [pairs("on"), pairs("to"), qualified(memberOf(field, "through")?.value)];
  const kind = memberOf(field, "one") ? "one" : "many";
  return { id: joinID(table, on, through, to), name: field.key, kind, table, on, through, to };
}

/** Returns the id of the join that leads from a joined table back to its parent. */
export function reverseOf({ on, through, to }, parent) {
  const swapped = (pairs) => pairs.map(([joined, own]) => [own, joined]);
  return through ? joinID(parent, swapped(to), through, swapped(on)) : joinID(parent, swapped(on));
}

/** Reports whether a table does little more than pair the rows of two tables. */
function isLink({ columns, key, foreign_keys: keys }) {
  const own = columns.filter(({ name }) => !key.includes(name) && !keys.some((k) => k.columns.includes(name)));
  return keys.length === 2 && !keys.some((k) => k.unique) && own.length <= linkColumns;
}

/** @returns {Join[]} the joins that foreign keys suggest for a table: its own, those through links, and those to it */
export function joinsOf(table, tables) {
  const joins = [];
  const pairs = (joined, own) => joined.map((column, i) => [column, own[i]]);
  const captured = (key) => tables.some((other) => other.table === key.references);
  const taken = (name) => [...table.columns, ...joins].some((other) => other.name === name && !other.through);
  const free = (name, suffix) => (taken(name) ? name + suffix : name); // as in `lanternist init`
  const stem = (key) => key.field ?? bareName(key.references); // an older leader of a cluster sends no field
  const add = (name, kind, other, on, through, to) => {
    const id = joinID(other, on, through, to);
    if (!joins.some((join) => join.id === id)) joins.push({ id, name, kind, table: other, on, through, to });
  };
  for (const key of table.foreign_keys.filter(captured)) {
    add(free(stem(key), "_row"), "one", key.references, pairs(key.to, key.columns));
  }
  const incoming = tables.flatMap((other) =>
    other.foreign_keys.filter((key) => key.references === table.table).map((key) => [other, key]),
  );
  for (const [link, key] of incoming.filter(([other]) => isLink(other))) {
    const far = link.foreign_keys.find((other) => other !== key);
    const [on, to] = [pairs(key.columns, key.to), pairs(far.to, far.columns)];
    if (captured(far)) add(free(bareName(far.references), "_rows"), "many", far.references, on, link.table, to);
  }
  for (const [other, key] of incoming) {
    const name = free(bareName(other.table), `_by_${stem(key)}`);
    add(name, key.unique ? "one" : "many", other.table, pairs(key.columns, key.to));
  }
  return joins;
}

/** Returns the table with the most foreign keys from and to it, which is a likely root. */
export function mostJoined(tables) {
  const joins = tables.map((table) => joinsOf(table, tables).filter((join) => !join.through).length);
  return tables[joins.indexOf(Math.max(...joins))];
}

const indent = (text) => text.replace(/(^|\n)(?=[^\n])/g, "$1  ");

/** Returns the YAML of a draft. */
export const yamlOf = ({ members }) =>
  members.map((member) => member.text ?? `${scalar(member.key)}:\n${indent(yamlOf(member))}`).join("");
