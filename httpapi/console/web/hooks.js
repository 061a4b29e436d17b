// Hooks that keep a screen's data current.
import { createContext, useContext, useEffect, useRef, useState } from "./lib/preact-htm.min.js";
import { isTemporary, request, sleep, stream } from "./api.js";

/** Whether screens update automatically. It is false while the user pauses, and while the tab is hidden. */
export const Live = createContext(true);

/** Has the function that scopesOf returns for the user's key. */
export const Scopes = createContext();

/** Returns a function that reports whether the user's key has a scope. "read:*" asks for any view. */
export const useScopes = () => useContext(Scopes);

/** @param {{scopes: string[]}} [caller] the answer of /v1/whoami */
export const scopesOf = (caller) => (needed) =>
  (caller?.scopes ?? []).some(
    (own) =>
      own === "admin" ||
      own === needed ||
      (own === "read" && needed.startsWith("read:")) ||
      (needed === "read:*" && own.startsWith("read:")),
  );

/** Returns a reference that has the value of the latest rendering, for code that outlives it. */
export function useLatest(value) {
  const ref = useRef();
  ref.current = value;
  return ref;
}

/** Returns the result of read, and renders again after each event with this name. */
export function useWindow(event, read) {
  const [, update] = useState();
  useEffect(() => {
    const changed = () => update({});
    addEventListener(event, changed);
    changed();
    return () => removeEventListener(event, changed);
  }, []);
  return read();
}

const overdueAfter = 5000; // milliseconds without an answer that was due; the data then counts as outdated
const silenceMax = 15000; // milliseconds after which a stream connects again
const requestTimeMax = 120000; // milliseconds after which a request is repeated

/**
 * @typedef {{data?: any, error?: Error, received?: number, loading?: boolean, overdue?: boolean}} Resource
 * received is the time of the data. With loading, it answers an earlier path. With error or overdue, it is outdated.
 */

/**
 * Reads a path of the API, and repeats that `every` milliseconds. With `version`, it repeats only after that value has
 * changed, or after a failure of the server. With `keep`, the data of the last path stays until the next has answered.
 * `read` replaces the request. It gets a signal and the last data, and the path only names what it reads.
 * @returns {Resource & {reload: () => void}}
 */
export function useResource(path, { every = 3000, version, keep, read } = {}) {
  const [result, setResult] = useState({});
  const [round, setRound] = useState();
  read ??= (signal) => request("GET", path, { signal });
  const now = useLatest({ live: useContext(Live), version, read, result });
  useEffect(() => {
    const stop = new AbortController();
    const { signal } = stop;
    const update = (change) => signal.aborted || setResult(change);
    (async () => {
      while (path && !signal.aborted) {
        const { version, read, result } = now.current;
        const known = result.path === path ? { data: result.data, received: result.received } : {};
        const timer = setTimeout(update, overdueAfter, (old) => ({ ...old, overdue: true }));
        const answer = await read(AbortSignal.any([signal, AbortSignal.timeout(requestTimeMax)]), known.data).then(
          (data) => ({ data, received: Date.now() }),
          (error) => ({ ...(isTemporary(error) && known), error }),
        );
        clearTimeout(timer);
        update({ path, ...answer });
        const repeat = answer.error ? isTemporary(answer.error) : version === undefined;
        do await sleep(every);
        while (!signal.aborted && !(now.current.live && (repeat || now.current.version !== version)));
      }
    })();
    return () => stop.abort();
  }, [path, round, every]);
  const shown =
    result.path === path ? result : { data: keep && path ? result.data : undefined, loading: Boolean(path) };
  return { ...shown, reload: () => setRound({}) };
}

/** Returns a resource that has no data yet, or else one that is outdated, or else the first. */
export const worstOf = (...all) =>
  all.find((r) => !r.data && (r.error || r.loading)) ?? all.find((r) => r.error || r.overdue) ?? all[0];

/**
 * Follows a stream while active, and reconnects. `merge` returns the data from the earlier data and a message.
 * @returns {Resource}
 */
export function useStream(active, path, merge) {
  const [result, setResult] = useState({});
  useEffect(() => {
    const stop = new AbortController();
    (async () => {
      while (active && !stop.signal.aborted) {
        try {
          for await (const message of stream(path, stop.signal, silenceMax))
            setResult((old) => ({ data: merge(old.data, message), received: Date.now() }));
        } catch (error) {
          if (!stop.signal.aborted) setResult((old) => ({ ...old, error }));
        }
        await sleep(2000);
      }
    })();
    return () => stop.abort();
  }, [active]);
  return result;
}

/** Returns a resource that is renewed all the time. It is overdue when that has stopped, for whatever reason. */
export function useHeartbeat(resource) {
  const [, update] = useState();
  useEffect(() => {
    const timer = setTimeout(update, overdueAfter + 100, {});
    return () => clearTimeout(timer);
  }, [resource.received]);
  return { ...resource, overdue: Date.now() - resource.received > overdueAfter };
}

/** Returns the message of an action, or throws it if a part of the action has failed. */
export function report(message, failed) {
  if (failed) throw new Error(message);
  return message;
}

/** Runs one action of the user at a time. An action returns a message; Outcome shows it, or the error. */
export function useAction() {
  const [state, setState] = useState({});
  const run = async (action) => {
    if (state.busy) return;
    setState({ busy: true });
    setState(
      await action().then(
        (message) => ({ message }),
        (error) => ({ error }),
      ),
    );
  };
  return { ...state, run };
}
