/** Simulations as tests of vitest (docs/testing.md). */
import "./hold.ts";

export { simulate, type SimulateOptions } from "./simulate.ts";
