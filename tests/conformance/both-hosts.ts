/**
 * Plays the same steps on two simulated and on two production hosts. After each step, what the production hosts have
 * seen must be what the simulated ones saw with some seed. The test waits for that, so a slow machine only takes longer.
 */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, vi } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { type OpenHost, openClientHost, openHost } from "../../runtime/real/host.ts";
import { logLine } from "../../runtime/real/log.ts";
import { Control } from "../../sim/control.ts";
import type { Address, Connection, ConnectionHandlers, DatagramSocket, Host } from "../../sim/host.ts";

export type Note = { type: string; list: unknown[]; pad?: string; date?: unknown };
export type Side = {
  host: Host;
  seen: string[];
  address: Address;
  connection: Connection;
  socket: DatagramSocket<Note>;
};
export type Step = readonly [name: "a" | "b", act: (own: Side, peer: Side) => unknown];
type Sides = { readonly a: Side; readonly b: Side };
type Options = {
  readonly seeds?: number;
  readonly hasDisk?: boolean;
  readonly clusterKey?: string;
  readonly title?: string;
};

const NAMES = ["a", "b"] as const;
const STEP_US = 1_000_000;

const makeSides = (): Sides => ({ a: { seen: [] }, b: { seen: [] } }) as never;
const show = ({ a, b }: Sides): string => `${a.seen.join("")}|${b.seen.join("")}`;
const perform =
  (sides: Sides, [name, act]: Step) =>
  async () =>
    void (await act(sides[name], sides[name === "a" ? "b" : "a"]));

export function handlersOf(side: Side, connection: Connection): ConnectionHandlers {
  side.connection = connection;
  side.seen.push("<open>");
  return {
    onData: (bytes) => void side.seen.push(new TextDecoder().decode(bytes)),
    onEnd: () => void side.seen.push("<end>"),
    onClose: (error) => void side.seen.push(`<${error?.code ?? "closed"}>`),
  };
}

/** The steps by which a connects to b. `overrides` replaces handlers of b. */
export function connecting(overrides: (b: Side) => Partial<ConnectionHandlers> = () => ({})): Step[] {
  return [
    ["b", (b) => (b.address = b.host.net.listen(0, (it) => ({ ...handlersOf(b, it), ...overrides(b) })).address)],
    ["a", (a, b) => a.host.net.connect(b.address, (it) => handlersOf(a, it))],
  ];
}

/** What has been seen after each step. */
export function simulate(steps: readonly Step[], seed: number): Promise<string[]> {
  return withNodeEngine({}, async (engine) => {
    const [control, sides, states] = [new Control({ seed: `${seed}`, engine }), makeSides(), [] as string[]];
    for (const name of NAMES) {
      const program = (host: Host): void => {
        sides[name].host = host;
        for (const [i, step] of steps.entries())
          if (step[0] === name) host.timers.after((i + 0.125) * STEP_US, perform(sides, step));
      };
      control.addHost({ name, program, isSupervised: false });
      control.boot(name, true);
    }
    for (let i = 1; i <= steps.length; i++) {
      await control.run(i * STEP_US);
      states.push(show(sides));
    }
    expect(control.world.properties.uncaught).toEqual([]);
    return states;
  });
}

/** Returns the distinct final results of the simulation. */
export async function expectAgreement(steps: readonly Step[], options: Options = {}): Promise<string[]> {
  const { seeds = 8, hasDisk = false, title, ...key } = options;
  let runs: string[][] = [];
  for (let seed = 0; seed < seeds; seed++) runs.push(await simulate(steps, seed));
  const results = [...new Set(runs.map((states) => states.at(-1)!))].sort();
  const [sides, hosts, folder] = [makeSides(), [] as OpenHost[], mkdtempSync(join(tmpdir(), "both-hosts-"))];
  const echo = await openEcho();
  try {
    for (const name of NAMES) {
      const common = { name, peers: { a: "127.0.0.1", b: "127.0.0.1" }, onLog: logLine, ...key };
      hosts.push(
        await (hasDisk
          ? openHost({ ...common, directory: join(folder, name), isClusterFirst: true })
          : openClientHost(common)),
      );
      sides[name].host = hosts.at(-1)!.host;
    }
    for (const [i, step] of steps.entries()) {
      sides[step[0]].host.timers.after(0, perform(sides, step));
      await echo.settle();
      const allowed = [...new Set(runs.map((states) => states[i]))];
      await vi.waitFor(() => expect(show(sides), `${title ?? ""} step ${i}`).toBeOneOf(allowed), {
        timeout: 20_000,
        interval: 2,
      });
      runs = runs.filter((states) => states[i] === show(sides));
    }
    for (const host of hosts) expect((await host.close()).error).toBeUndefined();
    return results;
  } finally {
    echo.close();
    await Promise.all(hosts.map((host) => host.close()));
    rmSync(folder, { recursive: true });
  }
}

/** Round trips on another connection let the packets pass that no program sees, such as a reset after an end. */
async function openEcho(): Promise<{ settle(): Promise<void>; close(): void }> {
  const server = createServer({ noDelay: true }, (socket) => socket.pipe(socket)).listen(0, "127.0.0.1");
  await once(server, "listening");
  const socket = connect({ host: "127.0.0.1", port: (server.address() as AddressInfo).port, noDelay: true });
  return {
    settle: async () => {
      for (let i = 0; i < 4; i++) {
        socket.write("x");
        await once(socket, "data");
      }
    },
    close: () => {
      socket.destroy();
      server.close();
    },
  };
}
