import { keyValue } from "seedbed/workloads";

export const settings = keyValue({
  name: "settings",
  edition: "0.11",
  participant: "./settings.js",
  oneMachine: true,
  faults: { participants: ["kill", "pause"] },
  calls: 30,
});
