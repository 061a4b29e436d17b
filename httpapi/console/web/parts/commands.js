// The commands that do in a terminal what a screen does.
import { html, useState } from "../lib/preact-htm.min.js";
import { token, urlOf } from "../api.js";

const quote = (word) => (/^[\w@%+:,./-]+$/.test(word) ? word : `'${String(word).replaceAll("'", `'\\''`)}'`);

/** Returns a lanternist command, quoted for a POSIX shell. */
export const cli = (...words) => ["lanternist", ...words].map(quote).join(" ");

/** Returns a curl command. It names the token by a variable, so that it can be shared. */
export function curl(path, ...options) {
  const authorization = token.get() ? ['-H "Authorization: Bearer $TOKEN"'] : [];
  return ["curl", ...authorization, ...[urlOf(path), ...options].map(quote)].join(" ");
}

export function Copy({ text, label = "Copy" }) {
  const [result, setResult] = useState();
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(text);
      setResult("Copied");
      setTimeout(setResult, 1500);
    } catch {
      setResult("Select the text to copy it"); // browsers offer the clipboard only with HTTPS and on localhost
    }
  };
  return html`<button type="button" class="small" onClick=${copy}>${result ?? label}</button>`;
}

export const Command = ({ text }) => html`<div class="command"><code>${text}</code><${Copy} text=${text} /></div>`;

/** The commands must only read. One that writes belongs into the dialog that confirms its action. */
export function Commands({ of }) {
  return html`
    <section class="terminal">
      <h2>In a terminal</h2>
      ${of.filter(Boolean).map((text) => html`<${Command} text=${text} />`)}
    </section>`;
}
