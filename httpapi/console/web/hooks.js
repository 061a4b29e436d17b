// Hooks that keep a screen's data current.
import { createContext, useContext, useEffect, useRef, useState } from "./lib/preact-htm.min.js";
import { request, sleep, stream } from "./api.js";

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

/**
 * Reads a path of the API, and repeats that `every` milliseconds. With `version`, it repeats only after that value has
 * changed, or after a failure of the server. With `keep`, the data of the last path stays until the next has answered.
 * @returns {{data?: any, error?: Error, reload: () => void}}
 */
export function useResource(path, { every = 3000, version, keep } = {}) {
  const [result, setResult] = useState({});
  const [round, setRound] = useState();
  const now = useLatest({ live: useContext(Live), version });
  useEffect(() => {
    const stop = new AbortController();
    const { signal } = stop;
    (async () => {
      while (path && !signal.aborted) {
        const read = now.current.version;
        const answer = await request("GET", path, { signal }).then(
          (data) => ({ data }),
          (error) => ({ error }),
        );
        if (!signal.aborted) setResult((old) => ({ path, data: old.path === path ? old.data : undefined, ...answer }));
        const repeat = answer.error ? !(answer.error.status < 500) : read === undefined;
        do await sleep(every);
        while (!signal.aborted && !(now.current.live && (repeat || now.current.version !== read)));
      }
    })();
    return () => stop.abort();
  }, [path, round, every]);
  return { ...((keep || result.path === path) && result), reload: () => setRound({}) };
}

/** Follows the stream at pathNow() while active, and reconnects. It returns the error of a broken connection. */
export function useStream(active, pathNow, receive) {
  const [error, setError] = useState();
  const now = useLatest({ active, pathNow, receive });
  useEffect(() => {
    const stop = new AbortController();
    (async () => {
      while (active && !stop.signal.aborted) {
        try {
          for await (const data of stream(now.current.pathNow(), stop.signal)) {
            setError(undefined);
            if (data && now.current.active) now.current.receive(data);
          }
        } catch (failure) {
          if (!stop.signal.aborted) setError(failure);
          if (failure.status === 422) return;
        }
        await sleep(2000);
      }
    })();
    return () => stop.abort();
  }, [active]);
  return error;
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
