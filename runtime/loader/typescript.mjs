// Lets this process import TypeScript, through tsx.
//
// tsx preserves the names of functions with a defineProperty call for each new closure, even in hot paths, which makes
// a kv run a third slower. The hook in names.mjs removes that cost from Seedbed's own code.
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
 * Registers the loader hook that substitutes patched texts for source files (overlay.mjs), if this process has such an
 * overlay. It must be registered before tsx and the type stripper, so that they compile the patched texts.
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
