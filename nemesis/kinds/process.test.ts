/** A machine whose program has ended still has power to lose. */
import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import { Nemesis } from "../execute/nemesis.ts";

test.each([
  ["kill", "ECONNREFUSED"],
  ["power-loss", "ETIMEDOUT"],
])("after an exit and a planned %s, a connection gets %s", (kind, expected) =>
  withNodeEngine({}, async (engine) => {
    let code = null;
    const connect = (host) =>
      host.net.connect({ host: "n1", port: 1 }, () => ({ onData() {} })).catch((error) => void (code = error.code));
    const control = new Control({ seed: "1", engine, supervisorDelayUs: 1_000_000 });
    control.addHost({ name: "n1", program: (host) => host.exit("done") });
    control.addHost({ name: "c1", program: (host) => void host.timers.after(2_000, () => connect(host)) });
    const plan = { format: 1, faults: [{ kind, hosts: ["n1"], atUs: 1_000, forUs: 200_000_000 }] };
    new Nemesis(control, plan, { nodes: ["n1"], downMax: 1 }).start();
    for (const name of ["n1", "c1"]) control.boot(name, true);
    await control.run(150_000_000);
    expect(code).toBe(expected);
  }),
);
