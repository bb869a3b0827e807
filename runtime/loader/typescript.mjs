// Lets this process import TypeScript, through tsx.
//
// tsx keeps the names of functions by a defineProperty for each closure that is made, also inside hot paths: a kv run takes a
// third longer with it. names.mjs takes that away again.
import { registerHooks } from "./hooks.mjs";
import { overlayFolder, overlayReads } from "./overlay.mjs";

let ready = null;

/** Does its work once; later calls wait for the same. */
export function registerTypeScript() {
  ready ??= register();
  return ready;
}

/** Before tsx, which then compiles the overlay's text. */
async function registerOverlay() {
  await registerHooks(new URL("./overlay.mjs", import.meta.url));
  overlayReads();
}

async function register() {
  if (overlayFolder() !== null) await registerOverlay();
  const tsx = await import("tsx/esm/api");
  tsx.register();
  await registerHooks(new URL("./names.mjs", import.meta.url));
}
