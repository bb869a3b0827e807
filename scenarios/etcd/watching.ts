/** One watch of a client, from a revision on, for some time; and what it was sent. */
import type { Host } from "../../sim/host.ts";
import type { EtcdStub } from "./stub.ts";
import { follow } from "../../systems/etcd/client-tasks.ts";
import { make, type Message } from "../../systems/etcd/messages.ts";

export type WatchPlan = {
  readonly from: number;
  /** It may end before its time once it has seen this revision; 0: it may not. */
  readonly target: number;
  readonly forUs: number;
  /** Everything when absent. */
  readonly key?: string;
  readonly range_end?: string;
  readonly filters?: Message<"WatchCreateRequest">["filters"];
  readonly fragment?: boolean;
  readonly progress_notify?: boolean;
  /** Its number on the connection; 0: the member gives it one. */
  readonly watch_id?: number;
  /** How much longer `follow` waits for a response before it leaves a member. */
  readonly transferUs?: number;
  /** At its end it waits for a connection that has stalled. */
  readonly isPatient?: boolean;
  /** At its end it is cancelled before the connection is closed. */
  readonly isCanceled?: boolean;
  /**
   * Asks for the newest revision. A member that is cut off goes on as if nothing happened: who must not miss anything
   * compares, and leaves one that is behind. Absent: it stays.
   */
  readonly newest?: () => Promise<number>;
};

type Response = Message<"WatchResponse">;

/** How long a watch waits for the word that it has seen everything. */
const PROGRESS_US = 150_000;
const PATIENT_US = 3_000_000;
/** Between two questions for the newest revision: a member that has not sent by now what was there before is behind. */
const LOOK_US = 100_000;
const BREAKS_PER_MILLION = 300_000;

/** Null: there was no connection. */
export async function watchFor(host: Host, client: EtcdStub, plan: WatchPlan): Promise<Seen | null> {
  const { from: start_revision, target, forUs, watch_id = 0, newest } = plan;
  const create_request = createRequestOf(plan);
  const seen = new Seen({ create_request });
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
    await until(isDone, Math.min(newest === undefined ? forUs : LOOK_US, deadlineUs - host.clock.monotonicUs()));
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
 * The same by the client's own `follow`, which goes from member to member: all that it hands on counts as one watch.
 */
export async function followFor(host: Host, client: EtcdStub, plan: WatchPlan): Promise<Seen> {
  const create = createRequestOf(plan);
  const seen = new Seen({ create_request: create, follow: {} });
  const deadlineUs = host.clock.monotonicUs() + plan.forUs;
  const cancelation = await follow(host, brittle(host, client), {
    create,
    onEvents: (events) => seen.take(make("WatchResponse", { events })),
    lookEveryUs: LOOK_US + (plan.transferUs ?? 0),
    isWanted: () => host.clock.monotonicUs() < deadlineUs && (plan.target === 0 || seen.last < plan.target),
  });
  if (cancelation !== null) seen.take(cancelation);
  return seen;
}

/** Its watches often break between two fragments, where faults hardly ever strike. */
function brittle({ random }: Host, client: EtcdStub): EtcdStub {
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

/** What a watch was sent. */
export class Seen {
  /** The events of each response; one that came in parts is put together, and left out while parts are missing. */
  readonly responses: Response["events"][] = [];
  /** The revision of the last event. */
  last = 0;
  /** Up to where the member said that everything was sent. */
  progress = 0;
  /** Where the log begins for whoever was overtaken by a compaction. */
  compacted = 0;
  isClosed = false;
  /** The member has answered a request for progress. */
  isConfirmed = false;
  /** What the member was asked for, each kind of request once. */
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
