/** A run as the page works with it: typed columns, and the questions that a reader asks of them. */
import { WRITES, changesState, type HostState } from "../host-states.ts";
import type { PageRole, RunPage } from "../page-data.ts";
import { RecordTexts, SLICE } from "../texts.ts";

export type Span = { readonly fromUs: number; readonly toUs: number };

/** Rows of faults above the lanes; what finds no free one is drawn over the last. */
const FAULT_ROWS_MAX = 8;

export class RunModel {
  readonly page: RunPage;
  /** Filled while the page is already shown. */
  readonly texts: RecordTexts;
  readonly count: number;
  readonly timeUs: Float64Array;
  readonly event: Int32Array;
  readonly host: Int16Array;
  readonly action: Int16Array;
  /** The record that caused this one; -1 when the scenario did it. */
  readonly cause: Int32Array;
  /** By host: its records in order. */
  readonly ofHost: readonly Int32Array[];
  /** By host: what it held itself for, where it reports a role; "down" and "paused" last. */
  readonly roles: readonly (readonly PageRole[])[];
  /** Records whose cause is on another host: messages that arrived. */
  readonly arrows: Int32Array;
  /** Messages that were lost, in order, and the host that each was for. */
  readonly lost: Int32Array;
  readonly lostTo: Int16Array;
  /** By fault: its row, so that faults at one time lie below each other. */
  readonly faultRows: readonly number[];
  /** By host: whether it ever reported an observation or wrote a file. */
  readonly hasState: readonly boolean[];
  /** By kind of record: whether it says something new about its host. */
  readonly #changes: readonly boolean[];
  #effects: Effects | null = null;
  readonly endUs: number;

  constructor(page: RunPage) {
    this.page = page;
    const { records } = page;
    this.count = records.event.length;
    this.texts = new RecordTexts(this.count);
    this.timeUs = new Float64Array(this.count);
    this.event = new Int32Array(this.count);
    this.host = Int16Array.from(records.host);
    this.action = Int16Array.from(records.action);
    this.cause = new Int32Array(this.count);
    let timeUs = 0;
    let event = 0;
    for (let i = 0; i < this.count; i++) {
      timeUs += records.afterUs[i]!;
      event += records.event[i]!;
      this.timeUs[i] = timeUs;
      this.event[i] = event;
      this.cause[i] = records.back[i] === 0 ? -1 : i - records.back[i]!;
    }
    this.endUs = Math.max(page.virtualUs, timeUs, 1);
    this.arrows = this.#arrowsOf();
    this.lost = Int32Array.from(records.lost, ([record]) => record);
    this.lostTo = Int16Array.from(records.lost, ([, host]) => host);
    this.faultRows = rowsOf(page.faults.map(({ startUs, endUs }) => ({ fromUs: startUs, toUs: endUs ?? this.endUs })));
    this.ofHost = this.#byHost();
    this.#changes = page.actions.map(changesState);
    const isState = page.actions.map((action) => action === "host.observe" || WRITES.has(action));
    this.hasState = this.ofHost.map((records) => records.some((i) => isState[this.action[i]!]!));
    const roles: PageRole[][] = page.hosts.map(() => []);
    for (const role of [...page.roles, ...page.away]) roles[role.host]!.push(role);
    this.roles = roles;
  }

  actionOf(i: number): string {
    return this.page.actions[this.action[i]!]!;
  }

  hostOf(i: number): string {
    return this.host[i]! < 0 ? "nemesis" : this.page.hosts[this.host[i]!]!;
  }

  dataOf(i: number): { readonly [key: string]: unknown } {
    return this.texts.dataOf(i);
  }

  /** The first record at or after the time. */
  firstAt(timeUs: number, among?: Int32Array): number {
    let low = 0;
    let high = among?.length ?? this.count;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.timeUs[among === undefined ? middle : among[middle]!]! < timeUs) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The first record of the event, or of the next one that left any. */
  firstOf(event: number): number | null {
    const found = this.event.findIndex((each) => each >= event);
    return found < 0 ? null : found;
  }

  /**
   * From the first cause to the record itself. What a client asked is a beginning: before it there is the client's
   * pause alone.
   */
  chainOf(i: number): number[] {
    const chain = [i];
    for (let at = i; this.actionOf(at) !== "client.invoke" && this.cause[at]! >= 0; ) {
      at = this.cause[at]!;
      chain.push(at);
    }
    return chain.reverse();
  }

  /** The records that this one's event caused, directly. */
  effectsOf(i: number, most: number): number[] {
    this.#effects ??= new Effects(this.event, this.cause);
    return this.#effects.of(i, most);
  }

  /** What a host had shown of itself after record `until`; null while that part of the texts is not there. */
  stateAt(host: number, until: number): HostState | null {
    if (!this.texts.has(until)) return null;
    const states = this.texts.statesBefore(until);
    const records = this.ofHost[host]!;
    for (let place = lowerBound(records, Math.floor(until / SLICE) * SLICE); records[place]! <= until; place++) {
      const i = records[place]!;
      if (this.#changes[this.action[i]!]!) states.add(host, this.actionOf(i), this.timeUs[i]!, this.texts.textOf(i));
    }
    return states.of(host);
  }

  /** The role that the host reported last, or that it was down. */
  roleAt(host: number, timeUs: number): string {
    return this.roles[host]!.findLast((role) => role.fromUs <= timeUs && role.toUs >= timeUs)?.role ?? "";
  }

  /** The last record before this one in which its host showed something new of itself. */
  changeBefore(i: number): number | null {
    const action = this.page.actions.indexOf("host.observe");
    for (let at = i - 1; at >= 0; at--) if (this.host[at] === this.host[i] && this.action[at] === action) return at;
    return null;
  }

  /** Records whose action or data contains the text, in order. */
  search(text: string): Int32Array {
    const wanted = text.toLowerCase();
    const isAction = this.page.actions.map((action) => action.toLowerCase().includes(wanted));
    const isFound = new Uint8Array(this.count);
    let count = 0;
    for (let i = 0; i < this.count; i++) if (isAction[this.action[i]!]!) count += isFound[i] = 1;
    this.texts.search(text, (i) => {
      if (isFound[i] === 0) count += isFound[i] = 1;
    });
    const found = new Int32Array(count);
    for (let i = 0, place = 0; place < count; i++) if (isFound[i] === 1) found[place++] = i;
    return found;
  }

  #arrowsOf(): Int32Array {
    const isNet = this.page.actions.map((action) => action.startsWith("net."));
    const found: number[] = [];
    for (let i = 0; i < this.count; i++) {
      const cause = this.cause[i]!;
      if (cause < 0 || !isNet[this.action[i]!]! || this.event[i - 1] === this.event[i]) continue;
      if (this.host[cause]! >= 0 && this.host[cause] !== this.host[i]) found.push(i);
    }
    return Int32Array.from(found);
  }

  #byHost(): Int32Array[] {
    const sizes = new Int32Array(this.page.hosts.length);
    for (const host of this.host) if (host >= 0) sizes[host]!++;
    const lists = Array.from(sizes, (size) => new Int32Array(size));
    sizes.fill(0);
    for (let i = 0; i < this.count; i++) {
      const host = this.host[i]!;
      if (host >= 0) lists[host]![sizes[host]!++] = i;
    }
    return lists;
  }
}

/** What the events of a run caused, as lists that are threaded through the records. */
class Effects {
  readonly #event: Int32Array;
  /** By the first record of an event: the first record that it caused in another one, plus 1. */
  readonly #first: Int32Array;
  /** By record: the next with the same cause, plus 1. */
  readonly #next: Int32Array;

  constructor(event: Int32Array, cause: Int32Array) {
    this.#event = event;
    this.#first = new Int32Array(event.length);
    this.#next = new Int32Array(event.length);
    for (let i = event.length - 1; i >= 0; i--) {
      if (cause[i]! < 0 || event[cause[i]!] === event[i]) continue;
      const begin = this.#beginOf(cause[i]!);
      this.#next[i] = this.#first[begin]!;
      this.#first[begin] = i + 1;
    }
  }

  of(i: number, most: number): number[] {
    const found: number[] = [];
    for (let at = this.#first[this.#beginOf(i)]!; at > 0 && found.length < most; at = this.#next[at - 1]!)
      found.push(at - 1);
    return found;
  }

  #beginOf(i: number): number {
    let begin = i;
    while (begin > 0 && this.#event[begin - 1] === this.#event[i]) begin--;
    return begin;
  }
}

/** The place of the first that is not less. */
export function lowerBound(sorted: Int32Array, wanted: number): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (sorted[middle]! < wanted) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The first row that is free at the beginning of each span. */
function rowsOf(spans: readonly Span[]): number[] {
  const ends: number[] = [];
  return spans.map(({ fromUs, toUs }) => {
    const free = ends.findIndex((endUs) => endUs <= fromUs);
    const row = Math.min(free < 0 ? ends.length : free, FAULT_ROWS_MAX - 1);
    ends[row] = toUs;
    return row;
  });
}

export function milliseconds(us: number): string {
  return `${(us / 1000).toFixed(us < 10_000_000 ? 3 : 1)} ms`;
}
