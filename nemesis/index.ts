/** Fault plans: their types, generation, parsing and execution. */
export type { FaultFamily, HarmClass } from "./kinds/record.ts";
export { EVERY_KIND, FAULT_KINDS, type FaultKind, familyOf, harmOf, isFaultKind } from "./kinds/registry.ts";
export { type DeclaredPoints, type PlanContext, PlanError, parsePlan, undeclaredTriggers } from "./parse-plan.ts";
export type * from "./plan.ts";
export type { CommonFields as Shared, StrikePoint as Struck } from "./plan.ts";
export type { MissCode } from "./execute/fault-execution.ts";
export { planSchema } from "./plan-schema.ts";
export { BUILT_IN_TARGETS, type TargetResolvers } from "./execute/targets.ts";
export { type FaultStats, type FaultWindow, Nemesis, type NemesisOptions, type Unstruck } from "./execute/nemesis.ts";
export { type DirectedOptions, directedPlan } from "./draw/directed.ts";
export type { AimedCoverage, PairHits } from "./execute/aiming.ts";
export type { FaultChains as Episodes } from "./draw/chains.ts";
export type { HostProfile, Profile, ProfiledPoint } from "./draw/fitted/profile.ts";
export type { Spared } from "./reach.ts";
export type { Timing } from "./draw/timing.ts";
export type { GenerateOptions } from "./draw/stage.ts";
export { generatePlan } from "./draw/generate.ts";
export { drawPlan, STRATEGIES, type Strategy } from "./draw/strategies.ts";
