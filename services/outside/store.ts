/** The calls that have changed something in an outside service, as one collection for each route. */
import type { Collection, Row } from "../../checkers/states/state.ts";
import { callRoute, membersOf } from "./call.ts";
import type { Done, OutsideService } from "./service.ts";
import type { Snapshot, Store } from "../../servers/store.ts";

type Calls = Snapshot & { readonly done: readonly Done[] };

export class OutsideStore implements Store<Calls> {
  readonly #service: OutsideService;

  constructor(service: OutsideService) {
    this.#service = service;
  }

  async read(): Promise<Calls> {
    const { done } = this.#service;
    const collections = new Map<string, Collection & { readonly rows: Row[] }>();
    for (const { call } of done.filter((each) => each.call.hasEffect)) {
      const { host, path, query, body } = call;
      const name = callRoute(call);
      if (!collections.has(name)) collections.set(name, { name, word: host, isOutside: true, rows: [] });
      const { idempotency_key: _, ...fields } = membersOf(body);
      const content = body === null || membersOf(body) === body ? fields : { body };
      collections.get(name)!.rows.push({ ...(name.includes("*") ? { path } : {}), ...query, ...content });
    }
    return { done, state: [...collections.values()] };
  }

  /** The service also forgets the idempotency keys of the later calls. Its ids go on. */
  async restore({ done }: Calls): Promise<void> {
    this.#service.done = done;
  }
}
