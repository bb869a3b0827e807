import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { sendStrays } from "./strays.ts";

test("the sender of stray messages closes its connections to a member that has lost power", () =>
  withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "strays", engine });
    // This member never closes its side of a connection.
    const member = (host: Host) => void host.net.listen(7_000, () => ({ onData: () => undefined }));
    const sender = (host: Host) =>
      sendStrays(host, {
        addresses: [{ host: "n1", port: 7_000 }],
        options: { cluster: 1, transport: "connections" },
        random: control.random("strays"),
        untilUs: host.clock.monotonicUs() + 1_000_000,
      });
    control.addHost({ name: "n1", program: member });
    control.addHost({ name: "c1", program: sender });
    for (const { name } of control.hosts) control.boot(name, true);
    const socketsOfSender = () => control.network.openSockets(control.host("c1")).length;
    await control.run(2_000_000);
    expect(socketsOfSender()).toBeGreaterThan(1);
    control.powerLoss("n1");
    await control.run(30_000_000);
    // Only the socket for datagrams is left.
    expect(socketsOfSender()).toBe(1);
  }));
