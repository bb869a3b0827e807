import { expect, test } from "vitest";
import { EtcdNamesMonitor } from "./names-monitor.ts";

test("members may use the same numbers, but none may use one twice", () => {
  const monitor = new EtcdNamesMonitor();
  for (const [incarnation, member] of [1, 2, 1].entries())
    monitor.listens["etcd.forwarded"]?.(
      { member, context: 5 },
      { host: `n${member}`, incarnation, timeUs: 0, isQuarantined: false },
    );
  expect(monitor.violations).toEqual([{ host: "n1", message: "n1 forwarded a second command with the id 1/5." }]);
});
