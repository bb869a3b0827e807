/** Starts a simulated KV store for the tests of `seedbed/kv`. */
import { expect } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { type KvOptions, kvServer } from "./index.ts";

export const SECOND = 1_000_000;
export const STORE = { members: ["n1", "n2", "n3"], raftPort: 7000, clientPort: 7001 };
export const OK = { type: "ok", value: null };

/** Runs a program on a new client host, and returns its result. */
type Run = <T>(program: (host: Host) => Promise<T>) => Promise<T>;

/**
 * `prepare` is called before each start of a server, and may return other options for it. `serverOf` may return the
 * `kvServer` of another release.
 */
export function withStore(
  options: KvOptions,
  body: (run: Run, control: Control) => Promise<void>,
  prepare: (host: Host) => Promise<KvOptions | undefined> = async () => undefined,
  serverOf: (host: Host) => typeof kvServer = () => kvServer,
): Promise<void> {
  return withNodeEngine({ isCheckingClaims: true }, async (engine) => {
    const control = new Control({ seed: "library", engine });
    control.isSupervising = false;
    const program = async (host: Host) => serverOf(host)((await prepare(host)) ?? options)(host);
    for (const name of options.members) control.addHost({ name, program });
    for (const name of options.members) control.boot(name, true);
    let clients = 0;
    const run: Run = async (program) => {
      const results = [];
      const name = `c${++clients}`;
      control.addHost({ name, program: async (host) => void results.push(await program(host).catch(String)) });
      control.boot(name, true);
      for (let i = 0; i < 400 && results.length === 0; i++) await control.run(control.nowUs + SECOND);
      expect(results).toHaveLength(1);
      return results[0];
    };
    await body(run, control);
    const { uncaught, violations } = control.world.properties;
    expect([...uncaught, ...violations]).toEqual([]);
  });
}
