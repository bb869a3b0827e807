/** fast-check arbitraries for the inputs of a run (docs/campaigns/testing.md). */
export { inputs, type InputsOptions } from "./inputs.ts";
export { histories, type HistoriesOptions, type Invocation } from "./histories.ts";
export { plans, workloads } from "./parts.ts";
