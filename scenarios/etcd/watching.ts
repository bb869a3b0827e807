/** Runs one watch of a client from a given revision for a given time, and collects what it receives. */
import type { Host } from "../../sim/host.ts";
import type { EtcdStub } from "./stub.ts";
import { follow } from "../../systems/etcd/client-tasks.ts";
import { make, type Message } from "../../systems/etcd/messages.ts";

export type WatchPlan = {
  readonly from: number;
  /** The watch ends early once it has received this revision. 0 means that it runs for all of `forUs`. */
  readonly target: number;
  readonly forUs: number;
  /** The first key of the watched range. If `key` and `range_end` are absent, all keys are watched. */
  readonly key?: string;
  readonly range_end?: string;
  readonly filters?: Message<"WatchCreateRequest">["filters"];
  readonly fragment?: boolean;
  readonly progress_notify?: boolean;
  /** The watch's id on its connection. With 0, the member assigns one. */
  readonly watch_id?: number;
  /** Extra time that `follow` waits for a response before it switches to another member. */
  readonly transferUs?: number;
  /** If true, the watch waits longer for its final progress response, in case its connection has stalled. */
  readonly isPatient?: boolean;
  /** If true, the watch is cancelled explicitly before its connection is closed. */
  readonly isCanceled?: boolean;
  /**
   * Returns the store's newest revision, so that the watch can end when its member lags behind it. A partitioned member
   * reports no error, and just sends nothing. If absent, the watch stays with its member.
   */
  readonly newest?: () => Promise<number>;
};

type Response = Message<"WatchResponse">;

/** How long a watch waits for the response to its final progress request or cancellation. */
const PROGRESS_US = 150_000;
const PATIENT_US = 3_000_000;
/**
 * Interval between queries for the newest revision. A member that has not sent that revision by the next query counts
 * as lagging.
 */
const POLL_US = 100_000;
const BREAKS_PER_MILLION = 300_000;

/** Runs a watch as planned and returns what it received, or null if it could not connect. */
export async function watchFor(host: Host, client: EtcdStub, plan: WatchPlan): Promise<WatchResults | null> {
  const { from: start_revision, target, forUs, watch_id = 0, newest } = plan;
  const create_request = createRequestOf(plan);
  const seen = new WatchResults({ create_request });
  const until = (isDone: () => boolean, limitUs: number): Promise<void> =>
    new Promise((resolve) => {
      if (isDone() || limitUs <= 0) return resolve();
      const timer = host.timers.after(limitUs, resolve);
      seen.onChange = () => {
        if (!isDone()) return;
        timer.cancel();
        resolve();
      };
    });
  const watch = await client.watch(
    create_request,
    (response) => seen.take(response),
    () => seen.close(),
  );
  if (watch === null) return null;
  const isDone = (): boolean => seen.isClosed || (target > 0 && seen.last >= target);
  const deadlineUs = host.clock.monotonicUs() + forUs;
  let expected = 0;
  const isBehind = (): boolean => Math.max(seen.last, start_revision - 1) < expected;
  while (!isDone() && !isBehind() && host.clock.monotonicUs() < deadlineUs) {
    if (newest !== undefined) expected = await newest();
    await until(isDone, Math.min(newest === undefined ? forUs : POLL_US, deadlineUs - host.clock.monotonicUs()));
  }
  const before = seen.progress;
  watch.requestProgress();
  seen.asked["progress_request"] = {};
  await until(() => seen.isClosed || seen.progress > before, PROGRESS_US);
  if (plan.isPatient === true) await until(() => seen.isClosed || seen.isConfirmed, PATIENT_US);
  if (plan.isCanceled === true && !seen.isClosed) {
    watch.cancel();
    seen.asked["cancel_request"] = { watch_id };
    await until(() => seen.isClosed, PROGRESS_US);
  }
  watch.close();
  return seen;
}

/**
 * Runs a watch with the client library's `follow`, which switches between members. All events that it delivers are
 * recorded as one watch.
 */
export async function followFor(host: Host, client: EtcdStub, plan: WatchPlan): Promise<WatchResults> {
  const create = createRequestOf(plan);
  const seen = new WatchResults({ create_request: create, follow: {} });
  const deadlineUs = host.clock.monotonicUs() + plan.forUs;
  const cancelation = await follow(host, stallingBetweenFragments(host, client), {
    create,
    onEvents: (events) => seen.take(make("WatchResponse", { events })),
    lookEveryUs: POLL_US + (plan.transferUs ?? 0),
    isWanted: () => host.clock.monotonicUs() < deadlineUs && (plan.target === 0 || seen.last < plan.target),
  });
  if (cancelation !== null) seen.take(cancelation);
  return seen;
}

/**
 * Wraps a client so that its watches often stop receiving between two fragments. Injected faults rarely hit that
 * moment.
 */
function stallingBetweenFragments({ random }: Host, client: EtcdStub): EtcdStub {
  return {
    call: (method, fields) => client.call(method, fields),
    watch: (create, onResponse, onClose) => {
      let isBroken = false;
      const take = (response: Response): void => {
        if (isBroken) return;
        onResponse(response);
        isBroken = response.fragment && random.chance(BREAKS_PER_MILLION);
      };
      return client.watch(create, take, onClose);
    },
  };
}

function createRequestOf(plan: WatchPlan): Message<"WatchCreateRequest"> {
  const { from: start_revision, key = "\0", range_end = "\0", filters = [] } = plan;
  const { fragment = false, progress_notify = false, watch_id = 0 } = plan;
  return { key, range_end, start_revision, filters, fragment, progress_notify, watch_id, prev_kv: true };
}

/** Collects the responses that a watch receives. */
export class WatchResults {
  /** The events of each response. A fragmented response is reassembled, and appears only once it is complete. */
  readonly responses: Response["events"][] = [];
  /** The revision of the last event received, or 0. */
  last = 0;
  /** The revision up to which the member has reported that all events were sent, or 0. */
  progress = 0;
  /** The compacted revision if a compaction cancelled the watch, and otherwise 0. */
  compacted = 0;
  isClosed = false;
  /** True once the member has responded to a progress request. */
  isConfirmed = false;
  /** The watch requests that were sent to the member, one of each kind. */
  readonly asked: { [request: string]: object };
  onChange: () => void = () => undefined;
  #parts: Response["events"] = [];

  constructor(asked: { [request: string]: object }) {
    this.asked = asked;
  }

  take({ events, fragment, watch_id, created, canceled, header, compact_revision }: Response): void {
    if (this.isClosed) return;
    this.#parts = [...this.#parts, ...events];
    if (fragment) return;
    if (this.#parts.length > 0) {
      this.responses.push(this.#parts);
      this.last = Math.max(this.last, this.#parts.at(-1)?.kv?.mod_revision ?? 0);
    } else if (watch_id === -1 || (!created && !canceled)) this.progress = header?.revision ?? 0;
    this.#parts = [];
    this.isConfirmed ||= watch_id === -1;
    if (canceled) this.compacted = compact_revision;
    this.isClosed = canceled;
    this.onChange();
  }

  close(): void {
    this.isClosed = true;
    this.onChange();
  }
}
