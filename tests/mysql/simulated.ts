/** Simulated servers and a store, for code that runs on one more host. */
import { withNodeEngine } from "../../runtime/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { mysqlServer, storeServer } from "../../systems/mysql/index.ts";

export type Simulated = {
  readonly host: Host;
  crash(server: string): Promise<void>;
  restart(server: string): Promise<void>;
};

/** The store's host is named "store". */
export function simulate(servers: readonly string[], body: (simulated: Simulated) => Promise<void>): Promise<void> {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "mysql", engine });
    const actions: (() => void)[] = [];
    const outcomes: PromiseSettledResult<void>[] = [];
    const program = async (host: Host): Promise<void> => {
      const act = async (action: () => void): Promise<void> => {
        actions.push(action);
        await host.timers.sleep(500_000);
      };
      await host.timers.sleep(500_000);
      const crash = (server: string) => act(() => control.kill(server));
      const restart = (server: string) => act(() => control.boot(server, false));
      outcomes.push(...(await Promise.allSettled([body({ host, crash, restart })])));
    };
    const hosts = servers.map((name, i) => ({ name, program: mysqlServer({ id: i + 1 }) }));
    for (const host of [...hosts, { name: "store", program: storeServer() }, { name: "manager", program }]) {
      control.addHost(host);
      control.boot(host.name, true);
    }
    while (outcomes[0] === undefined) {
      if (control.nowUs > 600_000_000) throw new Error("The body has not ended.");
      await control.run(control.nowUs + 20_000);
      for (const action of actions.splice(0)) action();
    }
    if (outcomes[0].status === "rejected") throw outcomes[0].reason;
  });
}
