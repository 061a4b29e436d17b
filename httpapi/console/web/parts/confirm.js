import { html, render } from "../lib/preact-htm.min.js";
import { submit } from "../route.js";
import { Command } from "./commands.js";

/**
 * Describes an action in a dialog. It resolves to the values of the dialog's fields, or to null if the user cancels.
 * If there are fields, command is a function that returns the command for their present values.
 * @param {{title: string, effect: any, verb: string, fields?: any, command?: any, danger?: boolean}} action
 */
export function confirm({ title, effect, verb, fields, command, danger }) {
  const dialog = document.body.appendChild(document.createElement("dialog"));
  dialog.ariaLabel = title;
  let answer = null;
  const accept = (values) => {
    answer = values;
    dialog.close();
  };
  const update = () => render(form(Object.fromEntries(new FormData(dialog.querySelector("form")))), dialog);
  const form = (values) => html`
    <form class="stack" onSubmit=${submit(accept)} onInput=${update}>
      <h2>${title}</h2>
      <div>${effect}</div>
      ${fields}
      ${command && html`<${Command} text=${fields ? command(values) : command} />`}
      <div class="row end">
        <button type="button" autofocus=${!fields} onClick=${() => dialog.close()}>Cancel</button>
        <button class=${danger ? "danger" : "primary"}>${verb}</button>
      </div>
    </form>`;
  render(form({}), dialog);
  update();
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.onclose = () => {
      render(null, dialog);
      dialog.remove();
      resolve(answer);
    };
  });
}
