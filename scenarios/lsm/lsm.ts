/** Runs the LSM tree in the generic storage engine scenario of scenarios/storage. */
import type { Scenario } from "../../run/scenario.ts";
import { CRASH_KINDS, DAMAGE_KINDS, EVERY_DISK_KIND, engineScenario } from "../storage/scenario.ts";
import { LSM_ENGINE, monitorsOf } from "./engine.ts";
import { listed } from "./index.ts";

export const lsm: Scenario = engineScenario(listed("lsm"), LSM_ENGINE, CRASH_KINDS);
export const lsmDamage: Scenario = engineScenario(listed("lsm-damage"), LSM_ENGINE, DAMAGE_KINDS);
export const lsmLyingDisk: Scenario = engineScenario(
  listed("lsm-lying-disk"),
  { ...LSM_ENGINE, monitors: monitorsOf(true) },
  EVERY_DISK_KIND,
);
