/** A client that notices a reset but not a clean close, in a workload of the installed package. */
import { expect } from "vitest";
import type { Project } from "./project.ts";

const SERVER = `import { createServer } from "node:net";
createServer((socket) => socket.on("error", () => {}).write("hello")).listen(7000);
`;
const CLIENT = `import { connect } from "node:net";
export const greet = () =>
  new Promise((resolve, reject) => {
    const socket = connect(7000, "db").on("error", reject).on("data", () => resolve(void socket.destroy()));
  });
`;
const scenarioOf = (faults: string): string => `import { workload } from "seedbed/workloads";
export const greeting = workload({
  servers: { db: "./server.mjs" },
  participant: "./client.mjs",
  writes: { greet: () => [] },
  faults: ${faults},
});
`;

export async function cleanCloseExample(project: Project): Promise<void> {
  const folder = project.at("clean-close");
  const campaign = "seedbed campaign test.scenario.mjs --seeds 40 --base a --workers 1 --bail --no-shrink";
  folder.write({ "server.mjs": SERVER, "client.mjs": CLIENT, "test.scenario.mjs": scenarioOf("{}") });
  const advice = /set faults: (\{.*\})\./.exec(await folder.expect(campaign, 1))![1]!;
  folder.write({ "test.scenario.mjs": scenarioOf(advice) });
  expect(await folder.expect(campaign)).toContain("held: 40 runs");
}
