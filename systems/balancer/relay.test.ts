import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { startProxy } from "./proxy.ts";

const MS = 1_000;

// The seed decides whether the resumed proxy first handles its timer or the waiting data.
test.each(["1", "2", "3", "4"])("a second pause does not reset a connection that has unread data (seed %s)", (seed) =>
  withNodeEngine({}, async (engine) => {
    const control = new Control({ seed, engine });
    const received: number[] = [];
    const backend = (host: Host) =>
      void host.net.listen(9_001, () => ({ onData: (bytes) => void received.push(...bytes) }));
    const backends = () => [{ host: "backend", port: 9_001 }];
    const proxy = (host: Host) => void startProxy(host, { port: 80, backends, options: { idleUs: 300 * MS } });
    let isClosed = false;
    const client = async (host: Host) => {
      await host.timers.sleep(50 * MS);
      const handlers = { onData: () => undefined, onClose: () => void (isClosed = true) };
      const connection = await host.net.connect({ host: "proxy", port: 80 }, () => handlers);
      connection.write(Uint8Array.of(1));
      await host.timers.sleep(700 * MS);
      connection.write(Uint8Array.of(2));
    };
    for (const [name, program] of Object.entries({ backend, proxy, client })) {
      control.addHost({ name, program });
      control.boot(name, true);
    }
    // The idle timer expires in the first pause, and the timer that confirms idleness in the second.
    control.after(200 * MS, () => control.pause("proxy"));
    control.after(500 * MS, () => control.resume("proxy"));
    control.after(505 * MS, () => control.pause("proxy"));
    control.after(900 * MS, () => control.resume("proxy"));
    await control.run(1_100 * MS);
    expect({ received, isClosed }).toEqual({ received: [1, 2], isClosed: false });
    await control.run(1_400 * MS);
    expect(isClosed).toBe(true);
  }),
);
