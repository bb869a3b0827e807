/** A quick scenario. Each process that loads it adds a line with its flags to the file that FLAGS_FILE names. */
import { appendFileSync } from "node:fs";
import { type Scenario, scenario, selectScenarios } from "seedbed";

appendFileSync(process.env["FLAGS_FILE"]!, `${process.execArgv.join(" ")}\n`);

const [lesson] = await selectScenarios({ arguments: ["lesson-stale-read"] });
export const flagged: Scenario = scenario({ ...lesson!.scenario, name: "flagged" });
