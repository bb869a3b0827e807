/** Fault plans: their types, generation, parsing and execution. */
export type { FaultFamily, HarmClass } from "./kinds/record.ts";
export { EVERY_KIND, FAULT_KINDS, type FaultKind } from "./kinds/registry.ts";
export { type DeclaredPoints, type PlanContext, PlanError, parsePlan } from "./parse-plan.ts";
export type * from "./plan.ts";
export type { MissCode } from "./execute/fault-execution.ts";
export type { TargetResolvers } from "./execute/targets.ts";
export type { FaultStats, FaultWindow, Unstruck } from "./execute/nemesis.ts";
export type { AimedCoverage, PairHits } from "./execute/aiming.ts";
export type { HostProfile, Profile, ProfiledPoint } from "./draw/fitted/profile.ts";
export type { Spared } from "./reach.ts";
export type { Timing } from "./draw/timing.ts";
export type { GenerateOptions } from "./draw/stage.ts";
export { generatePlan } from "./draw/generate.ts";
export type { Strategy } from "./draw/strategies.ts";
