export { Lanternist, type Options } from "./client.js";
export type * from "./envelopes.js";
export { ConnectionError, LanternistError, ProblemError } from "./errors.js";
export type { Condition, Elements, Filter } from "./filter.js";
export { parseJson } from "./json.js";
export type { LiveListener, LiveOptions } from "./live.js";
export type * from "./queries.js";
export type { TokenSource } from "./transport.js";
export type { Read, View } from "./view.js";
