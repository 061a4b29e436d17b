// The address of a screen is the fragment of the URL: #/views/orders/42?at=….
import { query } from "./api.js";

/** Returns the address of a screen. */
export const link = (segments, params = {}) => `#/${segments.map(encodeURIComponent).join("/")}${query(params)}`;

/** Opens a screen. */
export function go(segments, params) {
  location.hash = link(segments, params);
}

/** Returns the segments and parameters of the current address. */
export function currentRoute() {
  const [, path, search] = location.hash.match(/^#?\/?([^?]*)(.*)/);
  try {
    return { segments: path.split("/").map(decodeURIComponent), params: new URLSearchParams(search) };
  } catch {
    return { segments: [path], params: new URLSearchParams() }; // a wrong escape: no screen has this name
  }
}

/** Returns a handler for a form, which calls use with the values of the form's fields. */
export const submit = (use) => (event) => {
  event.preventDefault();
  use(Object.fromEntries(new FormData(event.target)));
};
