import { abortable } from "./wait.js";

type Page = Pick<Document, "visibilityState" | "addEventListener" | "removeEventListener">;

/** Returns the document of a browser's tab. Servers and workers have none. */
export function page(): Page | undefined {
  return (globalThis as { document?: Page }).document;
}

/** Calls a function when the tab has been hidden for some milliseconds. It returns a function that cancels this. */
export function onHidden(ms: number | false, hidden: () => void): () => void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const unwatch = watch((visible) => {
    clearTimeout(timer);
    if (!visible && ms !== false) timer = setTimeout(hidden, ms);
  });
  return () => {
    clearTimeout(timer);
    unwatch();
  };
}

/** Waits until the tab is visible, or until the signal aborts. */
export async function untilVisible(signal: AbortSignal): Promise<void> {
  let unwatch: (() => void) | undefined;
  const shown = new Promise<void>((resolve) => {
    unwatch = watch((visible) => {
      if (visible) resolve();
    });
  });
  await abortable(shown, signal).finally(unwatch);
}

/** Calls a function now, and whenever the tab's visibility changes. It returns a function that cancels this. */
function watch(changed: (visible: boolean) => void): () => void {
  const tab = page();
  const report = () => {
    changed(tab?.visibilityState !== "hidden");
  };
  tab?.addEventListener("visibilitychange", report);
  report();
  return () => tab?.removeEventListener("visibilitychange", report);
}
