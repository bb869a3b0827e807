/** A member without a group, for tests: its handler, and watches that note what they are sent. */
import { Random } from "../../sim/random.ts";
import { Grammar, type Known } from "../../tests/etcd/grammar.ts";
import { EtcdError } from "./errors.ts";
import { Handler, type Method, METHODS, type RequestOf, type ResponseOf } from "./handler.ts";
import { fromJson } from "./json.ts";
import { listedHosts } from "./listed-hosts.fixture.ts";
import { LocalGroup } from "./local-group.fixture.ts";
import { MemoryEngine, pausing } from "./memory-engine.ts";
import { make, type Message } from "./messages.ts";
import { Store } from "./store.ts";
import { WatchStream } from "./watch.ts";

export class TestMember {
  nowUs = 0;
  readonly engine: MemoryEngine = new MemoryEngine();
  readonly store: Store = new Store({ ttlMin: 2, nowUs: () => this.nowUs });
  readonly group: LocalGroup;
  readonly handler: Handler;
  readonly #streams: WatchStream[] = [];
  #leases = 100;

  constructor() {
    this.store.lessor.promote(0, 0);
    const streams = this.#streams;
    this.group = new LocalGroup(
      this.store,
      pausing(this.engine, () => Promise.resolve()),
      function* () {
        for (const stream of streams) yield* stream.settle();
      },
    );
    this.handler = new Handler(this.store, this.group, {
      requestBytesMax: 1_000_000,
      operationsMax: 128,
      quotaBytes: 1_000_000,
      roster: listedHosts(
        this.group,
        [1, 2].map((id) => ({ id, host: `n${id}`, raftPort: 2380, clientPort: 2379 })),
      ),
      nowUs: () => this.nowUs,
      newLeaseId: () => String(this.#leases++),
    });
  }

  call<M extends Method>(method: M, fields: Partial<RequestOf<M>> = {}): Promise<ResponseOf<M>> {
    return this.handler.handle(method, make(METHODS[method][0], fields) as RequestOf<M>);
  }

  /** What the watch is sent, as it comes. With `eventsPerTurn` it asks for progress at once. */
  async watch(
    fields: Partial<Message<"WatchCreateRequest">>,
    eventsPerTurn?: number,
  ): Promise<Message<"WatchResponse">[]> {
    const responses: Message<"WatchResponse">[] = [];
    const options = { responseBytesMax: 1_000, eventsPerTurn: eventsPerTurn ?? 1_000 };
    const stream = new WatchStream(this.store.mvcc, options, (response) => responses.push(response) > 0);
    this.#streams.push(stream);
    const create_request = make("WatchCreateRequest", { key: "\0", range_end: "\0", ...fields });
    await this.group.read(stream.request(make("WatchRequest", { create_request })));
    if (eventsPerTurn !== undefined)
      await this.group.read(stream.request(make("WatchRequest", { progress_request: {} })));
    return responses;
  }

  /** The next turn of all watches. */
  async settle(): Promise<void> {
    for (const stream of this.#streams) await this.group.read(stream.settle());
  }

  async notifyProgress(): Promise<void> {
    for (const stream of this.#streams) await this.group.read(stream.notifyProgress());
  }

  async restoreFrom(other: TestMember): Promise<void> {
    this.engine.restore(other.engine.checkpoint());
    await this.group.read(this.store.restore());
    this.#leases = other.#leases;
  }
}

/** Puts drawn requests to all members, one after the other; returns the answers of each, refusals by their text. */
export async function drive(members: readonly TestMember[], seed: string, count: number): Promise<unknown[][]> {
  const first = members[0]!; // there is one
  const known: Known = { revision: 1, compacted: 0, leases: new Set() };
  const grammar = new Grammar(new Random(seed, "drive"), known);
  const answers: unknown[][] = members.map(() => []);
  for (let i = 0; i < count; i++) {
    known.revision = first.store.mvcc.revision;
    known.compacted = first.store.mvcc.compacted;
    const { method, request } = grammar.next();
    for (const [place, member] of members.entries()) {
      const asked = fromJson(METHODS[method][0], request) as RequestOf<typeof method>;
      const answer = await member.handler.handle(method, asked).catch((error: unknown) => {
        if (error instanceof EtcdError) return error.message;
        throw error;
      });
      answers[place]!.push({ method, request, answer }); // one list for each member
    }
  }
  return answers;
}
