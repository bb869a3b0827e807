/** Scenarios as vitest tests (docs/testing.md). */
import "./hold.ts";

export { simulate, type SimulateOptions } from "./simulate.ts";
