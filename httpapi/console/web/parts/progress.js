// The states of projectors and jobs, which look the same on all screens.
import { html } from "../lib/preact-htm.min.js";
import { duration, measure, number } from "../format.js";
import { link } from "../route.js";
import { Badge, Card } from "./layout.js";

const tones = { running: "good", stopped: "bad", retrying: "bad", paused: "warn", pending: "warn", frozen: "plain" };

export const State = ({ of }) => html`<${Badge} tone=${tones[of.state] ?? "busy"}>${of.state}<//>`;

const lateAfter = 5; // seconds; a shorter lag is common in a burst, and must not move the rows of a table

export const isLate = (projector) => projector.lag_seconds >= lateAfter;

export function lag({ state, lag_seconds: seconds }) {
  if (seconds >= lateAfter) return html`<${Badge} tone="warn">${duration(seconds)} late<//>`;
  if (seconds >= 1) return `${duration(seconds)} behind`;
  return state === "running" ? "up to date" : "–";
}

/** Returns the projectors that have failed or are paused, then the late ones by their lag, then the others. */
export function worstFirst(projectors) {
  const halted = (p) => ["bad", "warn"].includes(tones[p.state]);
  const late = (p) => (isLate(p) ? p.lag_seconds : 0);
  return projectors.toSorted((a, b) => halted(b) - halted(a) || late(b) - late(a));
}

export function Parked({ of: { parked, projector } }) {
  return parked ? html`<a href=${link(["letters"], { projector })}>${number(parked)}</a>` : "0";
}

/** The bar has a value only while done is below the total, so it is never full before the job ends. */
function Job({ kind, subject, phase, done, total, unit, left_seconds: left }) {
  const measured = done < total;
  const amount = measured ? `${number(done)} of ${measure(total, unit)}` : !phase && measure(done, unit);
  const words = [phase, amount, measured && left > 0 && `${duration(left)} left`];
  return html`
    <label class="job">
      <strong>${kind} ${subject}</strong>
      ${measured ? html`<progress key="measured" max=${total} value=${done} />` : html`<progress key="unknown" />`}
      <span class="muted">${words.filter(Boolean).join(", ")}</span>
    </label>`;
}

/** Shows the jobs that run. The daemon reports them, so they survive a reload of the page. */
export function Jobs({ jobs }) {
  const running = jobs.filter((job) => job.state === "running");
  return (
    running.length > 0 && html`<${Card} title="Now running">${running.map((job) => html`<${Job} ...${job} />`)}<//>`
  );
}
