/**
 * Presents the calls that changed something in an outside service as a data store, with one collection for each route.
 */
import { isDeepStrictEqual } from "node:util";
import type { Collection, Row } from "../../checkers/states/state.ts";
import { callRoute, membersOf } from "./call.ts";
import type { ExecutedCall, OutsideService } from "./service.ts";
import type { Snapshot, Store } from "../../servers/store.ts";

type Calls = Snapshot & { readonly done: readonly ExecutedCall[] };

export class OutsideStore implements Store<Calls> {
  readonly #service: OutsideService;

  constructor(service: OutsideService) {
    this.#service = service;
  }

  async read(): Promise<Calls> {
    const { done } = this.#service;
    const collections = new Map<string, Collection & { readonly rows: Row[] }>();
    for (const { call } of effectsOf(done)) {
      const { host, path, query, body } = call;
      const name = callRoute(call);
      if (!collections.has(name)) collections.set(name, { name, word: host, isOutside: true, rows: [] });
      const { idempotency_key: _, ...fields } = membersOf(body);
      const content = body === null || membersOf(body) === body ? fields : { body };
      collections.get(name)!.rows.push({ ...(name.includes("*") ? { path } : {}), ...query, ...content });
    }
    return { done, state: [...collections.values()] };
  }

  /**
   * Restores an earlier list of calls. The service thereby forgets the idempotency keys of later calls, but does not
   * reuse their ids.
   */
  async restore({ done }: Calls): Promise<void> {
    this.#service.done = done;
  }
}

/**
 * Returns the calls whose effects remain. Identical PUTs or DELETEs count once (RFC 9110, 9.2.2), and a PUT and a
 * DELETE of one resource undo each other. If a response sets `hasEffect: true`, every such call counts.
 */
function effectsOf(done: readonly ExecutedCall[]): ExecutedCall[] {
  const byResource = new Map<string | ExecutedCall, ExecutedCall[]>();
  for (const each of done.filter(({ call }) => call.hasEffect)) {
    const { method, host, path, query, body } = each.call;
    const isIdempotent = ["PUT", "DELETE"].includes(method) && each.response.hasEffect === undefined;
    const resource = isIdempotent ? JSON.stringify([host, path, query]) : each;
    const remains = ({ call }: ExecutedCall): boolean => call.method === method && !isDeepStrictEqual(call.body, body);
    byResource.set(resource, [...(byResource.get(resource) ?? []).filter(remains), each]);
  }
  return [...byResource.values()].flat();
}
