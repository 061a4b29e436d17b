// The frame of the console: sign-in, menu, the stream of the status, and the screen that the address names.
import { html, render, useErrorBoundary, useLayoutEffect, useRef, useState } from "./lib/preact-htm.min.js";
import { token } from "./api.js";
import { sum } from "./format.js";
import { Live, Scopes, scopesOf, useHeartbeat, useResource, useStream, useWindow } from "./hooks.js";
import { currentRoute, link } from "./route.js";
import { Finder } from "./parts/finder.js";
import { Badge, Count, Empty, Failure, Page, ProblemCount } from "./parts/layout.js";
import { problemsAt, problemsOf } from "./parts/problems.js";
import { Loaded } from "./parts/states.js";
import { Designer } from "./screens/designer.js";
import { Document } from "./screens/document.js";
import { Chain } from "./screens/chain.js";
import { Events } from "./screens/events.js";
import { Instance } from "./screens/instance.js";
import { Letters } from "./screens/letters.js";
import { Pipeline } from "./screens/pipeline.js";
import { Processes } from "./screens/processes.js";
import { Relays } from "./screens/relays.js";
import { Schemas } from "./screens/schemas.js";
import { Search } from "./screens/search.js";
import { SignIn } from "./screens/signin.js";
import { Views } from "./screens/views.js";

const monitors = (has) => has("monitor");
const inspects = (has) => has("monitor") && has("inspect");
const listsViews = (has) => has("read:*") || has("inspect") || has("operate");

// Each entry has its screens by the number of segments after its name. It is hidden unless shown accepts the scopes.
const menu = [
  { name: "", title: "Pipeline", screens: [Pipeline], shown: monitors },
  { name: "letters", title: "Dead letters", screens: [Letters], shown: inspects },
  { name: "views", title: "Views", screens: [Views, Views, Document], shown: listsViews },
  { name: "search", title: "Search", screens: [Search, Search], shown: (has) => has("read:*") },
  { name: "events", title: "Events", screens: [Events, Chain], shown: inspects },
  { name: "schemas", title: "Schemas", screens: [Schemas, Schemas], shown: inspects },
  { name: "relays", title: "Relays", screens: [Relays], shown: inspects },
  { name: "processes", title: "Processes", screens: [Processes, Processes, Instance], shown: (has) => has("inspect") },
  { name: "designer", title: "Designer", screens: [Designer, Designer], shown: inspects },
];

const ratesKept = 600;

function App({ needsToken }) {
  const secret = useWindow("token", token.get);
  const hidden = useWindow("visibilitychange", () => document.hidden);
  const [frozen, setFrozen] = useState(false);
  if (needsToken && !secret) return html`<${SignIn} />`;
  const live = !frozen && !hidden;
  return html`<${Live.Provider} value=${live}><${Frame} ...${{ live, frozen, setFrozen }} /><//>`;
}

/** Returns the newest status, with the rates of the last ten minutes. A new connection repeats those that it has. */
function withRates(before, { status, rates }) {
  const isOlder = (rate) => !rates.length || Date.parse(rate.time) < Date.parse(rates[0].time);
  return { status, rates: [...(before?.rates.filter(isOlder) ?? []), ...rates].slice(-ratesKept) };
}

/** Returns the tone and the word for the connection to the daemon. */
function connectionOf({ data, error, overdue }, frozen) {
  if (frozen) return ["warn", "frozen"];
  if (error) return ["bad", "offline"];
  if (overdue) return ["warn", "outdated"];
  return data ? ["good", "live"] : ["plain", "connecting"];
}

function Frame({ live, frozen, setFrozen }) {
  const { segments, params } = useWindow("hashchange", currentRoute);
  const caller = useResource("/v1/whoami", { version: 0 });
  const has = scopesOf(caller.data);
  const entries = menu.filter((entry) => entry.shown(has));
  const streamed = useStream(live && monitors(has), "/v1/status/stream", withRates);
  const polled = useResource(caller.data && !monitors(has) && "/v1/whoami", { every: 2000 });
  const beat = useHeartbeat(!caller.data ? caller : monitors(has) ? streamed : polled);
  const { status, rates } = streamed.data ?? {};
  const connected = Boolean(beat.data);
  const address = link(segments);
  const finished = status?.jobs.map((job) => job.finished);
  const deployed = status?.projectors.map((p) => `${p.projector} ${p.generation}`).join();
  const version = [deployed, finished, address].join();
  const listing = useResource(connected && listsViews(has) && "/v1/views", { version, every: 200 });
  const views = listing.data?.views ?? [];
  const listsProcesses = segments[0] === "processes" && segments.length < 3;
  const hasProcesses = status?.projectors.some((p) => p.projector.startsWith("process."));
  const overview = useResource(has("inspect") && (listsProcesses || hasProcesses) && "/v1/processes", {
    every: listsProcesses ? 5000 : 30000, // rarely: it queries the source
  });
  const problems = problemsOf(status, overview);
  const main = useRef();
  useLayoutEffect(() => {
    main.current.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [address]);
  const [tone, word] = connectionOf(beat, frozen);
  const screen = () =>
    html`<div class="loaded" key=${address}><${Screen} ...${{ entries, segments, params, status, rates, views, problems, overview }} /></div>`;
  return html`
    <div class="frame">
      <${Menu} entries=${entries} current=${segments[0] || entries[0]?.name} ...${{ status, problems }} />
      <header class="top">
        <${Finder} menu=${entries} views=${views} />
        <${Badge} tone=${tone}>${word}<//>
        <button onClick=${() => setFrozen(!frozen)}>${frozen ? "Unfreeze page" : "Freeze page"}</button>
      </header>
      <main tabindex="-1" ref=${main}>
        <${Scopes.Provider} value=${has}><${ProblemCount.Provider} value=${problemsAt(problems).length}>
          <${Loaded} from=${beat}>${listsViews(has) ? () => html`<${Loaded} from=${listing}>${screen}<//>` : screen}<//>
        <//><//>
      </main>
    </div>`;
}

function Menu({ entries, current, status, problems }) {
  const countOf = (name) => {
    if (name === "letters")
      return html`<${Count} total=${sum(status?.dead_letters ?? [], "letters")} noun="dead letter" />`;
    if (name === "schemas") return html`<${Count} of=${problems.filter((problem) => problem.paused)} />`;
    return html`<${Count} of=${name ? problemsAt(problems, name) : problemsAt(problems)} />`;
  };
  return html`
    <nav class="menu" aria-label="Screens">
      <span class="brand"><img src="icon.svg" alt="" width="28" height="28" />Lanternist</span>
      ${entries.map(
        ({ name, title }) => html`
        <a href=${link([name])} aria-current=${name === current && "page"}>${title}${countOf(name)}</a>`,
      )}
      ${token.get() && html`<button class="quiet" onClick=${() => token.set("")}>Sign out</button>`}
    </nav>`;
}

/**
 * Every screen gets args (the segments after its name), params, rates, views, problems and the overview of processes.
 * With monitor, it also gets status.
 */
function Screen({ entries, segments: [name, ...args], ...shared }) {
  const [error] = useErrorBoundary(reportError);
  const entry = name ? menu.find((other) => other.name === name) : (entries[0] ?? menu[0]); // the first screen of the key
  const screen = entry?.screens[args.length];
  if (error) return html`<${Page} title="This screen has failed"><${Failure} error=${error} /><//>`;
  if (!screen) return html`<${Page} title="Not found"><${Empty}>No screen has this address.<//><//>`;
  if (!entries.includes(entry))
    return html`<${Page} title="Not permitted"><${Empty}>This screen needs a key with other scopes.<//><//>`;
  return html`<${screen} args=${args} ...${shared} />`;
}

const settings = await (await fetch("settings.json")).json();
render(html`<${App} ...${settings} />`, document.getElementById("app"));
