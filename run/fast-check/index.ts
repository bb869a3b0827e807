/** Inputs of simulations as arbitraries of fast-check (docs/testing.md). */
export { inputs, type InputsOptions } from "./inputs.ts";
export { histories, type HistoriesOptions, type Invocation } from "./histories.ts";
export { plans, workloads } from "./parts.ts";
