import { html, useRef } from "../lib/preact-htm.min.js";
import { path, request } from "../api.js";
import { ago, clock, number, plain } from "../format.js";
import { useAction, useResource, worstOf } from "../hooks.js";
import { go, link } from "../route.js";
import { cli, Commands, curl } from "../parts/commands.js";
import { confirm } from "../parts/confirm.js";
import { Badge, Card, Empty, Name, Notes, Outcome, Page, Select, Table } from "../parts/layout.js";
import { Problems, projectorProblems } from "../parts/problems.js";
import { State } from "../parts/progress.js";
import { Loaded } from "../parts/states.js";

const deepestField = 6; // a schema may refer to itself

/** Tables and event types: their versions, and who reads them. */
export function Schemas({ args, params, status }) {
  const schemas = useResource("/v1/schemas");
  const listing = useResource("/v1/event-types", { version: JSON.stringify(schemas.data ?? null) });
  const first = useRef(); // the table shown without a name in the address; it stays when its views resume
  const content = ({ tables }, { types }) => {
    const changed = changedTables(tables);
    first.current ??= (changed[0] ?? tables.find((t) => !/^(lanternist|folds)\./.test(t.table)) ?? tables[0])?.table;
    const name = args[0] ?? first.current;
    const table = tables.find((t) => t.table === name);
    const type = types.find((t) => t.type === name);
    const item = (text, versions, pauses) => html`
      <a href=${link(["schemas", text])} aria-current=${text === name}>
        <span><${Name} of=${text} /></span> <span class="muted">${pauses ? "changed" : `v${versions.at(-1).version}`}</span>
      </a>`;
    const declared = types.filter((t) => !t.table).map((t) => item(t.type, t.versions));
    const own = type ? [name] : types.filter((t) => t.table === name).map((t) => t.type);
    return html`
      <div class="columns with-aside">
        <div class="stack">
          ${table ? html`<${TableSchema} ...${{ table, params, status }} />` : type && html`<${EventType} ...${{ type, params }} />`}
          ${table || type ? html`<${Consumers} types=${own} since=${status.started} />` : html`<${Empty}>There is no schema ${name}.<//>`}
        </div>
        <div class="stack">
          <${Card} title="Tables"><div class="list">${tables.map((t) => item(t.table, t.versions, changed.includes(t)))}</div><//>
          ${declared.length > 0 && html`<${Card} title="Event types"><div class="list">${declared}</div><//>`}
        </div>
      </div>
      <${Commands} of=${[cli("schemas", "show", name), curl(table ? path`/v1/schemas/${name}` : "/v1/event-types")]} />`;
  };
  return html`
    <${Page} title="Schemas" lead="The versions of tables and event types, and who reads them.">
      <${Loaded} from=${worstOf(schemas, listing)}>${() => content(schemas.data, listing.data)}<//>
    <//>`;
}

/** Returns the tables that have paused views: those that are the cause, or else all tables of such a view. */
function changedTables(tables) {
  const named = tables.filter((t) => t.causes_pause);
  return named.length ? named : tables.filter((t) => t.paused);
}

function TableSchema({ table, params, status }) {
  const action = useAction();
  const deployment = useResource("/v1/deployment", { version: status.projectors.length });
  const using = deployment.data?.projectors.filter((p) => p.tables.includes(table.oid)).map((p) => p.name) ?? [];
  const projectors = status.projectors.filter((p) => using.includes(p.projector));
  // The daemon may store two definitions that differ in nothing that the API shows.
  const shape = (v) => JSON.stringify([v?.version, v?.columns, v?.key]);
  const distinct = table.versions.filter((v, i) => v.changes || shape(v) !== shape(table.versions[i - 1]));
  const versions = distinct.map(({ version, columns, key, changes }, i) => ({
    changes,
    label: `Definition ${i + 1} (v${version})`,
    fields: new Map(
      columns.map((c) => [c.name, c.type + (key.includes(c.name) ? ", key" : c.not_null ? ", not null" : "")]),
    ),
  }));
  const resume = async () => {
    const effect = `${table.paused.join(", ")} will use the table's current definition, and may be rebuilt.`;
    const command = cli("schemas", "ack", table.table);
    if (!(await confirm({ title: "Resume the paused views?", effect, verb: "Resume", command }))) return;
    return `Resumed: ${(await request("POST", path`/v1/schemas/${table.table}/ack`)).projectors.join(", ")}`;
  };
  const columns = [
    { title: "Projector", cell: (p) => html`<a href=${link(["views", p.view])}>${p.projector}</a>` },
    { title: "State", cell: (p) => html`<${State} of=${p} />` },
  ];
  return html`
    <${Notes} notes=${[table.problem, table.gone && "The table no longer exists in the source."].filter(Boolean)} />
    <${Problems} of=${projectors
      .filter((p) => p.paused)
      .flatMap(projectorProblems)
      .map((p) => ({ ...p, open: null }))} />
    ${table.ack && html`<${Resume} suffices=${table.ack === "suffices"} run=${() => action.run(resume)} />`}
    <${Outcome} of=${action} />
    <${Versions} name=${table.table} versions=${versions} params=${params} />
    <${Card} title="Views">
      <${Loaded} from=${deployment}>${() => html`<${Table} columns=${columns} rows=${projectors} empty="No view uses this table." />`}<//>
    <//>`;
}

/** Offers `schemas ack`. It is the main button if it ends every reason of the pauses. */
function Resume({ suffices, run }) {
  return html`<div><button class=${suffices ? "primary" : ""} onClick=${run}>Resume the paused views</button></div>`;
}

/** Yields the path and a description of each field of a JSON Schema. */
function* fieldsOf(schema, root = schema, prefix = "", depth = 0) {
  const target = (ref) =>
    ref
      ?.split("/")
      .slice(1)
      .reduce((outer, name) => outer?.[name], root);
  const resolve = (node) => ({ ...(node?.$ref?.startsWith("#") && target(node.$ref)), ...node });
  const { properties = {}, required = [] } = resolve(schema);
  for (const [name, declared] of Object.entries(properties)) {
    const field = resolve(declared);
    const { type = "any", items, properties, required: _, $ref, title, description, ...rules } = field;
    const words = [
      [type].flat().join(" or "),
      ...Object.entries(rules).map(([rule, value]) => `${rule} ${plain(value)}`),
    ];
    yield [
      prefix + name,
      [...words, ...(required.includes(name) ? ["required"] : [])].join(", ").replace(/^any, enum/, "one of"),
    ];
    if (depth < deepestField) yield* fieldsOf(items ?? field, root, `${prefix}${name}${items ? "[]" : ""}.`, depth + 1);
  }
}

function EventType({ type, params }) {
  const versions = type.versions.map((v) => ({ label: `Version ${v.version}`, fields: new Map(fieldsOf(v.schema)) }));
  return html`
    <${Versions} name=${type.type} about=${type.description} versions=${versions} params=${params} />
    <${Notes} notes=${type.versions.filter((v) => v.deprecated).map((v) => `Version ${v.version} is deprecated: ${v.deprecated}`)} />`;
}

/** Two versions side by side. The parameters from and to count versions from 1; the default is the last two. */
function Versions({ name, about, versions, params }) {
  const chosen = (param, otherwise) => (versions[params.get(param) - 1] ? Number(params.get(param)) : otherwise);
  const sides = { from: chosen("from", Math.max(1, versions.length - 1)), to: chosen("to", versions.length) };
  const [was, is] = [versions[sides.from - 1], versions[sides.to - 1]];
  const change = (field) => {
    if (!was.fields.has(field)) return html`<${Badge} tone="good">added<//>`;
    if (!is.fields.has(field)) return html`<${Badge} tone="bad">removed<//>`;
    return was.fields.get(field) !== is.fields.get(field) && html`<${Badge} tone="busy">changed<//>`;
  };
  const side = ({ label, fields }) => ({ title: label, cell: (field) => fields.get(field) });
  const columns = [
    { title: "Field", cell: (field) => html`<code class="field-path">${field}</code>` },
    ...(was === is ? [side(is)] : [side(was), side(is), { title: "Change", cell: change }]),
  ];
  const picker = (label, param) => html`
    <${Select} label=${label} value=${sides[param]} options=${versions.map((v, i) => [i + 1, v.label])}
      choose=${(value) => go(["schemas", name], { ...sides, [param]: value })} />`;
  const changes = versions.slice(sides.from, sides.to).flatMap((v) => v.changes ?? []);
  const fields = [...new Set([...is.fields.keys(), ...was.fields.keys()])];
  return html`
    <${Card} title=${name} aside=${about}>
      ${versions.length > 1 && html`<div class="row form">${picker("Compare", "from")}${picker("With", "to")}</div>`}
      ${changes.length > 0 && html`<pre>${changes.join("\n")}</pre>`}
      <${Table} columns=${columns} rows=${fields} empty="The schema declares no fields." />
    <//>`;
}

function Consumers({ types, since }) {
  const usage = useResource("/v1/consumers");
  const selects = (pattern) => {
    const form = new RegExp(`^${pattern.replace(/[^\w*]/g, "\\$&").replaceAll("*", ".*")}$`);
    return types.some((type) => form.test(type));
  };
  const rowsOf = ({ consumer, types }) =>
    (types?.length ? types : [{ type: "*" }]).map((use) => ({ consumer, ...use }));
  const columns = [
    { title: "Consumer", cell: (use) => use.consumer },
    { title: "Reads", cell: (use) => `${use.type} ${use.version ? `v${use.version}` : "as written"}` },
    { title: "Last event", cell: ({ seen }) => (seen ? ago(seen.last) : "none") },
    { title: "Received", numeric: true, cell: ({ seen }) => number(seen?.events) },
    { title: "Failed casts", numeric: true, cell: ({ seen }) => `${number(seen?.failed)} ${seen?.last_error ?? ""}` },
  ];
  const list = ({ consumers }) => html`
    <${Table} columns=${columns} rows=${(consumers ?? []).flatMap(rowsOf).filter((use) => selects(use.type))}
      empty="No consumer declares these events." />`;
  return html`<${Card} title="Consumers" aside="counted since ${clock(since)}"><${Loaded} from=${usage}>${list}<//><//>`;
}
