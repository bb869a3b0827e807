/**
 * A tape holds the random outcomes of a run by their subject and time, instead of by their number in a sequence. Each
 * draw takes an unused entry of its kind from about its time, so a removed operation takes only its own draws away. A
 * draw without an entry gets a plain outcome: no loss, and the median latency.
 *
 * An entry holds random bits, which the settings and faults of the run interpret as they do the seed's. Its shift is
 * limited to the range of the latency. So every run on a tape is one that some seed could have produced.
 */
import { PURPOSE } from "./kernel.ts";

/**
 * `shiftUs` is added to the latency of a packet or a disk operation that begins earlier or later than it first did, so
 * that it ends as it did then. `print` is a hash of its contents. `draws` are pairs of a purpose and its 32 bits.
 */
export type TapeEntry = readonly [timeUs: number, shiftUs: number, print: number, ...draws: number[]];

/** The random outcomes that a shrunk run depends on (docs/reference/store.md). */
export type TapeData = {
  /** The version of the format. */
  readonly format: 1;
  /** For each kind of draw, its entries in the order of time. Without them, the seed decides. */
  readonly entries?: { readonly [kind: string]: readonly TapeEntry[] };
  /** Keeps a program's new random numbers apart from those of earlier recordings. */
  readonly generation: number;
  /** The seeds of the `reseeds` that the recorded run had. After any other reseed, the seed decides. */
  readonly reseeds?: readonly string[];
  /**
   * The resolved input gets a new tape, with an entry for every draw. That tape has "near", with which a draw may also
   * take a later entry. Stored repros have neither.
   */
  readonly recording?: "exact" | "near";
};

/** An entry is taken within this time, and keeps its end within the shorter one. */
const REACH_US = 120_000;
export const SHIFT_US_MAX = 50_000;
/** An entry with other contents counts as this much further away. */
const UNLIKE_US = 25_000;
/** The low bits are set, because some outcomes test them for zero. */
const MEDIAN = 0x8000_ffff;
const HIGHEST = 0xffff_ffff;

/** The position of the first purpose in an entry. */
export const DRAWS_AT = 3;
/** The kind of the times at which the priorities of simultaneous events change. */
export const TIES = "ties";
/** Begins the kind of a program's own random numbers. */
export const RANDOM = "random/";

export class Tape {
  /** The latencies that the entries of a stored tape have set so far. */
  readonly latencies: { readonly kind: string; readonly timeUs: number; readonly us: number }[] = [];
  readonly #data: TapeData;
  /** Undefined while the seed decides. */
  #given: TapeData["entries"];
  /** The entry of the packet or the disk operation that is drawing now. */
  #open: number[] | null = null;
  readonly #entries: Map<string, number[][]> = new Map();
  readonly #reseeds: string[] = [];
  readonly #used: Set<TapeEntry> = new Set();
  /** The open entry was taken at its own time, so its shift is the stored one. */
  #isExact = false;
  #kind = "";
  #limited = 0;

  constructor(data: TapeData) {
    this.#data = data;
    this.#given = data.entries;
  }

  /** The tape that repeats this run. */
  get resolved(): TapeData {
    if (this.#data.recording === undefined) return this.#data;
    const entries = Object.fromEntries(this.#entries) as unknown as NonNullable<TapeData["entries"]>;
    return { format: 1, entries, generation: this.#data.generation + 1, reseeds: this.#reseeds, recording: "near" };
  }

  /** What the run did not do as a stored tape asks. */
  get unused(): string[] {
    if (this.#data.recording !== undefined || this.#given === undefined) return [];
    const left = Object.values(this.#given).reduce((sum, { length }) => sum + length, -this.#used.size);
    return [
      ...(left > 0 ? [`tape: the run made no random choice for ${left} of its entries`] : []),
      ...(this.#limited > 0 ? [`tape: the scenario does not allow ${this.#limited} of its latencies`] : []),
    ];
  }

  /** When the priorities of simultaneous events change. Null while the seed decides. */
  get changesUs(): number[] | null {
    return this.#given === undefined ? null : (this.#given[TIES] ?? []).map(([timeUs]) => timeUs);
  }

  reseed(seed: string): void {
    this.#reseeds.push(seed);
    if (this.#data.reseeds?.includes(seed) !== true) this.#given = undefined;
  }

  /** Calls `draw`, whose outcomes all belong to one entry. */
  within<T>(kind: string, print: number, nowUs: number, draw: () => T): T {
    const outer = this.#open;
    // The outcomes of a fault that is absent now are kept as well: it may reach this packet in a later attempt.
    const [timeUs = nowUs, shiftUs = 0, , ...draws] = this.#take(kind, print, nowUs) ?? [];
    const dueUs = timeUs + shiftUs - nowUs;
    this.#isExact = timeUs === nowUs;
    this.#kind = kind;
    this.#open = [nowUs, draws.length > 0 && Math.abs(dueUs) <= SHIFT_US_MAX ? dueUs : 0, print, ...draws];
    if (!this.#entries.has(kind)) this.#entries.set(kind, []);
    this.#entries.get(kind)!.push(this.#open);
    try {
      return draw();
    } finally {
      this.#open = outer;
    }
  }

  /** The latency of the open entry with its shift, within the range that could have been drawn. */
  shifted(drawnUs: number, { minUs, maxUs }: { readonly minUs: number; readonly maxUs: number }): number {
    const entry = this.#open!;
    const us = Math.max(minUs, Math.min(maxUs, drawnUs + entry[1]!));
    if (this.#isExact && us !== drawnUs + entry[1]!) this.#limited++;
    entry[1] = us - drawnUs;
    if (this.#data.recording === undefined && entry.length > DRAWS_AT)
      this.latencies.push({ kind: this.#kind, timeUs: entry[0]!, us });
    return us;
  }

  /** `drawn` is the outcome of the seed. */
  outcome(consumer: string, purpose: number, drawn: number, nowUs: number): number {
    const bits = (): number => this.#bits(purpose, this.#given === undefined ? drawn : null);
    if (this.#open !== null && isOfEntry(purpose)) return bits();
    if (!isMovable(purpose)) return drawn;
    // The number of a connection or a boot depends on the earlier ones.
    return this.within(`${consumer.replace(/\/\d+(?=\/|$)/, "")} ${purpose}`, 0, nowUs, bits);
  }

  /** A program's own number. A new one must be random, since it may be an id, and the seed's may be on the tape. */
  random(host: string, drawn: number, nowUs: number, fresh: (generation: number, ordinal: number) => number): number {
    const ordinal = this.#entries.get(RANDOM + host)?.length ?? 0;
    const otherwise = this.#given === undefined ? drawn : fresh(this.#data.generation, ordinal);
    return this.within(RANDOM + host, 0, nowUs, () => this.#bits(PURPOSE.tape, otherwise));
  }

  /** A plain outcome is not recorded, so that an entry without draws is one that the tape does not need. */
  #bits(purpose: number, otherwise: number | null): number {
    const entry = this.#open!;
    for (let i = DRAWS_AT; i < entry.length; i += 2) if (entry[i] === purpose) return entry[i + 1]!;
    // With the median, a link that loses most packets would lose them all.
    if (otherwise === null) return purpose === PURPOSE.netLoss || purpose === PURPOSE.netCorrupt ? HIGHEST : MEDIAN;
    entry.push(purpose, otherwise);
    return otherwise;
  }

  /** A stored tape has gaps, so there a draw must not take the entry of a later one. */
  #take(kind: string, print: number, nowUs: number): TapeEntry | null {
    const entries = this.#given !== undefined && Object.hasOwn(this.#given, kind) ? this.#given[kind]! : [];
    const aheadUs = this.#data.recording === "near" ? REACH_US : 0;
    let low = 0;
    for (let high = entries.length; low < high; ) {
      const middle = (low + high) >> 1;
      if (entries[middle]![0] < nowUs - REACH_US) low = middle + 1;
      else high = middle;
    }
    let best: TapeEntry | null = null;
    let least = Infinity;
    for (let i = low; i < entries.length && least > 0; i++) {
      const entry = entries[i]!;
      if (entry[0] > nowUs + Math.min(least, aheadUs)) break;
      const apartUs = Math.abs(entry[0] - nowUs);
      const isLike = entry[2] === print;
      const distance = apartUs === 0 ? Number(!isLike) : 2 + apartUs + (isLike ? 0 : UNLIKE_US);
      if (distance >= least || this.#used.has(entry)) continue;
      best = entry;
      least = distance;
    }
    if (best !== null) this.#used.add(best);
    return best;
  }
}

/** The form of a recorded tape that a repro stores. It gives the same run, and has only the entries that this needs. */
export function storedTape({ recording: _, entries = {}, ...tape }: TapeData): TapeData {
  const kinds = Object.entries(entries).map(([kind, all]): [string, TapeEntry[]] => {
    // An entry without draws keeps its packet from taking the entry of another that is sent at the same time.
    const timesUs = new Set(all.flatMap((entry) => (entry.length > DRAWS_AT || kind === TIES ? entry[0] : [])));
    return [kind, all.filter(([timeUs]) => timesUs.has(timeUs))];
  });
  return { ...tape, entries: Object.fromEntries(kinds.filter(([, { length }]) => length > 0)) };
}

/** Whether the outcome belongs to the packet or the disk operation that is drawing. */
function isOfEntry(purpose: number): boolean {
  if (purpose === PURPOSE.netSegment || purpose === PURPOSE.netCorruptBits) return false;
  const isOfPacket = purpose >= PURPOSE.netLoss && purpose <= PURPOSE.netDuplicateDelay;
  return isOfPacket || purpose === PURPOSE.diskLatency || purpose === PURPOSE.diskLatencyTail;
}

const MOVABLE: readonly number[] = [
  PURPOSE.netSegment,
  PURPOSE.netCorruptBits,
  PURPOSE.netLastWrites,
  PURPOSE.buggifyVisit,
];

/** False for an outcome whose address no removal changes. */
function isMovable(purpose: number): boolean {
  return MOVABLE.includes(purpose) || (purpose >= PURPOSE.diskLatency && purpose < PURPOSE.diskListing);
}

/** Whether a tape can hold the outcome. */
export function isOnTape(purpose: number): boolean {
  return isOfEntry(purpose) || isMovable(purpose) || purpose === PURPOSE.tape;
}

const PRINTED_MAX = 400;

/** A hash of a message without its counters: digits count only as part of a word, such as "v17". */
export function printOf(content: string | Uint8Array): number {
  let hash = 0;
  let isInWord = false;
  for (let i = 0; i < Math.min(content.length, PRINTED_MAX); i++) {
    const code = typeof content === "string" ? content.charCodeAt(i) : content[i]!;
    const isLetter = (code | 32) >= 97 && (code | 32) <= 122;
    isInWord = isLetter || (isInWord && code >= 48 && code <= 57);
    if (isInWord) hash = Math.imul(hash ^ code, 0x01000193);
  }
  return hash;
}
