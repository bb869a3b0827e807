// Lets this process import TypeScript, through tsx.
//
// tsx preserves the names of functions with a defineProperty call for each new closure, even in hot paths, which makes
// a kv run a third slower. The hook in names.mjs removes that cost.
import { registerHooks } from "./hooks.mjs";
import { overlayFolder, overlayReads } from "./overlay.mjs";

let ready = null;

/** Registers tsx and the related hooks, once. Later calls return the same promise. */
export function registerTypeScript() {
  ready ??= register();
  return ready;
}

/** Registers the overlay's loader hook. This must precede tsx, so that tsx compiles the overlay's texts. */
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
