import { linearizable, listenTo, scenario } from "seedbed";
import { backup, client, primary } from "./register.js";

/** @type {import("seedbed").Specification} */
const specification = {
  folder: "./specs",
  module: "Backup",
  config: () => "CONSTANT Max = 1000 SPECIFICATION Spec INVARIANT AcknowledgedIsCopied",
  mapping: {
    unobserved: "unchanged",
    ghosts: ["pc"],
    events: {
      write: { kind: "action", action: "Write" },
      copy: { kind: "action", action: "Copy" },
      acknowledge: { kind: "action", action: "Acknowledge" },
    },
  },
  observe: (control, _context, report) => {
    const variables = ["written", "copied", "acknowledged"];
    report({ event: "init", changes: variables.map((variable) => ({ variable, value: 0 })) });
    const step = (event, variable, { version, latest }) =>
      report({ event, args: [version], changes: [{ variable, value: latest }] });
    listenTo(control, {
      write: (record) => step("write", "written", record),
      copy: (record) => step("copy", "copied", record),
      acknowledge: (record) => step("acknowledge", "acknowledged", record),
    });
  },
};

export const register = scenario({
  name: "backup",
  title: "a register on a primary and a backup",
  nodeNames: ["primary", "backup"],
  node: (name) => (name === "primary" ? primary : backup),
  client,
  operations: (random, { clients }) =>
    Array.from({ length: 200 }, (_, i) => ({
      process: random.below(clients.length),
      afterUs: random.between(1_000, 100_000),
      ...(random.chance(500_000) ? { f: "write", value: i } : { f: "read", value: null }),
    })),
  livenessOperations: (process) => [{ process, afterUs: 0, f: "read", value: null }],
  faults: { kinds: ["partition", "loss", "delay", "reorder"] },
  checks: [linearizable("register")],
  specification,
});
