// The checkboxes with which the designer chooses columns and joins.
import { html, useState } from "../lib/preact-htm.min.js";
import { count, tableName } from "../format.js";
import {
  bareName,
  columnField,
  columnOf,
  fieldsOf,
  joinField,
  joinOf,
  joinsOf,
  reverseOf,
  tableOf,
  withFields,
} from "./draft.js";
import { Check, Field, Name } from "./layout.js";

const joinsShown = 5; // that are not chosen, until the user asks for all

/** The columns and joins of a draft, or of one of its joins. `back` is the join to its parent, which is not offered. */
export function Picker({ part, tables, change, back }) {
  const table = tables.find((one) => one.table === tableOf(part));
  if (!table) return html`<p class="muted">The table is not known.</p>`;
  const fields = fieldsOf(part) ?? [];
  const setFields = (next) => change(withFields(part, next));
  const names = table.columns.map((column) => column.name);
  const column = (name) => {
    const others = fields.filter((field) => columnOf(field) !== name);
    const checked = others.length < fields.length;
    const add = () => {
      const before = fields.findLastIndex((field) => names.slice(0, names.indexOf(name)).includes(columnOf(field)));
      setFields(fields.toSpliced(before + 1, 0, columnField(name, fields)));
    };
    return html`<${Check} key=${name} checked=${checked} toggle=${checked ? () => setFields(others) : add}><${Name} of=${name} /><//>`;
  };
  const written = fields.filter((field) => !tableOf(field) && !names.includes(columnOf(field)));
  return html`
    <div class="picker" role="group" aria-label=${table.table}>
      <div class="row checks">${names.map(column)}</div>
      ${written.length > 0 && html`<p class="muted">Only in the YAML: ${written.map((field) => field.key).join(", ")}</p>`}
      <${Joins} ...${{ table, tables, fields, setFields, back }} />
    </div>`;
}

/** Returns the joins that foreign keys suggest and those that only the YAML has, each with its field if it is chosen. */
function rowsOf(offered, fields) {
  const rows = offered.map((join) => ({ key: join.id, join }));
  const written = [];
  for (const field of fields.filter(tableOf)) {
    const join = joinOf(field);
    const free = rows.find((row) => row.key === join.id && !row.field);
    if (free) Object.assign(free, { join, field });
    else written.push({ key: field.key, join, field });
  }
  return [...written, ...rows];
}

/** Returns what a join's name does not tell: its kind, its table, and how it differs from others to that table. */
function describe({ name, kind, table, on, through }, offered) {
  const twins = offered.filter((other) => other.table === table && other.through === through && other.name === name);
  return [
    kind,
    name !== bareName(table) && `of ${tableName(table)}`,
    through && `through ${tableName(through)}`,
    twins.length > 1 && `by ${on.map(([joined]) => joined).join(", ")}`,
  ]
    .filter(Boolean)
    .join(" ");
}

function Joins({ table, tables, fields, setFields, back }) {
  const [filter, setFilter] = useState("");
  const [all, setAll] = useState(false);
  const offered = joinsOf(table, tables).filter((join) => join.id !== back);
  const rows = rowsOf(offered, fields);
  const words = filter.toLowerCase().split(/\s+/);
  const matches = ({ join }) =>
    words.every((word) => `${join.name} ${describe(join, offered)}`.toLowerCase().includes(word));
  const matching = rows.filter(matches);
  const listed = all ? matching : matching.slice(0, joinsShown);
  const hidden = matching.filter((row) => !row.field && !listed.includes(row)).length;
  const item = ({ key, join, field }) => {
    const replace = (...next) => setFields(fields.flatMap((other) => (other === field ? next : other)));
    const joined = tables.find((one) => one.table === join.table);
    const toggle = () => (field ? replace() : setFields([...fields, joinField(join, joined, fields)]));
    return html`
      <div class="join" key=${key}>
        <${Check} checked=${Boolean(field)} toggle=${toggle}>
          <strong><${Name} of=${join.name} /></strong> <span class="muted"><${Name} of=${describe(join, offered)} /></span>
        <//>
        ${field && fieldsOf(field) && html`<${Picker} part=${field} tables=${tables} change=${replace} back=${reverseOf(join, table.table)} />`}
      </div>`;
  };
  return html`
    ${
      rows.length > joinsShown &&
      html`<${Field} label="Filter ${rows.length} joins of ${tableName(table.table)}" onInput=${(event) => setFilter(event.target.value)} />`
    }
    ${rows.filter((row) => row.field || listed.includes(row)).map(item)}
    ${rows.length > 0 && !matching.length && html`<p class="muted">No join matches.</p>`}
    ${hidden > 0 && html`<div><button class="small" onClick=${() => setAll(true)}>Show ${count(hidden, "more join")}</button></div>`}`;
}
