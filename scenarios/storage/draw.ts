/** Random keys, values and ranges for the workload of a storage engine. */
import type { Change } from "../../checkers/storage/record.ts";
import type { Random } from "../../sim/random.ts";

/** The compact form of a value in a planned operation: a serial number and a length. Serial 0 is the empty value. */
export type ValueSpec = readonly [serial: number, bytes: number];

export type ChangeSpec = {
  readonly type: Change["type"];
  readonly space: string;
  readonly key: string;
  readonly value?: ValueSpec;
  readonly end?: string;
};

export type RangeSpec = { gt?: string; gte?: string; lt?: string; lte?: string; reverse: boolean };

/** One step of a scan: pause for `pauseUs`, seek if `seek` is given, and read up to `count` entries. */
export type Step = { readonly pauseUs: number; readonly count: number; readonly seek?: string };

export type ScanSpec = { readonly space: string; readonly range: RangeSpec; readonly steps: readonly Step[] };

export type Shape = {
  readonly spaces: readonly string[];
  readonly changeTypes: readonly Change["type"][];
  readonly keys: number;
  readonly valueBytesMax: number;
};

/** The alphabet of keys. It is small, so that keys often share prefixes, and it includes boundary byte values. */
const KEY_BYTES = ["\0", "a", "b", "c", "\x7f", "\x80", "\xff"];

/** Returns the value that a ValueSpec describes. Except for the empty value, no value is a prefix of another. */
export function expandValue([serial, bytes]: ValueSpec): string {
  return serial === 0 ? "" : `${serial};`.padEnd(bytes, String.fromCharCode(serial % 256));
}

export function changeOf({ type, space, key, value, end }: ChangeSpec): Change {
  if (type === "delete") return { type, space, key };
  return type === "delete-range" ? { type, space, key, end: end! } : { type, space, key, value: expandValue(value!) };
}

export class Draw {
  readonly random: Random;
  readonly #shape: Shape;
  /** All keys of the workload, sorted. */
  readonly #keys: readonly string[];
  #serial = 0;
  /** An index into `#keys`. Half of all keys are drawn near it, so that clients contend for the same page. */
  #focus = 0;
  #deletesPerMillion = 0;

  constructor(random: Random, shape: Shape) {
    this.random = random;
    this.#shape = shape;
    const keys = new Set<string>();
    const stems = [""];
    while (keys.size < shape.keys) {
      const tail = Array.from({ length: random.logarithmic(1, 8) }, () => random.pick(KEY_BYTES));
      const key = random.pick(stems) + tail.join("");
      keys.add(key);
      if (key.length < 24 && random.chance(300_000)) stems.push(key);
    }
    this.#keys = [...keys].sort((a, b) => (a < b ? -1 : 1));
  }

  /** Starts a new period of the workload, with a new hot key and a new share of deletes. */
  shift(): void {
    this.#focus = this.random.below(this.#keys.length);
    this.#deletesPerMillion = this.random.pick([0, 0, 0, 200_000, 850_000]);
  }

  space(): string {
    const { spaces } = this.#shape;
    return this.random.chance(500_000) ? spaces[0]! : this.random.pick(spaces);
  }

  key(): string {
    if (this.random.chance(500_000)) return this.random.pick(this.#keys);
    if (this.random.chance(100_000)) this.#focus++;
    return this.#keys[(this.#focus + this.random.logarithmic(1, 12)) % this.#keys.length]!;
  }

  /** Draws a bound for a scan: a key, its immediate successor, or the key without its last byte. */
  bound(): string {
    const key = this.key();
    return this.random.pick([key, key, key, `${key}\0`, key.slice(0, -1) || key]);
  }

  value(): ValueSpec {
    return this.random.chance(20_000)
      ? [0, 0]
      : [++this.#serial, this.random.logarithmic(1, this.#shape.valueBytesMax)];
  }

  change(): ChangeSpec {
    const type = this.random.chance(this.#deletesPerMillion) ? "delete" : this.random.pick(this.#shape.changeTypes);
    const space = this.space();
    const key = this.key();
    if (type === "delete") return { type, space, key };
    if (type !== "delete-range") return { type, space, key, value: this.value() };
    const end = this.#keys[this.#keys.indexOf(key) + this.random.logarithmic(1, this.#keys.length)];
    return { type, space, key, end: end ?? `${this.#keys.at(-1)}\0` };
  }

  batch(): ChangeSpec[] {
    return Array.from({ length: this.random.chance(500_000) ? 1 : this.random.logarithmic(2, 12) }, () =>
      this.change(),
    );
  }

  scan(): ScanSpec {
    const { random } = this;
    const bounds = [this.bound(), this.bound()].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
    const range: RangeSpec = { reverse: random.chance(400_000) };
    if (random.chance(600_000)) range[random.pick(["gt", "gte"] as const)] = bounds[0]!;
    if (random.chance(600_000)) range[random.pick(["lt", "lte"] as const)] = bounds[1]!;
    const steps = Array.from({ length: random.between(1, 4) }, () => ({
      pauseUs: this.pauseUs(),
      count: random.logarithmic(1, 40),
      ...(random.chance(200_000) ? { seek: this.bound() } : {}),
    }));
    return { space: this.space(), range, steps };
  }

  /**
   * Draws a reader's pause. It is usually 0, but sometimes long enough for the store to rewrite the data being read.
   */
  pauseUs(): number {
    return this.random.chance(600_000) ? 0 : this.random.logarithmic(10, 60_000);
  }
}
