/**
 * What HTTP/2 leaves when its program is killed. Native code holds open streams, unfinished writes and the callbacks of
 * unanswered pings, and each of them holds the whole boot. Closing the sessions as Node does would call the dead
 * program.
 */
import { eventHooks } from "../../engine/event-hooks.ts";
import { current, perHost } from "../../guards/kit.ts";
import type { Internal } from "../internals.ts";

export type Remains = {
  /** Native sessions that are not destroyed. */
  readonly sessions: Set<object>;
  /** Objects through which native code will call back. They lose all their properties. */
  readonly requests: Set<object>;
};

const remainsOf = perHost((): Remains => {
  const own = { sessions: new Set<object>(), requests: new Set<object>() };
  eventHooks().afterBoot.push(() => release(own));
  return own;
});

/** Of the boot whose event runs now. */
export const remains = (): Remains => remainsOf(current()!);

function release({ sessions, requests }: Remains): void {
  for (const request of requests) empty(request);
  for (const session of sessions) {
    const streams: Map<number, object> | undefined = hidden(hidden(session, "owner_symbol"), "state")?.["streams"];
    for (const stream of streams?.values() ?? []) {
      const handle = hidden(stream, "kHandle");
      // Without its streams a session is collected like any object.
      handle?.["destroy"]();
    }
  }
}

function empty(object: object): void {
  for (const key of Reflect.ownKeys(object)) Reflect.deleteProperty(object, key);
}

/** What Node's library keeps under a symbol of its own. */
export function hidden(owner: object | undefined, description: string): Internal | undefined {
  const key = Object.getOwnPropertySymbols(owner ?? {}).find((symbol) => symbol.description === description);
  return key === undefined ? undefined : Reflect.get(owner!, key);
}
