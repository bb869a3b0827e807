/** Whether the tests that need Go can run. */
import { installedGo } from "./toolchain.ts";

export const hasGo: boolean = installedGo() !== null;
if (!hasGo) console.warn("The tests of Go programs are skipped: there is no Go (docs/simulation/go.md).");
