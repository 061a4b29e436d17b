import type { Problem, ProblemDetail } from "./envelopes.js";
import { isObject, parseJson } from "./json.js";

/** A failure of a request. A wrong argument causes a TypeError or a RangeError instead. */
export class LanternistError extends Error {
  override name = "LanternistError";
}

/** The client got no credential, no answer, or an answer that it cannot read. `cause` may have the reason. */
export class ConnectionError extends LanternistError {
  override name = "ConnectionError";
}

/** An error answer of the daemon, or of a proxy in front of it. */
export class ProblemError extends LanternistError {
  override name = "ProblemError";
  /** The HTTP status. */
  readonly status: number;
  /** The kind of the error, such as "view_paused". An answer of a proxy may have none. */
  readonly code: string | undefined;
  readonly detail: string;
  /** The wrong parameters of a 422. */
  readonly errors: ProblemDetail[];
  /** The token that the answer had to reflect. */
  readonly wanted: string | undefined;
  /** The position that the view has reached. */
  readonly reached: string | undefined;
  /** The position that the answer reflects. A 404 has one if the view exists, but the document does not. */
  readonly position: string | undefined;
  /** With a 404: a version of the document is a dead letter, or was discarded. */
  readonly outdated: boolean;
  /** The header Retry-After, in milliseconds. */
  readonly retryAfterMs: number | undefined;

  constructor(status: number, problem: Problem, headers?: Headers) {
    const detail = problem.detail ?? problem.title ?? "the request has failed";
    const errors: ProblemDetail[] = Array.isArray(problem.errors) ? problem.errors.filter((e) => isObject(e)) : [];
    super(`${[detail, ...errors.map((e) => `${e.location ?? "request"}: ${e.message ?? "is wrong"}`)].join("; ")} (${status})`);
    this.status = status;
    this.code = typeof problem.code === "string" ? problem.code : undefined;
    this.detail = detail;
    this.errors = errors;
    this.wanted = problem.wanted;
    this.reached = problem.reached;
    this.position = headers?.get("Lanternist-Position") ?? undefined;
    this.outdated = isOutdated(headers);
    this.retryAfterMs = parseRetryAfter(headers?.get("Retry-After") ?? "");
  }
}

/** Reports whether an answer marks its document as outdated. */
export function isOutdated(headers: Headers | undefined): boolean {
  return headers?.get("Lanternist-Outdated") === "true";
}

/** The most characters that an error keeps of a body that is not a problem. */
const foreignBodyMax = 200;

/** Reads the body of an error. The text of a proxy becomes the detail. */
export function parseProblem(text: string): Problem {
  const foreign = text.trim() === "" ? {} : { detail: text.trim().slice(0, foreignBodyMax) };
  try {
    const body = parseJson(text);
    return isObject(body) && typeof (body.detail ?? body.title) === "string" ? body : foreign;
  } catch {
    return foreign;
  }
}

function parseRetryAfter(header: string): number | undefined {
  if (/^\d+$/.test(header)) return Number(header) * 1000;
  const time = header.endsWith("GMT") ? Date.parse(header) : NaN;
  return Number.isNaN(time) ? undefined : Math.max(0, time - Date.now());
}

/** Reports whether another connection can succeed. */
export function isTemporary(error: unknown): error is LanternistError {
  if (!(error instanceof ProblemError)) return error instanceof ConnectionError;
  return error.status === 408 || error.status === 429 || (error.status >= 500 && error.status !== 501);
}
