import { expect, test } from "vitest";
import { KvMonitor } from "./kv.ts";

test.each([
  ["was on its disk", "k1", 2, 0],
  ["was never on its disk", "k1", 3, 1],
  ["is of another key", "k2", 2, 1],
])("an answer arrives after a node with a harmed disk has restarted, and its version %s", (_, key, count, failures) => {
  const monitor = new KvMonitor();
  monitor.forgive(10, "n1", 1);
  monitor.observe(30, { host: "n1", incarnation: 1, key: "k1", clock: { "n1#1": 2 }, hash: 1 });
  monitor.ready(40, { host: "n1", incarnation: 2 });
  monitor.acknowledge(50, { host: "n1", key, clock: { "n1#1": count }, invokedUs: 20 });
  expect(monitor.violations).toHaveLength(failures);
});
