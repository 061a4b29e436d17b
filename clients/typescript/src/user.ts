import { isObject, parseJson } from "./json.js";
import { page } from "./page.js";

/** What a credential says about its user: the claims of a JWT as JSON, or the whole text of any other credential. */
export type User = ReadonlyMap<string, string>;

/** The claims that differ between two JWTs of one user. The last four are those of Microsoft Entra and Clerk. */
const renewed = new Set(["exp", "iat", "nbf", "jti", "nonce", "auth_time", "at_hash", "aio", "rh", "uti", "fva"]);

/** Returns the user of a credential. It verifies nothing. */
export function userOf(credential: string | undefined): User {
  const claims = payloadOf(credential ?? "") ?? { credential: credential ?? null };
  return new Map(Object.entries(claims).flatMap(([name, value]) => (renewed.has(name) ? [] : [[name, JSON.stringify(value)] as const])));
}

/** Returns the names of the claims in which two users differ. */
export function differences(a: User, b: User): string[] {
  return [...a.keys(), ...b.keys()].filter((name) => a.get(name) !== b.get(name));
}

/**
 * Returns a text that is equal for credentials that may share results. In a page, these are all JWTs of one user. A
 * server may pass on the JWTs of its visitors, and the client cannot tell a forged one from a renewed one.
 */
export function callerOf(credential: string | undefined): string | undefined {
  return page() ? JSON.stringify([...userOf(credential)]) : credential;
}

function payloadOf(credential: string): Record<string, unknown> | undefined {
  try {
    const payload = parseJson(atob((credential.split(".")[1] ?? "").replaceAll("-", "+").replaceAll("_", "/")));
    return isObject(payload) ? payload : undefined;
  } catch {
    return undefined; // it is no JWT
  }
}
