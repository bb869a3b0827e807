/** Helpers shared by the workloads of the key-value, object and log collections. */
import type { Budget } from "../../checkers/budget.ts";
import type { PlannedOperation, RunData } from "../../run/scenario.ts";
import type { Random } from "../../sim/random.ts";
import { type PaceOptions, paced } from "../pace.ts";
import type { RangesContext } from "./settings.ts";

/** Number of operations planned per client, which is more than fit in the chaos phase. */
const OPERATIONS_PER_PROCESS = 200;

type Mix = { readonly weights: { readonly [f: string]: number }; readonly asRead: PaceOptions["asRead"] };

export function namesOf(letter: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${letter}${i}`);
}

export function budgetOf({ stepsMax }: RunData): Budget {
  return { stepsMax, bytesMax: 200_000_000 };
}

/**
 * Generates the operations of all clients. Each run multiplies the weight of each kind of operation by a random factor
 * from 1 to 3. `fill` supplies an operation's key and value.
 */
export function plannedOperations(
  random: Random,
  { settings, clients }: RangesContext,
  { weights, asRead }: Mix,
  fill: (f: string, unique: string) => Pick<PlannedOperation, "key" | "value">,
): PlannedOperation[] {
  const kinds = Object.entries(weights).flatMap(([f, weight]) =>
    new Array<string>(weight * random.between(1, 3)).fill(f),
  );
  const operations: PlannedOperation[] = [];
  for (let turn = 0; turn < OPERATIONS_PER_PROCESS; turn++) {
    for (let process = 0; process < clients.length; process++) {
      const f = random.pick(kinds);
      operations.push({
        process,
        afterUs: random.between(0, settings.thinkUsMax),
        f,
        ...fill(f, `p${process}.${turn}`),
      });
    }
  }
  return paced(operations, random, settings, { operationUs: 4 * settings.latencyUs, asRead });
}
