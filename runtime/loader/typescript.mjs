// Lets this process import TypeScript, through tsx.
//
// tsx preserves the names of functions with a defineProperty call for each new closure, even in hot paths, which makes
// a kv run a third slower. The hook in names.mjs removes that cost.
import { registerHooks } from "./hooks.mjs";
import { overlayFolder, overlayReads } from "./overlay.mjs";

let ready = null;
let isOverlaid = false;

/** Registers tsx and the related hooks, once. Later calls return the same promise. */
export function registerTypeScript() {
  ready ??= register();
  return ready;
}

/** Lets this process import TypeScript by stripping its types, which starts faster than tsx. */
export async function registerStripper() {
  await registerOverlay();
  await import("./strip.mjs");
}

/**
 * Registers the loader hook of this process's overlay, if it has one. This must precede tsx and the stripper, so that
 * they compile the overlay's texts.
 */
async function registerOverlay() {
  if (isOverlaid || overlayFolder() === null) return;
  isOverlaid = true;
  await registerHooks(new URL("./overlay.mjs", import.meta.url));
  overlayReads();
}

async function register() {
  await registerOverlay();
  const tsx = await import("tsx/esm/api");
  tsx.register();
  await registerHooks(new URL("./names.mjs", import.meta.url));
}
