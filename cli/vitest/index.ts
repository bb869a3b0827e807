/** Scenarios as vitest tests (docs/campaigns/testing.md). */
import "./hold.ts";

export { simulate, type SimulateOptions } from "./simulate.ts";
