/**
 * Partitions a history by the `keyOf` of a plain model. A pending call whose key is part of its result may belong to
 * any key.
 */
import type { Operation } from "../../history.ts";
import { canonicalText } from "../../values.ts";
import type { Verdict } from "../../verdict.ts";
import { copyOf } from "./data.ts";
import { argumentsIn, calling, describeCall, ModelError, type PlainModel } from "./model.ts";
import { jsonOf } from "./results.ts";

/** The key given to a pending call whose real key is unknown, because it was part of the lost result. */
export const NO_KEY = "";

/**
 * Returns the partition key of an operation, using the model's `keyOf` if it has one. Throws ModelError for a mistake
 * in `keyOf`.
 */
export function keyIn(plain: PlainModel, operation: Operation): string {
  if (plain.keyOf === undefined) return operation.key ?? "";
  const { f, input, output, isPending } = operation;
  const call = copyOf({ f, args: [...argumentsIn(input)], result: isPending ? undefined : output });
  const part = `model.keyOf() of ${describeCall(operation)}`;
  const key = calling(part, () => plain.keyOf!(call));
  if (key === undefined && isPending) return NO_KEY;
  if (key === undefined) throw new ModelError(part, "there is no key. Remove keyOf if a call concerns several keys.");
  const refuse = (): never => {
    throw new ModelError(part, "the key must be JSON data.");
  };
  return canonicalText([operation.key ?? null, jsonOf(key, refuse)]);
}

/**
 * True if an operation with a guessed result has this key. An error in `keyOf` counts as false, because it need not
 * handle guesses.
 */
export function hasKey(plain: PlainModel, operation: Operation, key: string): boolean {
  try {
    return keyIn(plain, operation) === key;
  } catch {
    return false;
  }
}

/**
 * Assigns pending calls with unknown keys to the keys that need them. Each call can have taken effect on only one key.
 */
export class KeylessCalls {
  readonly #all: readonly Operation[];
  readonly #used: Set<number> = new Set();

  constructor(all: readonly Operation[]) {
    this.#all = all;
  }

  /**
   * Returns the verdict of one key, and adds calls with unknown keys if it is not valid without them. `check` verifies
   * the key's own calls together with the given ones.
   */
  verdictOf(check: (offered: readonly Operation[]) => Verdict): Verdict {
    const alone = check([]);
    if (alone.kind === "valid") return alone;
    const failing = alone.kind === "invalid" ? Math.max(...alone.evidence.proof.map(({ call }) => call)) : 0;
    const withAll = this.#all.length === 0 ? alone : check(this.#all);
    if (withAll.kind !== "valid") return withAll.kind === alone.kind ? alone : withAll;
    const free = this.#all.filter(({ id }) => !this.#used.has(id));
    // Try the latest call that can explain the result first. That leaves the earlier calls for keys that cannot use a
    // later one.
    const singles = free.toSorted((x, y) => Number(x.call > failing) - Number(y.call > failing) || y.call - x.call);
    for (const offered of [...singles.map((each) => [each]), free]) {
      const verdict = check(offered);
      if (verdict.kind !== "valid") continue;
      for (const id of verdict.linearization ?? []) this.#used.add(id);
      return verdict;
    }
    const reason = `Several keys need the lost result of ${describeCall(this.#all[0]!)}. Remove keyOf to get a verdict.`;
    return { ...withAll, kind: "unknown", reason, progress: { operationsPassed: 0, steps: 0, bytes: 0, widest: 0 } };
  }
}
