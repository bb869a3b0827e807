/** Emulates a browser page that is always visible and has no DOM: `location`, `document` and animation frames. */
import { GuestError } from "../errors.ts";
import type { Internal } from "../internals.ts";
import type { Source } from "../modules/source.ts";
import { isInPackages } from "../../files/paths.ts";
import { defineHandlers } from "./web-socket.ts";

const FRAME_MS = 16;

export function makeLocation(href: string): URL {
  const navigate = (): never => {
    throw new GuestError("Navigation", "a page stays at its location. Call process.exit to load it again.");
  };
  const location = Object.assign(new URL(href), { assign: navigate, replace: navigate, reload: navigate });
  return Object.defineProperty(location, "href", { get: () => String(location), set: navigate });
}

export function makeDocument(window: Internal): object {
  const document = new EventTarget();
  defineHandlers(document, ["visibilitychange"]);
  const state = { visibilityState: "visible", hidden: false, readyState: "complete", hasFocus: () => true };
  return Object.assign(document, state, { location: window["location"], defaultView: window });
}

/** Returns `requestAnimationFrame` and `cancelAnimationFrame`. All callbacks of one frame get the same timestamp. */
export function makeFrames(timers: Internal): Internal {
  const callbacks = new Map<number, (timeMs: number) => void>();
  let lastId = 0;
  let isDue = false;
  const frame = (): void => {
    isDue = false;
    const timeMs = performance.now();
    for (const [id, callback] of callbacks) timers["setImmediate"](() => callbacks.delete(id) && callback(timeMs));
  };
  return {
    requestAnimationFrame: (callback: (timeMs: number) => void): number => {
      if (typeof callback !== "function") throw new TypeError("requestAnimationFrame needs a function.");
      if (!isDue) timers["setTimeout"](frame, FRAME_MS);
      isDue = true;
      callbacks.set(++lastId, callback);
      return lastId;
    },
    cancelAnimationFrame: (id: number): void => void callbacks.delete(id),
  };
}

const TESTED = /typeof\s*\(?(document|location)\b(?!\s*\.)/g;
const DOM = /\bdocument\.(?:createElement|currentScript|baseURI|querySelector|getElement|body|head\b)/;
const VISIBILITY = /visibilitychange|visibilityState|document\.hidden/;
const hidden = new WeakMap<Source, readonly string[]>();

/**
 * Returns the globals (`document`, `location`) to hide from a module, because it tests `typeof document` to detect a
 * DOM. Nothing is hidden from the project's own modules or from modules that check page visibility, unless they use the
 * DOM.
 */
export function hiddenNames(source: Source): readonly string[] {
  const { file, text } = source;
  if (!hidden.has(source)) {
    const tested = [...new Set([...text.matchAll(TESTED)].map(([, name]) => name!))];
    const detectsDom =
      tested.includes("document") && (DOM.test(text) || (isInPackages(file) && !VISIBILITY.test(text)));
    hidden.set(source, detectsDom ? tested : []);
  }
  return hidden.get(source)!;
}
