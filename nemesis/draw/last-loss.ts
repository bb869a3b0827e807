/**
 * A node loses data just before healing. Any later write or restart could repair what its recovery has missed, so the
 * node is down only briefly, and all other faults have ended well before.
 */
import type { Random } from "../../sim/random.ts";
import type { Fault } from "../plan.ts";
import type { Chain, FaultChains } from "./chains.ts";
import type { Stage } from "./stage.ts";

export type Loss = NonNullable<FaultChains["lastLoss"]>;

/** From the loss of memory to that of the whole disk. */
export const LOSSES: readonly Loss[] = ["kill", "power-loss", "disk-rot", "disk-rollback", "wipe"];

/** A failure names this layer. */
export const LAST_LOSS_LAYER = "last-loss";

const DOWN_US_MAX = 20_000;
/** The node boots this long before healing, because a rollback needs a boot while it is active. */
const BOOT_US = 1_000;
/** The calm before the loss takes one in this many parts of the chaos phase. */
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

/** The part of a fault that ends by `endUs`, or null if it would begin later. */
export function endingBy(fault: Fault, endUs: number, startUs: number): Fault | null {
  const { when, atUs = when?.afterUs ?? startUs } = fault;
  const spanUs = endUs - atUs - (when?.delayUs ?? 0);
  if (spanUs < 2) return null;
  if (when === undefined) return { ...fault, forUs: Math.min(fault.forUs, spanUs) };
  // The trigger keeps at least half of the time in which to fire.
  const forUs = Math.min(fault.forUs, Math.floor(spanUs / 2));
  return { ...fault, forUs, when: { ...when, beforeUs: Math.min(when.beforeUs ?? endUs, atUs + spanUs - forUs) } };
}
