/** The functions that one boot of a program offers to the test side, which finds them in `Machine.handle`. */
import type { Host } from "./host.ts";

export type Handle = {
  /** Returns a module's exports, or what a program has returned. Call its functions only in an event of the host. */
  read?: () => unknown;
  /** Each `read` so far, since the parts of a composition share a boot. */
  readonly all: (() => unknown)[];
  /** `read` will follow once the program has started. */
  isExpected?: boolean;
  /** A script may call it, so the program need not listen to anything. */
  isScripted?: boolean;
};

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
  Object.assign(handleOf(host), { read }).all.push(read);
}
