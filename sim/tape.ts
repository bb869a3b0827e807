/**
 * A tape stores the random outcomes of a run by their subject and time, instead of by their position in a sequence.
 * Each draw takes an unused entry of the same kind from about the same time, so removing an operation removes only that
 * operation's draws. A draw without an entry gets a default outcome: no loss, and the median latency.
 *
 * An entry holds random bits, which the run's settings and faults interpret just like bits from the seed. An entry's
 * shift cannot move a latency out of its range. Every run on a tape is therefore one that some seed could have
 * produced.
 */
import { PURPOSE } from "./kernel.ts";

/**
 * The recorded draws for one subject, such as a packet or a disk operation. `shiftUs` is added to its latency if it
 * begins earlier or later than in the original run, so that it still ends at the original time. `fingerprint` is a hash
 * of its contents. `draws` holds pairs of a purpose and its 32 random bits.
 */
export type TapeEntry = readonly [timeUs: number, shiftUs: number, fingerprint: number, ...draws: number[]];

/** The random outcomes that a shrunk run depends on (docs/reference/store.md). */
export type TapeData = {
  /** The version of the format. */
  readonly format: 1;
  /** For each kind of draw, its entries in order of time. If absent, all outcomes come from the seed. */
  readonly entries?: { readonly [kind: string]: readonly TapeEntry[] };
  /**
   * Counts how often the tape has been recorded. It keys the new random numbers of programs, so that they differ from
   * those of earlier recordings.
   */
  readonly generation: number;
  /**
   * The seeds to which the recorded run switched through `reseeds`. After a switch to any other seed, the tape's
   * entries are ignored.
   */
  readonly reseeds?: readonly string[];
  /**
   * If set, the run records a new tape, with an entry for every draw, into its resolved input. The new tape has "near",
   * which also lets a draw take an entry from a later time. Stored repros omit this field.
   */
  readonly recording?: "exact" | "near";
};

/**
 * Maximum distance in time between a draw and the tape entry that it takes. Within `SHIFT_US_MAX`, the entry also keeps
 * its original completion time.
 */
const REACH_US = 120_000;
export const SHIFT_US_MAX = 50_000;
/**
 * Penalty that is added to the distance in time of a tape entry whose contents differ from those of the current packet
 * or operation.
 */
const UNLIKE_US = 25_000;
/**
 * The default 32-bit outcome for a draw without a tape entry, near the median. Its low bits are set, because some
 * decisions test them for zero.
 */
const MEDIAN = 0x8000_ffff;
const HIGHEST = 0xffff_ffff;

/** The index in a `TapeEntry` at which the pairs of purpose and bits begin. */
export const DRAWS_AT = 3;
/** The kind of the tape entries that record when the priorities of simultaneous events change. */
export const TIES = "ties";
/** The prefix of the kinds of tape entries that record a program's own random numbers. */
export const RANDOM = "random/";

export class Tape {
  readonly #data: TapeData;
  /** The tape entries from which this run takes its outcomes. Undefined if outcomes come from the seed. */
  #given: TapeData["entries"];
  /** The entry that is being recorded for the current packet or disk operation, or null outside `within`. */
  #open: number[] | null = null;
  readonly #entries: Map<string, number[][]> = new Map();
  readonly #reseeds: string[] = [];
  readonly #used: Set<TapeEntry> = new Set();
  /** True if the current entry was taken at exactly its recorded time, so that its shift is the stored one. */
  #isExact = false;
  #limited = 0;

  constructor(data: TapeData) {
    this.#data = data;
    this.#given = data.entries;
  }

  /** The tape that reproduces this run: the new recording if one was requested, and otherwise the given tape. */
  get resolved(): TapeData {
    if (this.#data.recording === undefined) return this.#data;
    const entries = Object.fromEntries(this.#entries) as unknown as NonNullable<TapeData["entries"]>;
    return { format: 1, entries, generation: this.#data.generation + 1, reseeds: this.#reseeds, recording: "near" };
  }

  /**
   * Messages about the parts of a stored tape that the run did not follow: unused entries, and latencies outside the
   * scenario's range.
   */
  get unused(): string[] {
    if (this.#data.recording !== undefined || this.#given === undefined) return [];
    const left = Object.values(this.#given).reduce((sum, { length }) => sum + length, -this.#used.size);
    return [
      ...(left > 0 ? [`tape: the run made no random choice for ${left} of its entries`] : []),
      ...(this.#limited > 0 ? [`tape: the scenario does not allow ${this.#limited} of its latencies`] : []),
    ];
  }

  /** The recorded times at which the priorities of simultaneous events change. Null if outcomes come from the seed. */
  get changesUs(): number[] | null {
    return this.#given === undefined ? null : (this.#given[TIES] ?? []).map(([timeUs]) => timeUs);
  }

  reseed(seed: string): void {
    this.#reseeds.push(seed);
    if (this.#data.reseeds?.includes(seed) !== true) this.#given = undefined;
  }

  /** Calls `draw` with one tape entry open, so that all its outcomes are read from and recorded in that entry. */
  within<T>(kind: string, fingerprint: number, nowUs: number, draw: () => T): T {
    const outer = this.#open;
    // Copy all of the entry's draws, even those of a fault that is now absent. That fault may affect this packet in a
    // later shrinking attempt.
    const [timeUs = nowUs, shiftUs = 0, , ...draws] = this.#take(kind, fingerprint, nowUs) ?? [];
    const dueUs = timeUs + shiftUs - nowUs;
    this.#isExact = timeUs === nowUs;
    this.#open = [nowUs, draws.length > 0 && Math.abs(dueUs) <= SHIFT_US_MAX ? dueUs : 0, fingerprint, ...draws];
    if (!this.#entries.has(kind)) this.#entries.set(kind, []);
    this.#entries.get(kind)!.push(this.#open);
    try {
      return draw();
    } finally {
      this.#open = outer;
    }
  }

  /** Returns the drawn latency plus the open entry's shift, clamped to the range that could have been drawn. */
  shifted(drawnUs: number, { minUs, maxUs }: { readonly minUs: number; readonly maxUs: number }): number {
    const entry = this.#open!;
    const us = Math.max(minUs, Math.min(maxUs, drawnUs + entry[1]!));
    if (this.#isExact && us !== drawnUs + entry[1]!) this.#limited++;
    entry[1] = us - drawnUs;
    return us;
  }

  /**
   * Returns the outcome of a random decision, from the tape if it covers this purpose. `drawn` is the outcome that the
   * seed would give.
   */
  outcome(consumer: string, purpose: number, drawn: number, nowUs: number): number {
    const bits = (): number => this.#bits(purpose, this.#given === undefined ? drawn : null);
    if (this.#open !== null && isOfEntry(purpose)) return bits();
    if (!isMovable(purpose)) return drawn;
    // Remove the number of the connection or boot from the consumer's name, because it changes if earlier ones are
    // removed.
    return this.within(`${consumer.replace(/\/\d+(?=\/|$)/, "")} ${purpose}`, 0, nowUs, bits);
  }

  /**
   * Returns the next random number for a host's program. Without a tape entry, it uses `fresh`: the number may serve as
   * an ID and so must be random, and the seed's number `drawn` may already be on the tape.
   */
  random(host: string, drawn: number, nowUs: number, fresh: (generation: number, ordinal: number) => number): number {
    const ordinal = this.#entries.get(RANDOM + host)?.length ?? 0;
    const otherwise = this.#given === undefined ? drawn : fresh(this.#data.generation, ordinal);
    return this.within(RANDOM + host, 0, nowUs, () => this.#bits(PURPOSE.tape, otherwise));
  }

  /**
   * Returns the open entry's bits for a purpose. If there are none, it records and returns `otherwise`, or returns a
   * default if that is null. Defaults are not recorded, so an entry without draws is one that the tape does not need.
   */
  #bits(purpose: number, otherwise: number | null): number {
    const entry = this.#open!;
    for (let i = DRAWS_AT; i < entry.length; i += 2) if (entry[i] === purpose) return entry[i + 1]!;
    // Loss and corruption default to the highest outcome, because with the median, a link that loses most packets would
    // lose all of them.
    if (otherwise === null) return purpose === PURPOSE.netLoss || purpose === PURPOSE.netCorrupt ? HIGHEST : MEDIAN;
    entry.push(purpose, otherwise);
    return otherwise;
  }

  /**
   * Takes the unused entry of this kind that best matches the time and contents, or returns null. Later entries are
   * allowed only in mode "near": a stored tape has gaps, so a draw there would take the entry of a later draw.
   */
  #take(kind: string, fingerprint: number, nowUs: number): TapeEntry | null {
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
      const isLike = entry[2] === fingerprint;
      const distance = apartUs === 0 ? Number(!isLike) : 2 + apartUs + (isLike ? 0 : UNLIKE_US);
      if (distance >= least || this.#used.has(entry)) continue;
      best = entry;
      least = distance;
    }
    if (best !== null) this.#used.add(best);
    return best;
  }
}

/**
 * Converts a recorded tape to the form that a repro stores. It gives the same run, but omits the entries that are not
 * needed for that.
 */
export function storedTape({ recording: _, entries = {}, ...tape }: TapeData): TapeData {
  const kinds = Object.entries(entries).map(([kind, all]): [string, TapeEntry[]] => {
    // Keep an entry without draws if another entry has the same time. Otherwise its packet would take that other entry.
    const timesUs = new Set(all.flatMap((entry) => (entry.length > DRAWS_AT || kind === TIES ? entry[0] : [])));
    return [kind, all.filter(([timeUs]) => timesUs.has(timeUs))];
  });
  return { ...tape, entries: Object.fromEntries(kinds.filter(([, { length }]) => length > 0)) };
}

/** True if draws with this purpose belong to the tape entry of the current packet or disk operation. */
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

/**
 * True if removing part of a run can change the address of draws with this purpose, so that they must be matched by
 * time.
 */
function isMovable(purpose: number): boolean {
  return MOVABLE.includes(purpose) || (purpose >= PURPOSE.diskLatency && purpose < PURPOSE.diskListing);
}

/** True if a tape can hold draws with this purpose. */
export function isOnTape(purpose: number): boolean {
  return isOfEntry(purpose) || isMovable(purpose) || purpose === PURPOSE.tape;
}

const FINGERPRINT_LENGTH_MAX = 400;

/** Returns a hash of the words in a message, ignoring counters. Digits count only as part of a word, such as "v17". */
export function fingerprintOf(content: string | Uint8Array): number {
  let hash = 0;
  let isInWord = false;
  for (let i = 0; i < Math.min(content.length, FINGERPRINT_LENGTH_MAX); i++) {
    const code = typeof content === "string" ? content.charCodeAt(i) : content[i]!;
    const isLetter = (code | 32) >= 97 && (code | 32) <= 122;
    isInWord = isLetter || (isInWord && code >= 48 && code <= 57);
    if (isInWord) hash = Math.imul(hash ^ code, 0x01000193);
  }
  return hash;
}
