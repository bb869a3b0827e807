/** Runs the B-link tree in the generic storage engine scenario of scenarios/storage. */
import type { Scenario } from "../../run/scenario.ts";
import { floorsOf } from "../floors.ts";
import { CRASH_KINDS, DAMAGE_KINDS, EVERY_DISK_KIND, engineScenario } from "../storage/scenario.ts";
import { BLINK } from "./engine.ts";
import { listed } from "./index.ts";

const BRIEF = {
  ...BLINK.settings,
  clients: { kind: "choice", of: [2], about: "clients; each runs up to six calls at once" },
  chaosUs: { kind: "integer", min: 300_000, max: 500_000, about: "length of the chaos phase" },
  keys: { kind: "integer", min: 8, max: 24, about: "distinct keys" },
} as const;

export const blink: Scenario = engineScenario(listed("blink"), BLINK, CRASH_KINDS);
export const blinkBrief: Scenario = {
  ...engineScenario(listed("blink-brief"), { ...BLINK, settings: BRIEF }, CRASH_KINDS),
  floors: floorsOf(5),
};
export const blinkDamage: Scenario = engineScenario(listed("blink-damage"), BLINK, DAMAGE_KINDS);
export const blinkLyingDisk: Scenario = engineScenario(listed("blink-lying-disk"), BLINK, EVERY_DISK_KIND);
