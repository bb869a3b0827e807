// Lets this process import TypeScript, through tsx.
//
// tsx keeps the names of functions by a defineProperty for each closure that is made, also inside hot paths: a kv run takes a
// third longer with it. names.mjs takes that away again.
import { registerHooks } from "./hooks.mjs";

let ready = null;

/** Does its work once; later calls wait for the same. */
export function registerTypeScript() {
  ready ??= register();
  return ready;
}

async function register() {
  const tsx = await import("tsx/esm/api");
  tsx.register();
  await registerHooks(new URL("./names.mjs", import.meta.url));
}
