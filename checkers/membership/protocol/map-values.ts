/**
 * A reference model of the replicated map. It computes the value that a key must have at a given vector clock from the
 * operations that the clock covers.
 */
import type { KvClock } from "../record.ts";
import type { Update, Value } from "./boundary.ts";
import { sorted } from "./values.ts";

type Applied = {
  readonly actor: string;
  readonly count: number;
  /** The key's clock before the operation. */
  readonly seen: KvClock;
  readonly updates: readonly Update[];
};

/** One write to a field. It lasts until an operation that has seen it removes or replaces it. */
type Write = { readonly by: Applied; readonly field: string; readonly value: string | number | boolean };

const KIND_OF = {
  add: "set",
  remove: "set",
  assign: "register",
  enable: "flag",
  disable: "flag",
  increment: "counter",
} as const;

export class MapValues {
  readonly #applied: Map<string, Applied[]> = new Map();

  /**
   * Records an operation on a key. Call it in the order in which operations happen, which is a causal order. `seen` and
   * `clock` are the key's clocks before and after.
   */
  apply(key: string, updates: readonly Update[], { seen, clock }: { [when in "seen" | "clock"]: KvClock }): void {
    const applied = this.#applied.get(key) ?? [];
    this.#applied.set(key, applied);
    const raised = Object.entries(clock).find(([actor, count]) => count > (seen[actor] ?? 0));
    if (raised !== undefined) applied.push({ actor: raised[0], count: raised[1], seen, updates });
  }

  /**
   * Returns the key's expected value at `clock`, as sorted lines for the fields that are not empty, zero or false.
   * Returns null if the clock covers an unknown operation, such as one that did not come from a client.
   */
  linesAt(key: string, clock: KvClock): string[] | null {
    const covered = (this.#applied.get(key) ?? []).filter(({ actor, count }) => count <= (clock[actor] ?? 0));
    if (covered.length < Object.values(clock).reduce((sum, count) => sum + count, 0)) return null;
    let writes: Write[] = [];
    for (const by of covered) for (const update of by.updates) writes = after(writes, by, update);
    const counters = new Map<string, number>();
    const lines = new Set<string>();
    for (const { field, value } of writes) {
      if (typeof value === "number") counters.set(field, (counters.get(field) ?? 0) + value);
      else if (value !== false) lines.add(`${field}: ${value}`);
    }
    for (const [field, sum] of counters) if (sum !== 0) lines.add(`${field}: ${sum}`);
    return sorted(lines);
  }
}

function after(writes: Write[], by: Applied, update: Update): Write[] {
  const field = `${update.kind === "drop" ? update.of : KIND_OF[update.kind]} ${update.field}`;
  const isSeen = (write: Write): boolean =>
    write.field === field && (write.by === by || write.by.count <= (by.seen[write.by.actor] ?? 0));
  const unseen = (): Write[] => writes.filter((write) => !isSeen(write));
  switch (update.kind) {
    case "add":
      return [...writes, ...update.members.map((value) => ({ by, field, value }))];
    case "remove":
      return writes.filter((write) => !(isSeen(write) && update.members.includes(write.value as string)));
    case "increment":
      return [...writes, { by, field, value: update.amount }];
    case "assign":
      return [...unseen(), { by, field, value: update.value }];
    case "drop":
      return unseen();
    default:
      return [...unseen(), { by, field, value: update.kind === "enable" }];
  }
}

/** Returns a value's fields as sorted lines, in the format of `MapValues.linesAt`. */
export function linesOf({ sets, registers, flags, counters }: Value): string[] {
  const lines = new Set<string>();
  const add = (kind: string, fields: Value[keyof Value]): void => {
    for (const [name, values] of Object.entries(fields))
      for (const value of Array.isArray(values) ? values : [values])
        if (value !== false && value !== 0) lines.add(`${kind} ${name}: ${value}`);
  };
  add("set", sets);
  add("register", registers);
  add("flag", flags);
  add("counter", counters);
  return sorted(lines);
}
