/** A quick scenario. Each process that loads it adds a line with its flags to the file that FLAGS_FILE names. */
import { appendFileSync } from "node:fs";
import { type Scenario, scenario } from "../../run/scenario.ts";
import { lessonStaleRead } from "../../scenarios/lessons/stale-read.ts";

appendFileSync(process.env["FLAGS_FILE"]!, `${process.execArgv.join(" ")}\n`);

export const flagged: Scenario = scenario({ ...lessonStaleRead, name: "flagged" });
