/**
 * The monitor for `keyValue` with `guarantee: "read-your-writes"`: no read may be older than a write that the same
 * process has completed.
 */
import type { PlainJson } from "../checkers/history.ts";
import type { Listeners, Moment, Monitor, Violation } from "../checkers/monitor.ts";

/** A write of one key. `endUs` is infinite until the write is acknowledged. */
export type Write = { readonly value: string; readonly by: Moment; endUs: number };
/**
 * A completed read. `after` is the value of the process's last write of this key that had completed when the read
 * began.
 */
export type Read = { readonly key: string; readonly value: PlainJson; readonly after: string };

export class OwnWrites implements Monitor<{ "key.read": Read }> {
  readonly name = "read-your-writes";
  readonly violations: Violation[] = [];
  readonly listens: Listeners<{ "key.read": Read }> = { "key.read": (read, moment) => this.#check(read, moment) };
  readonly #writes: ReadonlyMap<string, readonly Write[]>;
  #reads = 0;

  constructor(writes: ReadonlyMap<string, readonly Write[]>) {
    this.#writes = writes;
  }

  judged(): number {
    return this.#reads;
  }

  idle(): string | null {
    return this.#reads === 0 ? "no participant read a key that it had written" : null;
  }

  #check({ key, value, after }: Read, { host, timeUs }: Moment): void {
    this.#reads++;
    const all = this.#writes.get(key)!; // The process has written this key.
    const own = all.findLast((each) => each.value === after && each.by.host === host)!;
    // Accept the value of the process's own write, and of any write that overlaps or follows it and so may have taken
    // effect later.
    if (all.some((each) => each.value === value && each.endUs >= own.by.timeUs)) return;
    const shown = JSON.stringify(value).slice(0, 80);
    this.violations.push({
      message: `${host} read ${shown} from "${key}", although it had replaced that with "${after}" at ${Math.round(own.endUs / 1000)} ms.`,
      timeUs,
      about: [`"${key}"`, `"${after}"`, shown, host],
      kinds: ["a read misses an own write"],
    });
  }
}
