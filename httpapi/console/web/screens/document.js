import { html, useEffect, useState } from "../lib/preact-htm.min.js";
import { path, query } from "../api.js";
import { count, tableName, within } from "../format.js";
import { useResource, useScopes } from "../hooks.js";
import { link } from "../route.js";
import { cli, Commands, curl } from "../parts/commands.js";
import { justBefore } from "../parts/journal.js";
import { Badge, Card, Empty, Notes, Page } from "../parts/layout.js";
import { Problems, projectorProblems } from "../parts/problems.js";
import { CutOff, Loaded, useOutdated } from "../parts/states.js";
import { Timeline } from "../parts/timeline.js";
import { Difference, isPersonal, Tree } from "../parts/values.js";

const panes = ["Document", "Source rows", "History"];
const tones = { same: "good", behind: "busy", newer: "busy", paused: "warn" };
const fieldsShown = 8; // of one change

const rowID = (row) => JSON.stringify([row.table, row.key]);

/** The ids that are no segment of a path, or name another route. */
const unfitIDs = ["", ".", "..", "/", "asof", "generations", "rebuild", "retire", "rollback", "search", "verify"];

/** Returns the URL of a route of a document, such as "/history". */
function documentURL(view, id, route = "", values = {}) {
  if (!unfitIDs.includes(id)) return path`/v1/views/${view}/${id}` + route + query(values);
  return path`/v1/views/${view}/-` + route + path`?document_id=${id}` + query(values).replace("?", "&");
}

/** A document beside the rows that it is composed from, and the changes that led to it. */
export function Document({ args: [name, id], params, views, status }) {
  const paused = status?.projectors.filter((p) => p.view === name && p.paused) ?? [];
  const view = views.find((v) => v.name === name);
  const at = (route, values) => documentURL(name, id, route, values);
  const inspects = useScopes()("inspect");
  const lead = view?.as_of
    ? "This view shows an earlier moment, whose rows are not kept."
    : "Its rows need the scope inspect.";
  return html`
    <${view?.as_of || !inspects ? Alone : Current} ...${{ name, id, at, lead, paused }} moment=${params.get("at")} personal=${view?.personal} />
    <${Commands} of=${[cli("history", name, id), curl(at("", { as_of: params.get("at") })), curl(at("/sources"))]} />`;
}

function Alone({ name, id, at, lead, personal }) {
  return html`
    <${Page} title="${name} / ${id}" lead=${lead}>
      <${Card} title="Document"><${Stored} at=${at()} every=${2000} personal=${personal} /><//>
    <//>`;
}

/** Without `every`, the document is one of the past, which does not change. */
function Stored({ at, every, personal }) {
  const stored = useResource(at, every ? { every } : { version: 0 });
  return html`<${Loaded} from=${stored}>${(value) => html`<${Tree} value=${value} personal=${personal} />`}<//>`;
}

function Current({ name, id, at, moment, personal, paused }) {
  const sources = useResource(at("/sources"), { every: 1000 });
  const isCurrent = !useOutdated() && sources.data && !sources.error && !sources.overdue;
  const [pane, setPane] = useState(0);
  const [selected, select] = useState({});
  useEffect(() => setPane(0), [moment]);
  useEffect(() => {
    document.querySelector(selected.row ? ".tree .marked" : ".source.marked")?.scrollIntoView({ block: "nearest" });
  }, [selected]);
  const href = (position) => link(["views", name, id], { at: position });
  const badges = (isCurrent ? sources.data.sinks : []).map(({ sink, state }) => {
    const word = state === "parked" ? "dead letter" : paused.some((p) => p.sink === sink) ? "paused" : state;
    return html`<${Badge} tone=${tones[word] ?? "bad"}>${sink}: ${word}<//>`;
  });
  const parked = ({ sink, document }) => html`
    <p class="notice bad">
      The newest version is a dead letter. Readers of ${sink} get ${document ? "an older one" : "no document"}.${" "}
      <a href=${link(["letters"], { projector: `${name}.${sink}` })}>Review and redrive</a>
    </p>`;
  const content = (data) => html`
    ${data.sinks.filter((s) => s.state === "parked").map(parked)}
    <div class="choices tabs">
      ${panes.map((title, i) => html`<button aria-pressed=${i === pane} onClick=${() => setPane(i)}>${title}</button>`)}
    </div>
    <div class="columns three panes pane-${pane}">
      <${Card} title=${moment ? "Document as it was" : "Document"} aside=${moment && html`<a href=${href()}>Back to now</a>`}>
        <div class="scroll" tabindex="0">
          ${
            moment
              ? html`<${Stored} at=${at("", { as_of: moment })} personal=${personal} />`
              : html`<${Composed} ...${{ data, personal, selected, select }} />`
          }
        </div>
      <//>
      <${Card} title="Source rows" aside="${count(data.rows.length, "row")}, as of now">
        <div class="scroll">${data.rows.map((row) => html`<${Source} ...${{ row, selected, select }} />`)}</div>
        ${data.more && html`<${CutOff}>The document has more rows than these.<//>`}
      <//>
      <${Card} title="History">
        <${History} ...${{ at, href, personal }} paused=${paused.length > 0} version=${JSON.stringify([data.document, paused.length])} />
      <//>
    </div>`;
  return html`
    <${Page} title="${name} / ${id}" lead="Select a field to see its row, or a row to see its fields." actions=${badges}>
      <${Problems} of=${paused.flatMap(projectorProblems)} />
      <${Loaded} from=${sources}>${content}<//>
    <//>`;
}

function Composed({ data, personal, selected, select }) {
  const fields = data.rows.filter((row) => rowID(row) === selected.row).flatMap((row) => row.fields ?? []);
  const marked = (field) => field === selected.field || fields.includes(field);
  const absent = data.rows.length ? "The view's where excludes this row." : "No row has this key.";
  return html`
    ${data.sinks
      .filter((copy) => ["different", "behind"].includes(copy.state) || (copy.state === "parked" && copy.document))
      .map(
        (copy) => html`
      <details>
        <summary>What ${copy.sink} has instead</summary>
        <${Tree} value=${copy.document ?? null} personal=${personal} />
      </details>`,
      )}
    ${
      data.document
        ? html`<${Tree} value=${data.document} personal=${personal} marked=${marked} select=${(field) => select({ field })} />`
        : html`<${Notes} notes=${[data.error ?? absent]} />`
    }`;
}

function Source({ row, selected: { field, row: chosen }, select }) {
  const feeds = field && row.fields?.some((own) => within(own, field) || within(field, own));
  const marked = Boolean(feeds) || rowID(row) === chosen;
  const key = row.key.join(",");
  return html`
    <div class="source ${marked ? "marked" : ""}">
      <div class="heading">
        <button class="name" aria-pressed=${marked} onClick=${() => select({ row: rowID(row) })}>
          <strong>${tableName(row.table)}</strong> ${key}
        </button>
        <a href=${link(["events"], { table: row.table, key })}>Events</a>
      </div>
      <${Tree} value=${row.values} personal=${row.personal} />
    </div>`;
}

function History({ at, href, personal, paused, version }) {
  const [cursor, setCursor] = useState();
  const history = useResource(at("/history", { limit: 20, cursor }), { version, every: 1000 });
  if (paused && history.error?.code === "history_unavailable")
    return html`<${Empty}>The history cannot be read while the view is paused.<//>`;
  const entry = ({ change, events = [], fields, more, error, position, offset }) => {
    const cause = (type, i) =>
      html`${i > 0 && ", "}<a href=${link(["events"], { type, after: justBefore(offset), to: position.split("@")[0] })}>${type}</a>`;
    return html`
      <p><strong>${change}</strong>${events.length > 0 && " by "}${events.map(cause)}</p>
      ${error && html`<${Badge} tone="bad">failed<//> <code>${error}</code>`}
      ${change === "updated" && html`<${Differences} ...${{ fields, more, personal }} />`}
      ${["created", "updated"].includes(change) && html`<a href=${href(position)}>Show this version</a>`}`;
  };
  const list = (data) => html`
    <div class="scroll" tabindex="0">
      <${Timeline} entries=${data.changes} keyOf=${(change) => change.position} toneOf=${(change) => change.error && "bad"}>${entry}<//>
      ${!data.changes.length && html`<${Empty}>No change was found.<//>`}
      ${data.end_summary && html`<${CutOff}>${data.end_summary}<//>`}
      ${
        (cursor || data.cursor) &&
        html`
        <${CutOff} more=${[data.cursor ? "Older changes" : "Newest changes", () => setCursor(data.cursor)]}>
          This page has ${count(data.changes.length, "change")}.
        <//>`
      }
    </div>`;
  return html`<${Loaded} from=${history}>${list}<//>`;
}

/** The fields that one change has changed. With `more`, the daemon has left some out. */
function Differences({ fields, more, personal }) {
  const [all, setAll] = useState(false);
  const hidden = all ? 0 : Math.max(0, fields.length - fieldsShown);
  const line = ({ path, was, is }) =>
    html`<li><span class="name">${path}</span><${Difference} was=${was} is=${is} masked=${isPersonal(path, personal)} /></li>`;
  return html`
    <ul class="tree">${fields.slice(0, fields.length - hidden).map(line)}</ul>
    ${(hidden > 0 || more) && html`<${CutOff} more=${hidden > 0 && [`Show ${hidden} more`, () => setAll(true)]}>More fields have changed.<//>`}`;
}
