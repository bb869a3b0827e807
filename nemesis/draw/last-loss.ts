/**
 * Draws a fault in which a node loses data just before healing. A later write or restart could repair what the node's
 * recovery missed, so the node is down only briefly, and all other faults end well before.
 */
import type { Random } from "../../sim/random.ts";
import type { Fault } from "../plan.ts";
import type { Chain, FaultChains } from "./chains.ts";
import type { Stage } from "./stage.ts";

export type Loss = NonNullable<FaultChains["lastLoss"]>;

/** The kinds of data loss, ordered from losing only memory to losing the whole disk. */
export const LOSSES: readonly Loss[] = ["kill", "power-loss", "disk-rot", "disk-rollback", "wipe"];

/** The `layer` label of the faults that cause the final data loss. Failure reports show this label. */
export const LAST_LOSS_LAYER = "last-loss";

const DOWN_US_MAX = 20_000;
/**
 * How long before healing the node reboots. A `disk-rollback` fault takes effect only if the node boots while the fault
 * is active.
 */
const BOOT_US = 1_000;
/** The fault-free period before the final data loss is the chaos phase divided by this number. */
const CALM_PARTS = 6;

export function drawLastLoss(random: Random, { episodes, nodes, kinds, startUs, endUs }: Stage): Chain | null {
  const loss = episodes?.lastLoss;
  const crash = loss === "power-loss" || loss === "wipe" ? loss : "kill";
  const calmUs = Math.floor((endUs - startUs) / CALM_PARTS);
  if (loss === undefined || !kinds.includes(loss) || !kinds.includes(crash) || calmUs <= 2 * BOOT_US) return null;
  const calmFromUs = endUs - calmUs;
  const forUs = random.between(1, Math.min(DOWN_US_MAX, calmUs - 2 * BOOT_US));
  const atUs = endUs - BOOT_US - forUs;
  const common = { hosts: [random.pick(nodes)], layer: LAST_LOSS_LAYER };
  const faults: Fault[] = [{ kind: crash, ...common, atUs, forUs }];
  if (loss === "disk-rollback") faults.push({ kind: loss, ...common, atUs: calmFromUs, forUs: calmUs });
  if (loss === "disk-rot")
    faults.push({ kind: loss, ...common, atUs, forUs: 1, sectors: random.between(1, 3), bits: 32 });
  return { faults, calmFromUs };
}

/** Returns the fault shortened so that it ends by `endUs`, or null if it starts too late for that. */
export function endingBy(fault: Fault, endUs: number, startUs: number): Fault | null {
  const { when, atUs = when?.afterUs ?? startUs } = fault;
  const spanUs = endUs - atUs - (when?.delayUs ?? 0);
  if (spanUs < 2) return null;
  if (when === undefined) return { ...fault, forUs: Math.min(fault.forUs, spanUs) };
  // Leave at least half of the remaining time for the trigger to fire.
  const forUs = Math.min(fault.forUs, Math.floor(spanUs / 2));
  return { ...fault, forUs, when: { ...when, beforeUs: Math.min(when.beforeUs ?? endUs, atUs + spanUs - forUs) } };
}
