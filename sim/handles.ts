/** Holds the functions that one boot of a program exposes to the test, which reads them from `Machine.handle`. */
import type { Host } from "./host.ts";

export type Handle = {
  /**
   * Returns a module's exports, or the value that a program returned. Call the functions in it only during an event of
   * the host.
   */
  read?: () => unknown;
  /**
   * A reader for each handle that was offered during this boot. There are several if the program is composed of parts.
   */
  readonly all: (() => Offer)[];
  /** True if `read` will be set once the program has started. */
  isExpected?: boolean;
  /** True if a script may call the handle's functions, so the program need not listen on any port. */
  isScripted?: boolean;
};

/**
 * The key under which an `Offer` stores the name prefix of its part. It is a symbol, so that it cannot collide with a
 * program's exports.
 */
export const PART_PREFIX: unique symbol = Symbol("part");

/**
 * The members of a program's handle that Seedbed calls automatically, namely `actions` and `state`, with metadata about
 * them.
 */
export type Offer = {
  readonly [name: string]: unknown;
  readonly actions?: unknown;
  readonly state?: unknown;
  /**
   * True if the exported `actions` does not seem to be meant for Seedbed, and the test has not set `hasActions`.
   * Generated plans never call such actions; only a plan that the user supplies does.
   */
  readonly hasForeignActions?: boolean;
  /** Set if Seedbed only presumes that `state` is meant for it, because the test has not declared so. */
  readonly isStatePresumed?: boolean;
  /**
   * Set if the function `state` forwards whatever arguments it gets, as the client of an API does, so it may require
   * arguments.
   */
  readonly isStateForwarded?: boolean;
  /** If the program is one part of a composition, the name prefix of that part, such as "store/". */
  readonly [PART_PREFIX]?: string;
};

/** The handles whose `actions` and `state` were explicitly registered with Seedbed, as those of Go programs are. */
export const registeredOffers: WeakSet<object> = new WeakSet();

type View = (offer: Offer) => Offer;

const VIEW = Symbol("view");

/** The handle of each boot. The key is `host.boot`, because wrappers copy a `Host` but keep its `boot` object. */
const handles: WeakMap<Host["boot"], Handle> = new WeakMap();

export function handleOf({ boot }: Pick<Host, "boot">): Handle {
  if (!handles.has(boot)) handles.set(boot, { all: [] });
  return handles.get(boot)!;
}

/** Makes `functions` the handle of the host's current boot, unless `functions` is undefined. Returns `functions`. */
export function offerHandle<T>(host: Host, functions: T): T {
  if (functions !== undefined) offerLazily(host, () => functions);
  return functions;
}

export function offerLazily(host: Host, read: () => unknown): void {
  const view = viewOn(host);
  Object.assign(handleOf(host), { read }).all.push(() => view(Object(read())));
}

/**
 * Returns a copy of the host that transforms every handle offered through it: first with `view`, and then with any view
 * that `host` already has.
 */
export function withView(host: Host, view: View): Host {
  const outer = viewOn(host);
  return { ...host, ...{ [VIEW]: (offer: Offer) => outer(view(offer)) } };
}

function viewOn(host: Host): View {
  return (host as { [VIEW]?: View })[VIEW] ?? ((offer) => offer);
}
