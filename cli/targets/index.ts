/** The built-in targets of `seedbed live`. Each is loaded only when it is used. */
import type { LiveTarget } from "../../run/live/index.ts";

export const TARGETS: { readonly [name: string]: () => Promise<LiveTarget> } = {};
