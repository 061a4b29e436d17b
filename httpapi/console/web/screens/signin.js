import { html, useLayoutEffect, useRef } from "../lib/preact-htm.min.js";
import { request, token } from "../api.js";
import { useAction } from "../hooks.js";
import { submit } from "../route.js";
import { Failure, Field, Page } from "../parts/layout.js";

/** Asks for a key or http.token, and keeps it if the API accepts it. */
export function SignIn() {
  const action = useAction();
  const form = useRef();
  // The attribute autofocus would work only once per page, so not after signing out.
  useLayoutEffect(() => form.current.elements.secret.focus(), []);
  const signIn = async (secret) => {
    await request("GET", "/v1/whoami", { secret }).catch((error) => {
      throw error.status === 401 ? new Error("The daemon does not accept this token.") : error;
    });
    token.set(secret);
  };
  return html`
    <main class="signin">
      <form class="card" ref=${form} onSubmit=${submit(({ secret }) => action.run(() => signIn(secret.trim())))}>
        <img src="icon.svg" alt="" width="44" height="44" />
        <${Page} title="Sign in" lead="Enter a key, or http.token of Lanternist's configuration. It is kept until you close this tab." />
        <${Field} label="Token" name="secret" type="password" required />
        <${Failure} error=${action.error} />
        <button class="primary">Sign in</button>
      </form>
    </main>`;
}
