// The history of a process's instance: its calls, and what has failed.
import { html } from "../lib/preact-htm.min.js";
import { duration, secondsBetween } from "../format.js";
import { link } from "../route.js";
import { Badge } from "./layout.js";
import { Timeline } from "./timeline.js";

/** Returns the data of an event that the process has written about itself. Other events have the user's data. */
export const recordOf = ({ type, data }) => (type.startsWith("process.") && data) || {};

function failureOf(event) {
  const { failure, problem, unknown } = recordOf(event);
  if (event.type === "process.stuck") return "stuck";
  if (event.type === "process.refused") return unknown ? "outcome unknown" : "refused";
  return (failure || problem) && "failed";
}

/**
 * Joins each call with its result, also if other events lie between them.
 * @returns {{events: object[], call?: {step: string, undo?: boolean}, answered?: boolean, failure?: string}[]}
 */
export function entriesOf(history) {
  const entries = new Map();
  for (const event of history) {
    const { called, call, done, undone, input, failure } = recordOf(event);
    const earlier = entries.get(call ?? done);
    if (earlier && failure) earlier.failure ??= "refused"; // by the content of its answer
    if (earlier && (call || event.type === "process.heard" || (undone && !failure && !input))) {
      earlier.events.push(event);
      earlier.answered ||= event.type === "process.answered";
      earlier.failure ??= failureOf(event);
    } else entries.set(event.id, { events: [event], call: called, failure: failureOf(event) });
  }
  return [...entries.values()];
}

/** waiting has the calls that have no result yet. */
export function Steps({ entries, waiting }) {
  const stateOf = ({ call, answered, failure }) => {
    if (failure) return ["bad", failure];
    if (!call) return [];
    if (answered) return ["good", "answered"];
    const open = waiting.find(({ step, undo }) => step === call.step && undo === call.undo);
    return !open ? ["plain", "no result"] : open.error ? ["warn", "retrying"] : ["busy", "waiting"];
  };
  const line = ({ id, time, type, summary }) =>
    html`<div class="line"><a href=${link(["events", id], { from: time })}>${type}</a><p>${summary}</p></div>`;
  const content = (entry) => {
    const { call, events } = entry;
    const [tone, word] = stateOf(entry);
    return html`
      ${
        word &&
        html`
        <p class="row">
          ${call && html`<strong>${call.undo && "undo of "}${call.step}</strong>`}
          <${Badge} tone=${tone}>${word}<//>
          ${events[1] && html`<span class="muted">after ${duration(secondsBetween(events[0].time, events[1].time))}</span>`}
        </p>`
      }
      <div class="lines">${events.map(line)}</div>`;
  };
  return html`
    <${Timeline} entries=${entries} keyOf=${(e) => e.events[0].version} timeOf=${(e) => e.events[0].time}
      toneOf=${(e) => stateOf(e)[0]}>${content}<//>`;
}
