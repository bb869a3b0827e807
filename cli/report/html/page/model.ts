/**
 * The in-memory model of a run in the HTML report: the trace records as typed arrays, with the queries that the views
 * need.
 */
import { changesState, type HostStates } from "../host-states.ts";
import { ENTRY_US, type PageRole, type RunPage } from "../page-data.ts";
import { RecordTexts, SLICE } from "../texts.ts";

export type Span = { readonly fromUs: number; readonly toUs: number };

/** Maximum number of fault rows above the lanes. A fault that finds no free row is drawn in the last row. */
const FAULT_ROWS_MAX = 8;

export class RunModel {
  readonly page: RunPage;
  /** The data of the records. It is unpacked in slices after the page is first rendered. */
  readonly texts: RecordTexts;
  readonly count: number;
  readonly timeUs: Float64Array;
  readonly event: Int32Array;
  readonly host: Int16Array;
  readonly action: Int16Array;
  /**
   * For each record, the index of the record that caused it, or -1 if the scenario caused it or the cause is not in the
   * page.
   */
  readonly cause: Int32Array;
  /** For each host, the indexes of its records in order. */
  readonly ofHost: readonly Int32Array[];
  /** For each host, the time spans of its reported roles, followed by the spans in which it was "down" or "paused". */
  readonly roles: readonly (readonly PageRole[])[];
  /** The indexes of the records of message arrivals, that is, network records whose cause is on another host. */
  readonly arrows: Int32Array;
  /** The indexes of the records of lost messages, in order. `lostTo` has the destination host of each. */
  readonly lost: Int32Array;
  readonly lostTo: Int16Array;
  /** For each fault, the row in which it is drawn. Faults that overlap in time get different rows. */
  readonly faultRows: readonly number[];
  /** For each action index, whether a record with that action changes its host's tracked state. */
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
    const roles: PageRole[][] = page.hosts.map(() => []);
    for (const role of [...page.roles, ...page.away]) roles[role.host]!.push(role);
    this.roles = roles;
  }

  actionOf(i: number): string {
    return this.page.actions[this.action[i]!]!;
  }

  hostOf(i: number): string {
    if (this.host[i]! < 0) return "nemesis";
    // Several processes of a recorded history may share a lane.
    const process = this.page.history && this.dataOf(i)["process"];
    return process === undefined ? this.page.hosts[this.host[i]!]! : `process ${process}`;
  }

  /** False for a recorded history without times, whose axis counts entries. */
  get hasTimes(): boolean {
    return this.page.history?.hasTimes !== false;
  }

  /** Formats a position on the time axis. */
  timeText(us: number): string {
    return this.hasTimes ? milliseconds(us) : `entry ${Math.round(us / ENTRY_US)}`;
  }

  dataOf(i: number): { readonly [key: string]: unknown } {
    return this.texts.dataOf(i);
  }

  /**
   * Returns the index of the first record at or after `timeUs`. If `among` is given, searches those records and returns
   * an index into `among`.
   */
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

  /** Returns the first record of the event, or of the next event that has records. Null if there is none. */
  firstOf(event: number): number | null {
    const found = lowerBound(this.event, event);
    return found < this.count ? found : null;
  }

  /**
   * Returns the causal chain of record `i`, from the first cause to the record itself. The chain starts at a client's
   * invocation if it has one, because only the client's pause precedes that.
   */
  chainOf(i: number): number[] {
    const chain = [i];
    for (let at = i; this.actionOf(at) !== "client.invoke" && this.cause[at]! >= 0; ) {
      at = this.cause[at]!;
      chain.push(at);
    }
    return chain.reverse();
  }

  /** Returns up to `most` records that the event of record `i` caused directly. */
  effectsOf(i: number, most: number): number[] {
    this.#effects ??= new Effects(this.event, this.cause);
    return this.#effects.of(i, most);
  }

  /** Returns the records of the effects of the fault that record `i` injects or ends, such as the messages that it dropped. */
  faultEffectsOf(i: number): number[] {
    const { fault } = this.dataOf(i);
    const action = this.page.actions.indexOf("nemesis.effect");
    const found: number[] = [];
    for (let at = this.action.indexOf(action); at >= 0; at = this.action.indexOf(action, at + 1)) {
      if (this.dataOf(at)["fault"] !== fault) continue;
      let next = at;
      while (this.action[next] === action) next++;
      const isAffected = this.event[next] === this.event[at] && /^net\.(drop|hold|late)$/.test(this.actionOf(next));
      found.push(isAffected ? next : at);
    }
    return found;
  }

  /**
   * Returns the index of the record after which the hosts' states show the effect of record `i`. For an observation or
   * a disk operation, that is `i` itself. For any other record, it is the last record of the same event.
   */
  settledAt(i: number): number {
    const action = this.actionOf(i);
    if (action === "host.observe" || (action.startsWith("disk.") && changesState(action))) return i;
    return lowerBound(this.event, this.event[i]! + 1) - 1;
  }

  /** Returns the hosts' states after the record `until`, or null if that record's data has not been unpacked yet. */
  statesAfter(until: number): HostStates | null {
    if (!this.texts.has(until)) return null;
    const states = this.texts.statesBefore(until);
    for (let i = Math.floor(until / SLICE) * SLICE; i <= until; i++)
      if (this.#changes[this.action[i]!]! && this.host[i]! >= 0)
        states.add(this.host[i]!, this.actionOf(i), this.timeUs[i]!, this.texts.textOf(i));
    return states;
  }

  /** Returns the last observation record of the same host before record `i`, or null if there is none. */
  changeBefore(i: number): number | null {
    const action = this.page.actions.indexOf("host.observe");
    for (let at = i - 1; at >= 0; at--) if (this.host[at] === this.host[i] && this.action[at] === action) return at;
    return null;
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

/** An index from each event to the records that it caused, stored as linked lists in two arrays. */
class Effects {
  readonly #event: Int32Array;
  /**
   * The list heads, indexed by an event's first record: 1 plus the index of the first record that the event caused in
   * another event, or 0 if there is none.
   */
  readonly #first: Int32Array;
  /** For each record, 1 plus the index of the next record caused by the same event, or 0 at the end of the list. */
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

/** Returns the index of the first element that is not less than `wanted`, by binary search. */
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

/** Assigns each span to the first row that is free at the span's start. */
function rowsOf(spans: readonly Span[]): number[] {
  const ends: number[] = [];
  return spans.map(({ fromUs, toUs }) => {
    const free = ends.findIndex((endUs) => endUs < fromUs);
    const row = Math.min(free < 0 ? ends.length : free, FAULT_ROWS_MAX - 1);
    ends[row] = toUs;
    return row;
  });
}

export function milliseconds(us: number): string {
  return `${(us / 1000).toFixed(us < 10_000_000 ? 3 : 1)} ms`;
}
