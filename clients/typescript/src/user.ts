import { isObject, parseJson } from "./json.js";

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

function payloadOf(credential: string): Record<string, unknown> | undefined {
  try {
    const payload = parseJson(atob((credential.split(".")[1] ?? "").replaceAll("-", "+").replaceAll("_", "/")));
    return isObject(payload) ? payload : undefined;
  } catch {
    return undefined; // it is no JWT
  }
}
