/** The functions that one boot of a program offers to the test side, which finds them in `Machine.handle`. */
import type { Host } from "./host.ts";

export type Handle = {
  /** Returns a module's exports, or what a program has returned. Call its functions only in an event of the host. */
  read?: () => unknown;
  /** What each `read` so far offers, since the parts of a composition share a boot. */
  readonly all: (() => Offer)[];
  /** `read` will follow once the program has started. */
  isExpected?: boolean;
  /** A script may call it, so the program need not listen to anything. */
  isScripted?: boolean;
};

/** A symbol, so that no export of a program is taken for it. */
export const PART_PREFIX: unique symbol = Symbol("part");

/** What Seedbed calls of a handle by itself. */
export type Offer = {
  readonly [name: string]: unknown;
  readonly actions?: unknown;
  readonly state?: unknown;
  /**
   * Absent if the test has declared that the actions are meant for Seedbed. Otherwise "presumed", or "foreign" if they
   * are evidently not. Only a given plan calls foreign ones.
   */
  readonly actionsAre?: "presumed" | "foreign";
  /** The test has not declared that `state` is meant for Seedbed. */
  readonly isStatePresumed?: true;
  /** Its `state` passes on any arguments, as the client of an API does, so it may need some. */
  readonly isStateForwarded?: true;
  /** In a composition, the prefix of the program's part, such as "store/". */
  readonly [PART_PREFIX]?: string;
};

/** Handles whose actions and state were registered with Seedbed, as those of Go programs are. */
export const registeredOffers: WeakSet<object> = new WeakSet();

type View = (offer: Offer) => Offer;

const VIEW = Symbol("view");

/** Wrappers copy a Host, but keep its `boot`. */
const handles: WeakMap<Host["boot"], Handle> = new WeakMap();

export function handleOf({ boot }: Pick<Host, "boot">): Handle {
  if (!handles.has(boot)) handles.set(boot, { all: [] });
  return handles.get(boot)!;
}

/** Makes `functions` the handle of this boot, unless it is undefined, and returns it. */
export function offerHandle<T>(host: Host, functions: T): T {
  if (functions !== undefined) offerLazily(host, () => functions);
  return functions;
}

export function offerLazily(host: Host, read: () => unknown): void {
  const view = viewOn(host);
  Object.assign(handleOf(host), { read }).all.push(() => view(Object(read())));
}

/** A copy of the host, whose program's offers pass through `view`, and then through any view that the host has. */
export function withView(host: Host, view: View): Host {
  const outer = viewOn(host);
  return { ...host, ...{ [VIEW]: (offer: Offer) => outer(view(offer)) } };
}

function viewOn(host: Host): View {
  return (host as { [VIEW]?: View })[VIEW] ?? ((offer) => offer);
}
