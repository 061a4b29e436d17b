// A temporary daemon for tests in Node. index.ts does not import this module, so browsers never load it.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";

import { Lanternist } from "./client.js";
import type { AnyViews, ViewTypes } from "./queries.js";

/** How the daemon is started. */
export interface DaemonOptions {
  /** Flags of `lanternist dev`, such as ["--config", "other.yaml"]. Default: none. */
  args?: readonly string[] | undefined;
  /** Further variables for the configuration, such as the DATABASE_URL of this worker. Default: none. */
  env?: Record<string, string> | undefined;
  /** The name or path of the program. Default: "lanternist". */
  program?: string | undefined;
  /** How long the start may take, in milliseconds. Default: 60,000. */
  timeoutMs?: number | undefined;
}

/** A running daemon. */
export interface Daemon<V extends Record<keyof V, ViewTypes> = AnyViews> {
  url: string;
  /** The schema of its views in Postgres. */
  schema: string;
  /** A client with http.token, whose reads wait long enough for a busy machine. */
  client: Lanternist<V>;
  /** Stops the daemon, and waits until it has removed its state. Pass it to afterAll. */
  stop: () => Promise<void>;
}

/** This command ends with its input, so the daemon also ends if this process is killed. */
const command = 'printf "%s %s %s\\n" "$LANTERNIST_URL" "$LANTERNIST_SCHEMA" "$LANTERNIST_TOKEN"; exec cat';

/** How many characters of the daemon's output are kept for an error. */
const outputMax = 65_536;

/** Runs `lanternist dev`, waits until its views are ready, and sets LANTERNIST_URL. An error has the daemon's output. */
export async function startLanternist<V extends Record<keyof V, ViewTypes> = AnyViews>(options: DaemonOptions = {}): Promise<Daemon<V>> {
  const { args = [], env, program = "lanternist", timeoutMs = 60_000 } = options;
  const child = spawn(program, ["dev", ...args, "--", "sh", "-c", command], { env: { ...process.env, ...env } });
  await once(child, "spawn").catch((cause: unknown) => {
    throw new Error(`${program} cannot be run; add it to PATH, or set the option program`, { cause });
  });
  let output = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (output = (output + text).slice(-outputMax)));
  const ended = once(child, "close");
  const timer = setTimeout(() => {
    output += `timeoutMs is ${timeoutMs}\n`;
    child.kill();
  }, timeoutMs);
  const first: unknown[] = await Promise.race([once(createInterface(child.stdout), "line"), ended]);
  clearTimeout(timer);
  if (typeof first[0] !== "string") throw new Error(`lanternist dev did not become ready:\n${output}`);

  const [url = "", schema = "", ...token] = first[0].split(" ");
  const before = process.env.LANTERNIST_URL;
  process.env.LANTERNIST_URL = url;
  const stop = async (): Promise<void> => {
    if (before === undefined) delete process.env.LANTERNIST_URL;
    else process.env.LANTERNIST_URL = before;
    child.stdin.destroy();
    await ended;
    if (child.exitCode !== 0) throw new Error(`lanternist dev ended with ${String(child.exitCode ?? child.signalCode)}:\n${output}`);
  };
  return { url, schema, client: new Lanternist<V>({ url, token: token.join(" ") || undefined, waitMs: 10_000 }), stop };
}
