/** Checks a replica's own observations, on which other monitors rely, against its public status. */
import type { Boot } from "./boot.ts";
import { type Counts, countOf, isSame, NONE, textOf } from "./counts.ts";
import { type Status, seenOf } from "./step.ts";

export type Observation = {
  readonly actor: string;
  readonly mode: string;
  readonly key: string;
  readonly cause: string;
  readonly seen: { readonly [actor: string]: number };
  readonly durable: { readonly [actor: string]: number };
  readonly trimmed: string;
  readonly stateHash: string;
};

type View = { readonly seen: Counts; readonly durable: Counts; readonly trimmed: string };

export class Observations {
  readonly #boot: Boot;
  readonly #last: Map<string, View> = new Map();

  /** `starts`: what the boot observed while it started. */
  constructor(boot: Boot, starts: readonly Observation[]) {
    this.#boot = boot;
    for (const start of starts) this.#take(start, "start");
  }

  observed(record: Observation): void {
    const { actor } = this.#boot;
    const last = this.#last.get(record.key) ?? { seen: NONE, durable: NONE, trimmed: "" };
    const seen = countsOf(record.seen);
    if (countOf(seen, actor) > countOf(last.seen, actor)) this.#take(record, "update");
    else if (!isSame(seen, last.seen)) this.#take(record, "merge");
    // A whole state may bring nothing new, or only a later trim point.
    else if (record.cause === "merge") this.#take(record, "merge");
    else this.#take(record, record.trimmed === last.trimmed ? "durable" : "trim");
  }

  /** Every change must have been observed by the end of its step. */
  compare(status: Status): void {
    for (const key of status.objects.keys()) {
      const last = this.#last.get(key);
      const isCurrent =
        last !== undefined &&
        isSame(last.seen, seenOf(status, key)) &&
        isSame(last.durable, status.durable ?? last.durable) &&
        last.trimmed === (status.trimmedAt === 0 ? "" : String(status.trimmedAt));
      if (!isCurrent)
        this.#boot.violate("crdt-status", `has not observed its present state, ${textOf(seenOf(status, key))}`);
    }
  }

  #take(record: Observation, cause: string): void {
    const { actor, options } = this.#boot;
    const [told, real] = [
      `${record.cause} of ${record.actor} (${record.mode})`,
      `${cause} of ${actor} (${options.mode})`,
    ];
    if (told !== real) this.#boot.violate("crdt-status", `observed the ${real} as "${told}"`);
    if (!/^[0-9a-f]{16}$/.test(record.stateHash))
      this.#boot.violate("crdt-status", `observed the state hash "${record.stateHash}", which is not 64 bits in hex`);
    this.#last.set(record.key, {
      seen: countsOf(record.seen),
      durable: countsOf(record.durable),
      trimmed: record.trimmed,
    });
  }
}

function countsOf(counts: Observation["seen"]): Counts {
  return { entries: Object.entries(counts).map(([actor, counter]) => ({ actor, counter })) };
}
