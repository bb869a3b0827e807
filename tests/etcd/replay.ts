/** Runs a recorded sequence on our store, and gives both answers to each step after normalization. */
import { METHODS, Handler, type RequestOf } from "../../systems/etcd/handler.ts";
import { EtcdError } from "../../systems/etcd/errors.ts";
import type { Work } from "../../systems/etcd/engine.ts";
import { fromJson, type Json, toJson } from "../../systems/etcd/json.ts";
import { listedHosts } from "../../systems/etcd/listed-hosts.fixture.ts";
import { LocalGroup } from "../../systems/etcd/local-group.fixture.ts";
import { MemoryEngine, pausing } from "../../systems/etcd/memory-engine.ts";
import type { Message } from "../../systems/etcd/messages.ts";
import { Store } from "../../systems/etcd/store.ts";
import { STREAMS, type StreamMethod } from "../../systems/etcd/streams.ts";
import { WatchStream } from "../../systems/etcd/watch.ts";
import { isEqualTtl, Normalizer, normalizeStream, normalizeWatch } from "./normalize.ts";
import { quotaOf } from "./scripted-operations.ts";
import { type Answer, type Call, MemberIds, type Sequence, type Step } from "./step.ts";

export type Compared = { readonly step: Step; readonly theirs: Json; readonly ours: Json };

/** What etcd grants at its default election timeout. */
const TTL_MIN = 2;
const REQUEST_BYTES_MAX = 1536 * 1024;
/** etcd lets a response exceed a request by this. */
const RESPONSE_EXTRA_BYTES = 512 * 1024;

const HOSTS = ["localhost", "127.0.0.2", "127.0.0.3"].map((host, i) => ({
  id: i + 1,
  host,
  raftPort: 2380,
  clientPort: 2379,
}));

class Replay {
  readonly #ids = new MemberIds();
  #nowUs = 0;
  #leaseId = "0";
  #engineCalls = 0;
  readonly #store: Store = new Store({ ttlMin: TTL_MIN, nowUs: () => this.#nowUs });
  readonly #streams: WatchStream[] = [];
  readonly #group: LocalGroup;
  readonly #handler: Handler;
  readonly #started: Map<number, { readonly call: Call; readonly answer: Promise<Answer> }> = new Map();

  constructor(pause: () => Promise<void>, quotaBytes: number) {
    this.#store.lessor.promote(0, 0);
    const counted = (): Promise<void> => {
      this.#engineCalls += 1;
      return pause();
    };
    this.#group = new LocalGroup(this.#store, pausing(new MemoryEngine(), counted), () => this.#settle());
    this.#handler = new Handler(this.#store, this.#group, {
      requestBytesMax: REQUEST_BYTES_MAX,
      operationsMax: 128,
      quotaBytes,
      roster: listedHosts(this.#group, HOSTS),
      nowUs: () => this.#nowUs,
      newLeaseId: () => this.#leaseId,
    });
  }

  /** Until nothing goes on without a new request. */
  async #idle(): Promise<void> {
    for (let before = -1; before !== this.#engineCalls; ) {
      before = this.#engineCalls;
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  *#settle(): Work<void> {
    for (const stream of this.#streams) yield* stream.settle();
  }

  async step(step: Step): Promise<(() => readonly [Call["method"], Answer, Answer] | readonly [Json, Json]) | null> {
    // No two steps began at once.
    this.#nowUs = Math.max(this.#nowUs + 1, step.atMs * 1000);
    switch (step.do) {
      case "call": {
        this.#leaseId = leaseOf(step.answer);
        const answer = await this.#ask({ ...step, request: this.#ids.fill(step) });
        this.#ids.learn(answer);
        return () => [step.method, step.answer, answer];
      }
      case "start":
        this.#started.set(step.id, { call: step, answer: this.#ask(step) });
        await this.#idle();
        return null;
      case "end": {
        const { call, answer } = this.#started.get(step.id)!; // it was started
        const ours = await answer;
        return () => [call.method, step.answer, ours];
      }
      case "watch": {
        const responses = await this.#watch(step.requests);
        return () => [normalizeWatch(step.responses), normalizeWatch(responses)];
      }
      case "stream": {
        const responses = this.#stream(step.method, step.request);
        await this.#idle();
        return () => [normalizeStream(step.method, step.responses), normalizeStream(step.method, responses)];
      }
      case "wait":
        this.#nowUs += step.seconds * 1_000_000;
        await this.#handler.revokeExpired();
        return null;
    }
  }

  async #ask({ method, request }: Call): Promise<Answer> {
    const [asked, answered] = METHODS[method];
    try {
      const answer = await this.#handler.handle(method, fromJson(asked, request) as RequestOf<typeof method>);
      return { ok: toJson(answered, answer as Message<typeof answered>) };
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      return { refused: { code: error.code, message: error.message } };
    }
  }

  #stream(method: StreamMethod, request: Json): readonly Json[] {
    const [asked, answered] = STREAMS[method];
    const responses: Json[] = [];
    void this.#handler.stream(method, fromJson(asked, request), {
      isOpen: () => true,
      send: async (response) => void responses.push(toJson(answered, response)),
    });
    return responses;
  }

  async #watch(requests: readonly Json[]): Promise<readonly Json[]> {
    const responses: Json[] = [];
    const options = { responseBytesMax: REQUEST_BYTES_MAX + RESPONSE_EXTRA_BYTES, eventsPerTurn: 1_000 };
    const stream = new WatchStream(
      this.#store.mvcc,
      options,
      (response) => responses.push(toJson("WatchResponse", response)) > 0,
    );
    this.#streams.push(stream);
    for (const request of requests) await this.#group.read(stream.request(fromJson("WatchRequest", request)));
    return responses;
  }
}

/** The lease that etcd chose for a request without one; a lock has it at the end of its key. */
function leaseOf(answer: Answer): string {
  if (!("ok" in answer)) return "1";
  const { ID, key, leader } = answer.ok as { ID?: string; key?: string; leader?: { lease?: string } };
  if (ID !== undefined) return ID;
  if (leader?.lease !== undefined) return leader.lease;
  const hex = key === undefined ? "" : (atob(key).split("/").at(-1) ?? "");
  return /^[0-9a-f]+$/.test(hex) ? String(BigInt(`0x${hex}`)) : "1";
}

/**
 * Two calls that raced are run in the order that gives etcd's answers, if either does. `pause` comes before each answer of the
 * engine.
 */
export async function replay({ seed, steps }: Sequence, pause: () => Promise<void>): Promise<readonly Compared[]> {
  const order = [...steps];
  let compared = await replayInOrder({ seed, steps: order }, pause);
  for (const [i, { isRacing }] of steps.entries()) {
    if (isRacing !== true) continue;
    const pair = steps.slice(i, i + 2);
    if (compared.filter(({ step }) => pair.includes(step)).every(isEqual)) continue;
    order.splice(i, 2, ...pair.reverse());
    compared = await replayInOrder({ seed, steps: order }, pause);
  }
  return compared;
}

async function replayInOrder(sequence: Sequence, pause: () => Promise<void>): Promise<readonly Compared[]> {
  const run = new Replay(pause, quotaOf(sequence.seed));
  const answers: { step: Step; answer: () => readonly unknown[] }[] = [];
  for (const step of sequence.steps) {
    const answer = await run.step(step);
    if (answer !== null) answers.push({ step, answer });
  }
  // Watches are compared when all has happened.
  const [theirs, ours] = [new Normalizer(), new Normalizer()];
  return answers.map(({ step, answer }) => {
    const given = answer();
    if (given.length === 2) return { step, theirs: given[0] as Json, ours: given[1] as Json };
    const [method, expected, found] = given as readonly [Call["method"], Answer, Answer];
    return { step, theirs: theirs.answer(method, expected), ours: ours.answer(method, found) };
  });
}

export function isEqual({ step, theirs, ours }: Compared): boolean {
  if (step.do === "call" && step.method === "lease/timetolive" && isEqualTtl(theirs, ours)) {
    return textOf({ ...(theirs as object), TTL: 0 }) === textOf({ ...(ours as object), TTL: 0 });
  }
  return textOf(theirs) === textOf(ours);
}

/** With the fields in one order. */
export function textOf(value: Json): string {
  return JSON.stringify(value, (_, inner: unknown) =>
    inner !== null && typeof inner === "object" && !Array.isArray(inner)
      ? Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)))
      : inner,
  );
}
