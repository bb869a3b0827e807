/** The Node engine that `Control` from `seedbed/sim` needs to run a simulation. */
export type { YieldPolicy } from "./engine/barrier.ts";
export { type NodeEngineOptions, withNodeEngine } from "./engine/engine.ts";
