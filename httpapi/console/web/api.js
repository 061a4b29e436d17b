// The client of the public API. URLs are relative to the page, so the console works under any prefix.

const base = new URL("..", import.meta.url).href.slice(0, -1);
const tokenKey = `lanternist.token ${base}`;

/** The API token. It is kept until the tab is closed. The window gets the event "token" when it changes. */
export const token = {
  get: () => sessionStorage.getItem(tokenKey) ?? "",
  set(value) {
    sessionStorage.setItem(tokenKey, value);
    dispatchEvent(new Event("token"));
  },
};

/** Returns the absolute URL of a path of the API. */
export const urlOf = (path) => base + path;

/** A template tag that escapes each value as one segment of a path. */
export const path = (texts, ...values) => String.raw(texts, ...values.map(encodeURIComponent));

/** Returns "?a=1&b=2". Lists repeat their name, and empty values are left out. */
export function query(values) {
  const pairs = Object.entries(values).flatMap(([name, value]) => [value].flat().map((one) => [name, one ?? ""]));
  const text = new URLSearchParams(pairs.filter(([, value]) => value !== "")).toString();
  return text && `?${text}`;
}

/** Parses JSON. Numbers with more digits than JavaScript has, such as bigint ids, keep their text. */
function parse(text) {
  return JSON.parse(text, (_, value, { source = "" } = {}) => {
    const rounded = typeof value === "number" && source.length > 15 && String(value) !== source;
    return rounded ? JSON.rawJSON(source) : value;
  });
}

function errorOf(problem) {
  const lines = [problem.detail, ...(problem.errors ?? []).map((one) => one.message)];
  return Object.assign(new Error(lines.join("\n")), { status: problem.status, code: problem.code });
}

function unanswered(cause) {
  throw new Error("The daemon does not answer.", { cause });
}

/** Reports whether a request may succeed if it is repeated. */
export const isTemporary = ({ status }) => !(status < 500) || status === 429;

async function send(method, path, { body, signal, secret = token.get() }) {
  const headers = new Headers(body ? { "Content-Type": "application/json" } : {});
  if (secret) headers.set("Authorization", `Bearer ${secret}`);
  const response = await fetch(urlOf(path), {
    method,
    headers,
    signal,
    body: JSON.stringify(body),
    cache: "no-store",
  }).catch(unanswered);
  if (response.ok) return response;
  if (response.status === 401 && secret && secret === token.get()) token.set("");
  const fromProxy = { status: response.status, detail: `The server answered ${response.status}.` };
  throw errorOf({ ...fromProxy, ...(await response.json().catch(() => null)) });
}

/**
 * Returns the body of an answer. An error has the problem's text, status and code.
 * @param {{body?: object, signal?: AbortSignal, secret?: string}} options
 */
export async function request(method, path, options = {}) {
  const text = await (await send(method, path, options)).text().catch(unanswered);
  return text ? parse(text) : null;
}

export const sleep = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));

/** Starts a job and returns its last state. It throws if the job fails. The job outlives a broken connection. */
export async function runJob(method, path, progressPath = path.split("?")[0]) {
  let job = await request(method, path);
  while (job.state === "running") {
    await sleep(300);
    job = await request("GET", progressPath).catch((error) => {
      if (isTemporary(error)) return job;
      throw error.code === "job_not_found" ? new Error("The daemon has restarted, so the result is unknown.") : error;
    });
  }
  if (job.state !== "failed") return job;
  throw new Error([job, ...Object.values(job.sinks ?? {})].flatMap((part) => part.error ?? []).join("\n"));
}

/**
 * Yields the data of server-sent events. It uses fetch, because EventSource cannot send the token.
 * It gives up a connection that is silent for `patience` milliseconds.
 */
export async function* stream(path, signal, patience) {
  const silence = new AbortController();
  const within = (promise) => {
    const timer = setTimeout(() => silence.abort(), patience);
    return promise.finally(() => clearTimeout(timer));
  };
  const response = await within(send("GET", path, { signal: AbortSignal.any([signal, silence.signal]) }));
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = "", chunk; !(chunk = await within(reader.read().catch(unanswered))).done;) {
    const blocks = (rest + chunk.value).split("\n\n");
    rest = blocks.pop();
    for (const block of blocks) {
      const data = block
        .split("\n")
        .find((line) => line.startsWith("data: "))
        ?.slice(6);
      if (block.startsWith("event: problem")) throw errorOf(parse(data));
      if (data) yield parse(data);
    }
  }
  throw new Error("The daemon has closed the connection.");
}
