import { keyValue } from "seedbed/workloads";

export const settings = keyValue({
  name: "settings",
  participant: "./settings.js",
  oneMachine: true,
  faults: { participants: ["kill", "pause"] },
  calls: 30,
});
