/**
 * Shrinking passes for storms. A storm has dozens of faults, but its failure usually needs only one layer and one or
 * two rounds. Other plans are left unchanged.
 */
import type { Fault } from "../../nemesis/index.ts";
import { inTurn, type Pass, removing, trying } from "./attempts.ts";
import { type Failing, failedUs, withFaults } from "./failing.ts";
import { anchored } from "./plans.ts";

/** The numbers of most recent faults before the failure to try keeping on their own. */
const LAST_COUNTS = [1, 2, 4];

/**
 * Returns a fault's layer. Actions count as a layer of their own, because there are many and most failures need none.
 */
const layerOf = ({ kind, layer }: Fault): string | undefined => (kind === "action" ? kind : layer);

function layersOf({ input }: Failing): (string | undefined)[] {
  return [...new Set(input.plan.faults.map(layerOf))];
}

const fewerLayers = removing(
  "layers",
  (failing) => layersOf(failing).length,
  (failing, from, to) => {
    const gone = layersOf(failing).slice(from, to);
    const kept = failing.input.plan.faults.filter((fault) => !gone.includes(layerOf(fault)));
    return kept.length === 0 ? null : withFaults(failing.input, anchored(kept));
  },
);

/**
 * A pass that tries keeping no faults, then only those just before the failure, and then all that were injected before
 * it.
 */
const lastRounds = trying("faults", (failing) => {
  const { faults } = failing.input.plan;
  const injected = faults.filter(({ struck }) => struck !== undefined);
  const before = injected.filter(({ struck }) => struck!.timeUs <= failedUs(failing));
  const startsUs = before.map(({ struck }) => struck!.timeUs).sort((x, y) => y - x);
  const since = (fromUs = 0): Fault[] => before.filter(({ struck, forUs }) => struck!.timeUs + forUs > fromUs);
  return [[], ...LAST_COUNTS.map((count) => since(startsUs[count - 1])), before, injected]
    .filter(({ length }) => length < faults.length)
    .map((kept) => withFaults(failing.input, anchored(kept)));
});

export const smallerStorm: Pass = (failing, then) =>
  layersOf(failing).some((layer) => layer !== undefined)
    ? inTurn([lastRounds, fewerLayers])(failing, then)
    : then(failing);
