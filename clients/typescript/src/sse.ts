import { ConnectionError } from "./errors.js";
import { isObject, parseJson } from "./json.js";

/** One server-sent event. */
export interface ServerEvent {
  type: string;
  data: string;
  /** The id of this event, if it has one. */
  id: string | undefined;
}

/** Splits a stream of bytes into server-sent events, as the HTML standard defines them. */
export class EventParser {
  /** The last value of `retry:`, in milliseconds. */
  retryMs: number | undefined;
  readonly #decoder = new TextDecoder();
  #line = "";
  #afterReturn = false;
  #type = "";
  #data: string[] = [];
  #id: string | undefined;

  /** Returns the events that this chunk completes. A chunk may end anywhere, also inside a character. */
  push(chunk: Uint8Array): ServerEvent[] {
    const decoded = this.#decoder.decode(chunk, { stream: true });
    if (decoded === "") return [];
    const text = this.#afterReturn && decoded.startsWith("\n") ? decoded.slice(1) : decoded;
    this.#afterReturn = decoded.endsWith("\r");
    const lines = text.split(/\r\n|\r|\n/);
    lines[0] = this.#line + (lines[0] ?? "");
    this.#line = lines.pop() ?? "";
    return lines.flatMap((line) => (line === "" ? this.#dispatch() : this.#field(line)));
  }

  #field(line: string): [] {
    const colon = line.indexOf(":");
    const name = colon < 0 ? line : line.slice(0, colon);
    const value = colon < 0 ? "" : line.slice(line[colon + 1] === " " ? colon + 2 : colon + 1);
    if (name === "event") this.#type = value;
    if (name === "data") this.#data.push(value);
    if (name === "id" && !value.includes("\0")) this.#id = value;
    if (name === "retry" && /^\d+$/.test(value)) this.retryMs = Number(value);
    return [];
  }

  #dispatch(): ServerEvent[] {
    const events = this.#data.length > 0 ? [{ type: this.#type || "message", data: this.#data.join("\n"), id: this.#id }] : [];
    this.#type = "";
    this.#data = [];
    this.#id = undefined;
    return events;
  }
}

/** Returns the data of an event, which must be a JSON object. */
export function dataOf(event: ServerEvent, isValid: (data: Record<string, unknown>) => boolean): Record<string, unknown> {
  let data: unknown;
  try {
    data = parseJson(event.data);
  } catch (cause) {
    throw new ConnectionError(`the event ${event.type} is not JSON`, { cause });
  }
  if (!isObject(data) || !isValid(data)) throw new ConnectionError(`the event ${event.type} lacks a member`);
  return data;
}
