/**
 * Releases the native HTTP/2 objects of a killed program. Native code retains open streams, unfinished writes and the
 * callbacks of pending pings, and each of those retains the whole boot. Closing the sessions normally would call into
 * the dead program.
 */
import { eventHooks } from "../../engine/event-hooks.ts";
import { current, perHost } from "../../guards/kit.ts";
import type { Internal } from "../internals.ts";

export type NativeResources = {
  /** Native HTTP/2 sessions that have not been destroyed yet. */
  readonly sessions: Set<object>;
  /**
   * Pending requests that native code will call back. Their properties are deleted when the boot ends, to free its
   * memory.
   */
  readonly requests: Set<object>;
};

const nativeResourcesOf = perHost((): NativeResources => {
  const own = { sessions: new Set<object>(), requests: new Set<object>() };
  eventHooks().afterBoot.push(() => release(own));
  return own;
});

/** Returns the native HTTP/2 objects of the current boot that must be released when it ends. */
export const nativeResources = (): NativeResources => nativeResourcesOf(current()!);

function release({ sessions, requests }: NativeResources): void {
  for (const request of requests) empty(request);
  for (const session of sessions) {
    const streams: Map<number, object> | undefined = hidden(hidden(session, "owner_symbol"), "state")?.["streams"];
    for (const stream of streams?.values() ?? []) {
      const handle = hidden(stream, "kHandle");
      // Once its streams are destroyed, the session can be garbage-collected.
      handle?.["destroy"]();
    }
  }
}

function empty(object: object): void {
  for (const key of Reflect.ownKeys(object)) Reflect.deleteProperty(object, key);
}

/** Returns the property that Node's library stores on `owner` under the private symbol with this description. */
export function hidden(owner: object | undefined, description: string): Internal | undefined {
  const key = Object.getOwnPropertySymbols(owner ?? {}).find((symbol) => symbol.description === description);
  return key === undefined ? undefined : Reflect.get(owner!, key);
}
