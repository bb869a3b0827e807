/** The rig of Node's own net, inside a guest: both ends are on the loopback of one simulated host. */
import { guestClient } from "../../servers/index.ts";
import { makeDrive } from "../../runtime/engine/barrier.ts";
import { installGuards, setCurrent } from "../../runtime/guards/guards.ts";
import { Control } from "../../sim/control.ts";
import type { Net } from "../../sim/host.ts";
import type { NetRig } from "./net-rig.ts";

const STEP_US = 1_000;
const STEPS_MAX = 60_000;

export function makeGuestRig(): NetRig {
  const close = installGuards();
  const control = new Control({ seed: "conformance", engine: { drive: makeDrive(), setCurrent, jobCount: null } });
  const boot = guestClient("./net-guest.ts");
  let client: ReturnType<typeof boot>;
  const machine = control.addHost({ name: "n1", program: (host) => void (client = boot(host)) });
  control.boot("n1", true);
  const until: NetRig["until"] = async (what, condition) => {
    for (let i = 0; !condition(); i++) {
      if (i > STEPS_MAX) throw new Error(`${what}: not after ${STEPS_MAX * STEP_US} us`);
      await control.run(control.nowUs + STEP_US);
    }
  };
  const call: NetRig["call"] = async (_host, act) => {
    const results: ReturnType<typeof act>[] = [];
    await until("the boot", () => client !== undefined);
    const run = (): Promise<void> => client.invoke((net: Net) => results.push(act(net)));
    control.world.at(control.nowUs, { owner: machine.incarnation, kind: { name: "call", sync: false, run } });
    await control.run(control.nowUs);
    return results[0]!;
  };
  return { call, until, close };
}
