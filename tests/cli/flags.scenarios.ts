/** A quick scenario. Each process that loads it adds a line with its flags to the file that FLAGS_FILE names. */
import { appendFileSync } from "node:fs";
import { type Scenario, scenario } from "seedbed";

appendFileSync(process.env["FLAGS_FILE"]!, `${process.execArgv.join(" ")}\n`);

export const flagged: Scenario = scenario({
  name: "flagged",
  title: "All nodes agree",
  node: () => (host) => host.agree?.("answer", 42),
  watch: () => ({}),
  faults: { kinds: ["kill"] },
});
