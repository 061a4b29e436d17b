import { html, useEffect, useState } from "../lib/preact-htm.min.js";
import { path, query, request } from "../api.js";
import { clip, clock, count, number, plain, within } from "../format.js";
import { useResource, useScopes } from "../hooks.js";
import { go, link, submit } from "../route.js";
import { Commands, curl } from "../parts/commands.js";
import { withPicks } from "../parts/filter.js";
import { Groups } from "../parts/groups.js";
import { Card, Choices, Chooser, Empty, Field, Notes, Page, Table } from "../parts/layout.js";
import { CutOff, Loaded } from "../parts/states.js";
import { Highlight, isPersonal, Masked, Value } from "../parts/values.js";

const pageSize = 20;
const largestPage = 1000;
const cellLength = 48; // characters
const shortLength = 20; // of a value that is never cut
const facetsTried = 5;
const formFields = ["q", "in", "boost", "meaning", "filter", "sort", "group_by", "stats", "group_sort"];
const keysMissing = "Fill in “Group by” to get groups with their statistics and order.";
const noField = "."; // stands for an empty choice in the address; no field has this path

/** Searches the documents of one view. */
export function Search({ args, params, views: all }) {
  const has = useScopes();
  const views = all.filter((v) => has(`read:${v.name}`));
  const names = views.filter((v) => v.searchable).map((v) => v.name);
  const view = views.find((v) => v.searchable && v.name === (args[0] ?? names[0]));
  return html`
    <${Page} title="Search" lead="Find documents by words and conditions.">
      <${Choices} label="Views" names=${names} current=${view?.name} href=${(name) => link(["search", name])} />
      ${view ? html`<${Results} view=${view} params=${params} />` : html`<${Empty}>Choose a view that has a search section.<//>`}
    <//>`;
}

/** Returns the fields that have one simple value in each document. */
function scalarsOf({ fields }) {
  const lists = fields.filter((field) => field.many);
  return fields.filter((f) => !/^(object|json)|\[\]$/.test(f.type) && !lists.some((list) => within(f.path, list.path)));
}

/** Returns the value at a path of a document. If the path leads through a list, it is a list. */
function valueAt(value, [name, ...rest]) {
  if (name === undefined) return value;
  return Array.isArray(value)
    ? value.flatMap((one) => valueAt(one, [name, ...rest]) ?? [])
    : valueAt(value?.[name], rest);
}

/** Returns the fields that are likely to make good facets: keywords and lists of texts. Booleans come last. */
function likelyFacets(fields) {
  const listsTexts = ({ type, many }) => /^(text|citext|character)/.test(type) && (many || type.endsWith("[]"));
  const rank = (f) => (f.type === "boolean" ? fields.length : 0) + f.path.split(".").length;
  return fields.filter((f) => f.keyword || listsTexts(f)).sort((a, b) => rank(a) - rank(b));
}

const marked = (view, hit, path) =>
  html`<${Masked} when=${isPersonal(path, view.personal)}><${Highlight} fragments=${hit.highlight[path]} /><//>`;

const fitsCell = (fragments) => fragments?.join("").replace(/<\/?em>/g, "").length <= cellLength;

/** Returns the matches of a hit that its cells do not show. */
function excerptsOf(view, fields, hit) {
  const shown = (path) => fields.some((f) => f.path === path) && fitsCell(hit.highlight[path]);
  const paths = Object.keys(hit.highlight ?? {}).filter((path) => !shown(path));
  const excerpt = (path) => html`<p><span class="name">${path}</span>${marked(view, hit, path)}</p>`;
  return paths.length > 0 && paths.map(excerpt);
}

/** Returns the class of a cell's value. Long values share the width that short ones leave. */
function widthOf(text, numeric) {
  if (!numeric && text.length > shortLength) return "long";
  return /\s/.test(text) ? "" : "word";
}

const isNumeric = (type) => /int$|^(integer|numeric|double|real)/.test(type);

function columnsOf(view, fields) {
  const column = ({ path, type }) => ({
    title: clip(path, 20),
    numeric: isNumeric(type),
    cell: (hit) => {
      const found = valueAt(hit.document, path.split("."));
      const value = Array.isArray(found) ? found.map(plain).join(", ") : found;
      const masked = isPersonal(path, view.personal);
      if (type === "timestamp with time zone" && Date.parse(value) && !masked)
        return html`<time>${clock(value)}</time>`;
      const content = fitsCell(hit.highlight?.[path])
        ? marked(view, hit, path)
        : html`<${Value} bare value=${value} limit=${cellLength} masked=${masked} />`;
      return html`<span class=${widthOf(plain(value ?? null), isNumeric(type))}>${content}</span>`;
    },
  });
  return [
    { title: "Document", cell: (hit) => html`<a href=${link(["views", view.name, hit.id])}>${hit.id || '""'}</a>` },
    ...fields.map(column),
  ];
}

/** Returns the parameters for the words in the address. With a text section, they are what a person has typed. */
function wordsOf(view, { q, meaning, in: fields }) {
  if (!q) return {};
  const words = view.text ? { text: q, in: fields, meaning: view.meaning ? meaning : null } : { q };
  return { ...words, highlight: true };
}

/** Returns the daemon's notes, and those about how the hits were found. */
function notesOf({ notes = [], matched, total, pending, dead_letters: letters }) {
  return [
    ...notes,
    matched === "some" && total > 0 && "No document has all words. These have some of them.",
    letters > 0 && `The view has ${count(letters, "dead letter")}, so documents may be missing or outdated.`,
    pending > 0 && `Not yet found by meaning: ${count(pending, "document")}.`,
  ].filter(Boolean);
}

const pathsOf = (fields) => fields.map((field) => field.path);

function Results({ view, params }) {
  const asked = Object.fromEntries(formFields.map((name) => [name, params.get(name)]));
  const kept = Object.fromEntries(
    ["columns", "facets", "pick", "facet_size"].map((name) => [name, params.getAll(name)]),
  );
  const size = Number(params.get("size")) || pageSize;
  const plainFields = view.fields.filter((f) => f.type !== "object");
  const countable = plainFields.filter((f) => !f.type.startsWith("json") && !isPersonal(f.path, view.personal));
  const chosen = (paths, offered, usual) => (paths.length ? offered.filter((f) => paths.includes(f.path)) : usual);
  const scalars = scalarsOf(view);
  const columns = chosen(kept.columns, plainFields, scalars.filter((f) => !/(^|\.)id$/.test(f.path)).slice(0, 5));
  // A list may be indexed for full text only. So a refused search is tried again without the facets of lists.
  const [refused, setRefused] = useState(null); // its parameters; without any, the facets were the cause
  const listsRefused = refused === "" || refused === params.toString();
  const likely = likelyFacets(countable).filter((f) => !listsRefused || (f.keyword && scalars.includes(f)));
  const facets = chosen(kept.facets, countable, likely.slice(0, facetsTried));
  const picks = picksOf(kept.pick, countable);
  const picked = [...picks.keys()];
  const search = {
    ...wordsOf(view, asked),
    filter: withPicks(asked.filter ?? "", picks),
    boost: asked.boost,
    sort: asked.sort,
    ...(asked.group_by && { group_by: asked.group_by, stats: asked.stats, group_sort: asked.group_sort }),
    facets: [...new Set([...facets.map((f) => f.path), ...picked])],
    facet_size: kept.facet_size,
    ignore_own_filter: picked,
  };
  // Each refresh would open a cursor and push those of applications out, so the screen reads one growing page.
  const at = path`/v1/views/${view.name}/search` + query({ ...search, size, single_page: true });
  const read = async (signal) => ({
    ...(await request("GET", at, { signal })),
    by: asked.group_by,
    order: asked.group_sort,
  });
  const result = useResource(at, { every: 10000, keep: true, read });
  useEffect(() => {
    if (!kept.facets.length && !listsRefused && result.error?.status === 422) setRefused(params.toString());
  }, [result.error]);
  const href = (changes) => link(["search", view.name], { ...asked, ...kept, ...changes });
  const toggle = (pick) =>
    href({ pick: kept.pick.includes(pick) ? kept.pick.filter((other) => other !== pick) : [...kept.pick, pick] });
  const choose = (name) => (paths) => location.replace(href({ [name]: paths.length ? paths : noField }));
  const useful = (data) => data.facets?.filter((f) => kept.facets.length || picks.has(f.field) || groups(f)) ?? [];
  const moreValues = (shown) =>
    shown < largestPage && ["More values", href({ facet_size: Math.min(5 * shown, largestPage) })];
  const facet = (f) =>
    html`<${Facet} key=${f.field} ...${{ ...f, toggle, moreValues }} picked=${picks.get(f.field)} />`;
  const moreHits = size < largestPage && ["Show more", href({ size: Math.min(2 * size, largestPage) })];
  const content = (data) => html`
    <${Notes} notes=${data.corrected && [`Showing results for “${data.corrected}”.`]} tone="busy" />
    <${Notes} notes=${notesOf(data)} />
    <${Notes} notes=${!asked.group_by && (asked.stats || asked.group_sort) ? [keysMissing] : []} />
    ${
      data.groups &&
      html`<${Groups} key=${data.by} answer=${data} by=${data.by} order=${data.order} personal=${view.personal} />`
    }
    <div class="columns ${useful(data).length ? "with-aside" : ""}">
      <${Card} title="${data.exact ? "" : "More than "}${count(data.total, "document")}" aside="${data.took_ms} ms">
        <${Table} columns=${columnsOf(view, columns)} rows=${data.documents} keyOf=${(hit) => hit.id}
          below=${(hit) => excerptsOf(view, columns, hit)} empty="Nothing matches." />
        ${
          data.documents.length < data.total &&
          html`
          <${CutOff} more=${moreHits}>
            These are the first ${number(data.documents.length)}.${!moreHits && " To see others, add a filter or change the sort."}
          <//>`
        }
      <//>
      <div class="stack">${useful(data).map(facet)}</div>
    </div>`;
  return html`
    <form class="row form" onSubmit=${submit((values) => go(["search", view.name], { ...values, ...kept }))}>
      <${Field} label="Words" name="q" initial=${asked.q} placeholder=${view.text ? "any text" : 'word "a phrase" prefix*'} />
      ${view.text && html`<${Field} label="In fields" name="in" initial=${asked.in} placeholder="all" />`}
      <${Field} label="Boost" name="boost" initial=${asked.boost} placeholder="field or _none" />
      ${view.meaning && html`<${Field} label="Meaning" name="meaning" initial=${asked.meaning} placeholder="0 to 1" inputmode="decimal" />`}
      <${Field} label="Filter" name="filter" initial=${asked.filter} placeholder="a:value (b>=10 | -b:*)" />
      <${Field} label="Sort" name="sort" initial=${asked.sort} placeholder="-field" />
      <div class="break" />
      <${Field} label="Group by" name="group_by" initial=${asked.group_by} placeholder="month(field),field" />
      <${Field} label="Statistics of groups" name="stats" initial=${asked.stats} placeholder="field" />
      <${Field} label="Order of groups" name="group_sort" initial=${asked.group_sort} placeholder="-count or -sum(field)" />
      <button class="primary">Search</button>
    </form>
    <div>
      <${Chooser} title="Columns" offered=${pathsOf(plainFields)} chosen=${pathsOf(columns)} choose=${choose("columns")} />
      <${Chooser} title="Facets" offered=${pathsOf(countable)} chosen=${pathsOf(facets)} choose=${choose("facets")} />
    </div>
    ${picks.size > 0 && html`<p><a href=${href({ pick: [] })}>Clear the chosen values</a></p>`}
    <${Loaded} from=${result}>${content}<//>
    <${Commands} of=${[curl(at)]} />`;
}

/** Reports whether a facet divides the documents into groups. One with a single value, or only unique ones, does not. */
const groups = ({ values }) => values?.length > 1 && values.some(({ count }) => count > 1);

/** Returns the chosen values of facets by field. The address has each as FIELD,VALUE. */
function picksOf(texts, fields) {
  const picks = new Map();
  for (const text of texts) {
    const field = fields.find((f) => text.startsWith(`${f.path},`))?.path;
    if (field) picks.set(field, [...(picks.get(field) ?? []), text.slice(field.length + 1)]);
  }
  return picks;
}

/** The values of a facet. A click chooses a value or drops it. A chosen value is listed even if it was not counted. */
function Facet({ field, values, other, picked = [], toggle, moreValues }) {
  const counts = new Map((values ?? []).map(({ value, count }) => [plain(value), number(count)]));
  const item = (value) => html`
    <a key=${value} href=${toggle(`${field},${value}`)} aria-current=${picked.includes(value)}>
      <span>${value || '""'}</span> <span class="muted">${counts.get(value)}</span>
    </a>`;
  const listed = [...new Set([...counts.keys(), ...picked])];
  return html`
    <${Card} title=${field}>
      <div class="list">${listed.map(item)}</div>
      ${other > 0 && html`<${CutOff} more=${moreValues(counts.size)}>Other values occur ${count(other, "time")}.<//>`}
    <//>`;
}
