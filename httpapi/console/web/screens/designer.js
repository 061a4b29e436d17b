import { html, useEffect, useLayoutEffect, useRef, useState } from "../lib/preact-htm.min.js";
import { path, request, runJob, sleep, urlOf } from "../api.js";
import { count, number, tableName } from "../format.js";
import { useAction, useResource } from "../hooks.js";
import { link } from "../route.js";
import { cli, Commands, Copy, curl } from "../parts/commands.js";
import { confirm } from "../parts/confirm.js";
import { draftOf, mostJoined, nameOf, shapeOf, suggestedName, tableOf, withName, yamlOf } from "../parts/draft.js";
import { Card, Field, Listing, Message, Notes, Outcome, Page, Select } from "../parts/layout.js";
import { Picker } from "../parts/picker.js";
import { Jobs } from "../parts/progress.js";
import { Loaded } from "../parts/states.js";
import { Tree } from "../parts/values.js";

const typingPause = 250; // milliseconds

/** Builds a view from tables and foreign keys. With the name of a view, it begins with that view's YAML. */
export function Designer({ args: [name], views, status }) {
  const catalog = useResource("/v1/tables", { version: 0 });
  const initial = views.find((view) => view.name === name)?.yaml;
  return html`
    <${Page} title="Designer" lead="Choose columns and joins. The daemon composes the preview from your data.">
      <${Notes} notes=${name && !initial ? [`There is no view ${name}, so this is a new one.`] : []} />
      <${Jobs} jobs=${status.jobs.filter((job) => job.kind === "apply")} />
      <${Loaded} from=${catalog}>${(data) => html`<${Editor} ...${data} views=${views} initial=${initial} storageKey="lanternist.draft ${urlOf(`/${name ?? ""}`)}" />`}<//>
    <//>`;
}

function Editor({ tables, sections, editable, notes, views, initial, storageKey }) {
  const written = (draft) => ({ draft, yaml: yamlOf(draft) });
  // After the user has typed, the draft is that of the earlier YAML until the daemon has parsed the new one.
  const [fresh] = useState(() =>
    initial ? { draft: {}, yaml: initial, typed: true } : written(draftOf(mostJoined(tables), sections)),
  );
  const [kept, setKept] = useState(() => JSON.parse(sessionStorage.getItem(storageKey)));
  const [{ draft, yaml, typed }, setState] = useState(kept ?? fresh);
  const [name, setName] = useState(kept?.name ?? "");
  const unsaved = yaml !== fresh.yaml && !views.some((view) => view.yaml === yaml);
  useLayoutEffect(() => {
    if (unsaved) sessionStorage.setItem(storageKey, JSON.stringify({ draft, yaml, typed, name }));
    else sessionStorage.removeItem(storageKey);
  }, [unsaved, yaml, typed, name]);
  const discard = () => {
    setKept(null);
    setState(fresh);
    setName("");
  };
  const [id, setID] = useState("");
  const others = useRef(new Map()); // the drafts of tables that were chosen before
  const action = useAction();
  const preview = usePreview(yaml, id);
  const table = tableOf(draft);
  const shape = shapeOf(draft); // the checkboxes offer the columns of one table, which such a view does not have
  useEffect(() => {
    const members = preview.data?.members;
    if (!typed || !members || preview.loading) return;
    setState((now) => (now.yaml === yaml ? { draft: { members }, yaml } : now));
    setName(nameOf({ members }));
  }, [preview.data, preview.loading, typed, yaml]);
  useEffect(() => setID(""), [table]);
  const change = (next) => setState(written(next));
  const rename = (text) => {
    setName(text);
    change(withName(draft, text || (table ? suggestedName(table) : nameOf(draft))));
  };
  const chooseTable = (chosen) => {
    others.current.set(table, draft);
    const next =
      others.current.get(chosen) ??
      draftOf(
        tables.find((one) => one.table === chosen),
        sections,
      );
    change(withName(next, name || suggestedName(chosen)));
  };
  const download = html`
    <a download="${yaml.match(/(?:^|[{,] *)view: *["']?(\w+)/m)?.[1] ?? "view"}.yaml" href="data:application/yaml,${encodeURIComponent(yaml.toWellFormed())}">Download</a>
    <${Copy} text=${yaml} />`;
  const hint = typed ? "Waiting for valid YAML" : /(^|\s)#/.test(yaml) && "A choice removes the comments of the YAML";
  return html`
    <${Notes} notes=${notes} />
    ${
      kept &&
      unsaved &&
      html`<p class="notice busy heading">This is your unsaved draft.<button class="small" onClick=${discard}>Discard the draft</button></p>`
    }
    <div class="row form">
      ${
        !shape &&
        html`<${Select} label="One document for each row of" value=${table} choose=${chooseTable} disabled=${typed}
          options=${tables.map((one) => [one.table, tableName(one.table)])} />`
      }
      <${Field} label="Name of the view" initial=${name} placeholder=${nameOf(draft)} disabled=${typed}
        onInput=${(event) => rename(event.target.value)} />
      ${editable && html`<button class="primary" onClick=${() => action.run(() => save(yaml, views))}>Save and apply</button>`}
    </div>
    ${!editable && html`<p class="muted">Add the YAML to your view files. Saving from here needs <code>views.editable: true</code>.</p>`}
    <${Outcome} of=${action} />
    <div class="columns designer">
      <div class="stack">
        <${Card} title="Columns and joins" aside=${hint}>
          <fieldset disabled=${typed} aria-label="Columns and joins">
            ${shape && html`<p class="muted">This view has <code>${shape}</code>. Edit its fields in the YAML.</p>`}
            ${!shape && draft.members && html`<${Picker} key=${table} part=${draft} tables=${tables} change=${change} />`}
          </fieldset>
        <//>
        <${Card} title="YAML" aside=${download}>
          <textarea aria-label="YAML" rows="20" wrap="off" spellcheck=${false} value=${yaml}
            onInput=${(event) => setState({ draft, yaml: event.target.value, typed: true })} />
        <//>
      </div>
      <${Preview} key=${table} result=${preview} shape=${shape} choose=${setID} />
    </div>
    <${Commands} of=${[`jq -Rs '{yaml: .}' view.yaml | ${curl("/v1/preview", "--json", "@-")}`, cli("apply", "--dry-run")]} />`;
}

function usePreview(yaml, id) {
  const body = { yaml, ids: id ? [id] : [], limit: 10, check: true, members: true };
  const read = async (signal) => {
    await sleep(typingPause);
    return request("POST", "/v1/preview", { body, signal });
  };
  return useResource(JSON.stringify(body), { version: 0, keep: true, read });
}

const problemText = ({ line, text }) => `Line ${line}: ${text}`;

/** How many of the rows that a preview has checked cannot be composed, and the first reason. */
function Checked({ rows, failed, failures: [first] }) {
  if (!failed) return html`<p class="muted">${count(rows, "row")} checked; none fails.</p>`;
  return html`
    <p class="notice bad">
      <strong>${number(failed)} of ${count(rows, "row")} checked cannot be composed.</strong>${" "}
      Each would be a dead letter, and missing in the view.<br /><code>${first.error}</code>
    </p>`;
}

function Preview({ result, shape, choose }) {
  const [turn, setTurn] = useState(0);
  const shown = result.data?.documents[turn % result.data.documents.length];
  const content = ({ problems, notes, personal, check }) => {
    if (problems.length)
      return problems.map((problem) => html`<p class="notice bad"><${Message} text=${problemText(problem)} /></p>`);
    return html`
      <${Checked} ...${check} />
      <${Notes} notes=${notes} />
      ${
        shown?.document
          ? html`<div class="scroll preview" tabindex="0"><${Tree} key=${shown.id} value=${shown.document} personal=${personal} /></div>`
          : html`<${Notes} notes=${[shown?.error ?? "There is no such document."]} />`
      }`;
  };
  return html`
    <${Card} title="Preview" aside=${!shape && result.data?.view && `${count(result.data.rows, "row")} in the table`}>
      <div class="row form">
        <${Field} label="Document" placeholder=${shown?.id} onInput=${(event) => choose(event.target.value)} />
        <button onClick=${() => setTurn(turn + 1)}>Next</button>
      </div>
      <${Loaded} from=${result}>${content}<//>
    <//>`;
}

/** Shows the plan, writes the view's file and applies the configuration. It asks before it changes anything else. */
async function save(yaml, views) {
  const body = { yaml, limit: 1, check: true, plan: true };
  const { view, problems, documents, check, plan } = await request("POST", "/v1/preview", { body });
  if (problems.length) throw new Error(problems.map(problemText).join("\n"));
  const effects = html`<${Listing} text=${plan} /><${Checked} ...${check} />`;
  const deployed = views.some((other) => other.name === view);
  const file = await write(view, yaml, effects, deployed);
  if (!file) return;
  if (!(await acceptsOtherChanges(view))) return `Saved as ${file}, but not applied. Deploy it with: lanternist apply`;
  await runJob("POST", "/v1/apply");
  const { searchable } = (await request("GET", "/v1/views")).views.find((other) => other.name === view) ?? {};
  const next = searchable ? ["search", view] : ["views", view, ...documents.map((first) => first.id)];
  return html`Saved as ${file} and applied. <a href=${link(next)}>Read its documents</a>`;
}

/** Returns the name of the written file, or nothing if the user cancels. */
async function write(view, yaml, effects, replace) {
  const verb = replace ? "Replace" : "Add";
  const file = replace ? "Its file is overwritten, including comments." : "Its file is written.";
  const effect = html`<div class="stack"><p>${file} Then this plan is applied:</p>${effects}</div>`;
  if (!(await confirm({ title: `${verb} ${view}?`, effect, verb, danger: replace }))) return;
  try {
    return (await request("PUT", path`/v1/definitions/${view}`, { body: { yaml, replace } })).file;
  } catch (error) {
    if (replace || error.status !== 409) throw error;
    return write(view, yaml, effects, true); // it has a file, but is not deployed
  }
}

/** Other files may have changes that nobody has applied yet, such as the removal of a queue or a preparation. */
async function acceptsOtherChanges(view) {
  const { plan } = await request("POST", "/v1/apply?dry_run=true");
  const { preparation } = await request("GET", "/v1/status");
  const others = [
    ...(plan.views ?? [])
      .filter((change) => change.view !== view)
      .map((change) => `${change.action} view ${change.view}${change.prepared ? " (prepared)" : ""}`),
    ...(plan.tables ?? []).map((change) => `${change.action} table ${change.name}`),
    ...(plan.objects ?? []).map((change) => `${change.name} (${change.summary})`),
    ...(plan.exclusions ?? []).map((change) => `${change.name} (${change.summary})`),
    ...[...(plan.access ?? []), ...(plan.searches ?? [])].map((change) => `${change.action} ${change.name}`),
  ];
  const ends = plan.stage === "switch" ? "switches readers to" : "ends";
  const effect = [
    preparation && `This ${ends} the prepared deployment, even if its migrations have not run.`,
    others.length && `The configuration has further changes: ${others.join(", ")}.`,
  ]
    .filter(Boolean)
    .join(" ");
  return !effect || confirm({ title: "Apply other changes too?", effect, verb: "Apply all", danger: true });
}
