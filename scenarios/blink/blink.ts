/** The B-link tree in the scenarios of a storage engine. */
import type { Scenario } from "../../run/scenario.ts";
import { CRASH_KINDS, DAMAGE_KINDS, EVERY_DISK_KIND, engineScenario } from "../storage/scenario.ts";
import { BLINK } from "./engine.ts";
import { listed } from "./index.ts";

export const blink: Scenario = engineScenario(listed("blink"), BLINK, CRASH_KINDS);
export const blinkDamage: Scenario = engineScenario(listed("blink-damage"), BLINK, DAMAGE_KINDS);
export const blinkLyingDisk: Scenario = engineScenario(listed("blink-lying-disk"), BLINK, EVERY_DISK_KIND);
