/**
 * A monitor that checks every response on a watch stream against the log and the stream's requests. A watch may be
 * cancelled only by its client, or by a compaction of revisions that it still needs. While the member runs and the
 * connection is writable, applied changes must be sent within a time bound, even during faults. While the connection is
 * full, no further events may be written to it.
 */
import type { Moment, Monitor, Violation } from "../monitor.ts";
import type { EtcdCommandsMonitor } from "./commands-monitor.ts";
import { eventOf } from "./evidence.ts";
import { DRIFT, type EtcdLimits, type GroupView, type MemberView, slackUsOf } from "./group.ts";
import type { EtcdRecords, EtcdWatchingRecord } from "./record.ts";
import { type Fields, fieldsIn, listOf, numberOf, plain, textOf } from "./requests.ts";
import { Watcher } from "./watcher.ts";

type Stream = {
  readonly member: MemberView;
  readonly connection: number;
  readonly watchers: Map<number, Watcher>;
  /** The requests to create a watch that have no response yet. */
  readonly creations: Fields[];
  readonly cancellations: Set<number>;
  /** Every watch id that the client has tried to cancel, whether or not that watch existed at the time. */
  readonly cancelled: Set<number>;
  isProgressDue: boolean;
  /**
   * The number of progress requests without a response. With a slow engine, a member may respond separately to two
   * requests that both arrived before the first response.
   */
  progressRequests: number;
  isFull: boolean;
  /** The time since which the next response is due, or Infinity if none is due. */
  dueUs: number;
};

const SWEEP_US = 50_000;

export class EtcdStreamsMonitor implements Monitor<EtcdRecords> {
  readonly name: string = "etcd.watch-streams";
  readonly listens: Monitor<EtcdRecords>["listens"] = {
    "etcd.watching": (record, moment) => this.#watching(record, moment),
    "etcd.connection": (record, moment) => this.#changed(record, moment),
    "etcd.asked": (_, { timeUs }) => {
      if (timeUs >= this.#sweptUs + SWEEP_US) this.finish(timeUs);
    },
  };
  readonly violations: Violation[] = [];
  readonly #store: EtcdCommandsMonitor;
  readonly #group: GroupView;
  readonly #limits: EtcdLimits;
  readonly #streams: Map<string, Stream> = new Map();
  #sweptUs = 0;
  #judged = 0;

  constructor(store: EtcdCommandsMonitor, group: GroupView, limits: EtcdLimits) {
    this.#store = store;
    this.#group = group;
    this.#limits = limits;
  }

  judged(): number {
    return this.#judged;
  }

  /** Reports streams whose next response is overdue. Also called during the run. */
  finish(timeUs: number): void {
    this.#sweptUs = timeUs;
    for (const [name, stream] of this.#streams) {
      if (!this.#group.has(stream.member) || !this.#store.isSound) this.#streams.delete(name);
      else this.#report(name, stream, this.#checkDelay(stream, timeUs));
    }
  }

  #checkDelay(stream: Stream, timeUs: number): string | null {
    const { member, creations, cancellations } = stream;
    const { tickUs, eventsPerTurn, progressEveryUs } = this.#limits;
    const watchers = [...stream.watchers.values()];
    const { revision } = this.#store.at(member.applied);
    const started = watchers.filter((watcher) => !watcher.isAheadOf(revision));
    const isResponseDue =
      creations.length > 0 ||
      (stream.isProgressDue && started.length === watchers.length) ||
      cancellations.size > 0 ||
      watchers.some((watcher) => watcher.firstUnsentUpTo(revision) !== null);
    const isNotified = started.some(({ request }) => request["progress_notify"] === true);
    const dueUs = isResponseDue ? timeUs : isNotified ? timeUs + progressEveryUs * (1 + DRIFT) : Infinity;
    stream.dueUs = stream.isFull ? Infinity : Math.min(stream.dueUs, dueUs);
    const waitedUs = timeUs - Math.max(stream.dueUs, member.runningSinceUs);
    let allowedUs = slackUsOf(this.#limits);
    if (waitedUs <= allowedUs) return null;
    // Allow time for catching up. A lagging watcher advances by one batch per tick, even if no event of the batch
    // matches.
    for (let at = Math.min(revision + 1, ...watchers.map(({ next }) => next)); at <= revision; at++)
      allowedUs +=
        tickUs * Math.min(1, (3 * (this.#store.log.changesAt(at)?.length ?? 0)) / eventsPerTurn) * (1 + DRIFT);
    return waitedUs <= allowedUs ? null : `has been sent nothing for ${waitedUs / 1000} ms, though a response is due`;
  }

  #changed({ connection, change }: EtcdRecords["etcd.connection"], { host }: Moment): void {
    for (const [name, stream] of this.#streams) {
      if (stream.member.host !== host || stream.connection !== connection) continue;
      if (change === "drained") stream.isFull = false;
      else this.#streams.delete(name);
    }
  }

  #watching(record: EtcdWatchingRecord, { host, incarnation, timeUs }: Moment): void {
    const member = this.#group.at(host);
    if (member === undefined || !this.#store.isSound || this.violations.length > 0) return;
    if (timeUs >= this.#sweptUs + SWEEP_US) this.finish(timeUs);
    const { connection } = record;
    const name = `${host} ${incarnation} ${connection} ${record.stream}`;
    const known = this.#streams.get(name);
    if ("request" in record) {
      const nothing = { isProgressDue: false, progressRequests: 0, isFull: false, dueUs: Infinity };
      const stream = known ?? {
        member,
        connection,
        watchers: new Map(),
        creations: [],
        cancellations: new Set<number>(),
        cancelled: new Set<number>(),
        ...nothing,
      };
      this.#streams.set(name, stream);
      note(stream, fieldsIn(plain(record.request)));
    } else if (known !== undefined) {
      this.#judged += 1;
      this.#report(name, known, this.#check(known, fieldsIn(plain(record.response))));
      known.dueUs = Infinity;
      known.isFull ||= !record.takesMore;
    }
  }

  #check(stream: Stream, response: Fields): string | null {
    const id = numberOf(response["watch_id"]);
    const revision = numberOf(fieldsIn(response["header"])["revision"]);
    if (revision < this.#store.at(stream.member.applied).revision || revision > this.#store.last.revision)
      return `was sent a response with revision ${revision}, which its member is not at`;
    if (response["created"] === true) return this.#create(stream, response, revision);
    if (id === -1) {
      stream.isProgressDue = false;
      if (stream.progressRequests-- === 0) return "was told of progress without asking";
      return [...stream.watchers.values()].map((watcher) => watcher.progress(revision)).find(Boolean) ?? null;
    }
    const watcher = stream.watchers.get(id);
    if (watcher === undefined) return `was sent a response for watch ${id}, which does not exist`;
    if (response["canceled"] === true) return this.#cancel(stream, id, watcher, numberOf(response["compact_revision"]));
    const events = listOf(response["events"]).map(eventOf);
    // Skip this check with a slow engine, where the member may act on an earlier drain after the connection has filled
    // again.
    if (events.length > 0 && stream.isFull && !watcher.isInResponse && this.#limits.engineUsMax === 0)
      return "was sent more events although its connection is full";
    if (events.length > 0) return watcher.take(events, response["fragment"] === true, this.#limits.responseBytesMax);
    return watcher.request["progress_notify"] === true ? watcher.progress(revision) : "was sent an empty response";
  }

  #create({ creations, watchers }: Stream, response: Fields, revision: number): string | null {
    const request = creations.shift();
    if (request === undefined) return "was told of a watch that it did not ask for";
    const id = numberOf(response["watch_id"]);
    const wanted = numberOf(request["watch_id"]);
    const reason = reasonAgainst(request, wanted !== 0 && watchers.has(wanted));
    const isRefused = response["canceled"] === true;
    if (reason !== textOf(response["cancel_reason"]) || isRefused !== (reason !== "") || isRefused !== (id === -1))
      return `was told ${JSON.stringify(response)} about ${JSON.stringify(request)}`;
    if (isRefused) return null;
    if (id < 0 || watchers.has(id) || (wanted !== 0 && id !== wanted))
      return `was given the wrong id ${id} for a watch`;
    const start = numberOf(request["start_revision"]);
    watchers.set(id, new Watcher(request, start > 0 ? start : revision + 1, this.#store));
    return null;
  }

  #cancel(stream: Stream, id: number, watcher: Watcher, compacted: number): string | null {
    stream.watchers.delete(id);
    stream.cancellations.delete(id);
    if (compacted === 0) return stream.cancelled.has(id) ? null : `lost watch ${id} without a reason`;
    const isCompacted = this.#store.since(stream.member.applied).some((state) => state.compacted === compacted);
    return isCompacted && watcher.next < compacted
      ? null
      : `lost watch ${id} at revision ${watcher.next} to a compaction at ${compacted} that has not overtaken it`;
  }

  #report(name: string, { member: { host } }: Stream, objection: string | null): void {
    if (objection === null) return;
    this.#streams.delete(name);
    this.violations.push({ message: `A stream of watches at ${host} ${objection}.`, host });
  }
}

function note(stream: Stream, { create_request: create, cancel_request: cancel, progress_request }: Fields): void {
  if (create !== undefined) stream.creations.push(fieldsIn(create));
  else if (cancel !== undefined) {
    const id = numberOf(fieldsIn(cancel)["watch_id"]);
    stream.cancelled.add(id);
    if (stream.watchers.has(id)) stream.cancellations.add(id);
  } else if (progress_request !== undefined) {
    stream.isProgressDue = true;
    stream.progressRequests += 1;
  }
}

/** Returns etcd's reason for refusing to create the watch, or "" if the watch must be created. */
function reasonAgainst(request: Fields, isTaken: boolean): string {
  const key = textOf(request["key"]) || "\0";
  const end = textOf(request["range_end"]);
  if (end !== "" && end !== "\0" && end <= key) return "mvcc: watcher range is empty";
  return isTaken ? "mvcc: duplicate watch ID provided on the WatchStream" : "";
}
