// The parts of Node that the program uses.
declare const process: { env: Record<string, string> };

declare module "node:assert/strict" {
  export function equal(got: unknown, want: unknown): void;
  export function deepEqual(got: unknown, want: unknown): void;
  export function rejects(promise: Promise<unknown>, want: object): Promise<void>;
}

declare module "node:test" {
  export function test(name: string, run: () => Promise<void>): void;
}
