/** Simulated servers and a topology store for tests. The body runs on a host of its own, in virtual time. */
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import * as mysql from "../../systems/mysql/index.ts";

export type Bench = {
  readonly host: Host;
  readonly driver: mysql.Driver;
  readonly store: mysql.TopologyStore;
  readonly client: mysql.ModelClient;
  crash(server: string): Promise<void>;
  /** Starts a crashed server, and waits until it answers. */
  restart(server: string): Promise<void>;
  sleep(us: number): Promise<void>;
};

const STORE = "store";
const SLICE_US = 10_000;
const TEST_US_MAX = 3_600_000_000;

/** The servers get the ids 1, 2, … in the order of their names. */
export function withServers(
  names: readonly string[],
  body: (bench: Bench) => Promise<void>,
  lagUsMax = 0,
): Promise<void> {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "mysql", engine });
    const actions: (() => void)[] = [];
    const outcomes: { readonly error?: unknown }[] = [];
    const test = async (host: Host): Promise<void> => {
      const sleep = (us: number): Promise<void> => host.timers.sleep(us);
      const driver = mysql.modelDriver(host);
      const client = mysql.modelClient(host);
      const act = async (action: () => void): Promise<void> => {
        actions.push(action);
        while (actions.length > 0) await sleep(SLICE_US);
      };
      const restart = async (server: string): Promise<void> => {
        await act(() => control.boot(server, false));
        await sleep(10 * SLICE_US);
        await Promise.all([driver.status(server), client.read(server, 0)]);
      };
      await sleep(10 * SLICE_US);
      const crash = (server: string): Promise<void> => act(() => control.kill(server));
      await body({ host, driver, client, store: mysql.modelStore(host, STORE), crash, restart, sleep });
    };
    for (const [index, name] of names.entries())
      control.addHost({ name, program: mysql.mysqlServer({ id: index + 1, lagUsMax }) });
    control.addHost({ name: STORE, program: mysql.storeServer() });
    const program = (host: Host): Promise<void> =>
      test(host).then(
        () => void outcomes.push({}),
        (error) => void outcomes.push({ error }),
      );
    control.addHost({ name: "test", program });
    for (const name of [...names, STORE, "test"]) control.boot(name, true);
    while (outcomes.length === 0) {
      if (control.nowUs > TEST_US_MAX) throw new Error("The test did not end within a virtual hour.");
      await control.run(control.nowUs + SLICE_US);
      for (const action of actions.splice(0)) action();
      const [uncaught] = control.world.properties.uncaught;
      if (uncaught !== undefined) throw new Error(`A host crashed: ${JSON.stringify(uncaught)}`);
    }
    if ("error" in outcomes[0]!) throw outcomes[0].error;
  });
}
