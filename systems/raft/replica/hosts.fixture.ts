/** Hosts n1 to n5 that run a replicated counter with the options that a test gives them at each start. */
import * as fs from "node:fs";
import * as path from "node:path";
import { withNodeEngine } from "../../../runtime/engine/engine.ts";
import { Control } from "../../../sim/control.ts";
import type { Host } from "../../../sim/host.ts";
import { makeFolder, replaceFile } from "../../kit/files.ts";
import { type JoinOptions, type Replica, type ReplicaOptions, startReplica } from "../index.ts";

type State = { total: number };
export type Counter = Replica<State, number, number>;
export type Options = Partial<ReplicaOptions<State, number, number> & JoinOptions<State, number, number>> & {
  /** Stands in for `startReplica`, for example that of another release. */
  readonly start?: typeof startReplica;
};

export const THREE: readonly string[] = ["n1", "n2", "n3"];
const FIVE: readonly string[] = [...THREE, "n4", "n5"];
export const COUNTER = {
  port: 7000,
  initial: (): State => ({ total: 0 }),
  apply: (state: State, amount: number): number => (state.total += amount),
};

const SAMPLES = path.join(import.meta.dirname, "../../../tests/compatibility/fixtures");

/**
 * Reads a sample of a stopped group (tests/compatibility/fixtures/README.md). Returns a function that copies a host's
 * folder from it to that host's disk.
 */
export function sampleOf(sample: string, folder: string): (host: Host) => Promise<void> {
  const root = path.join(SAMPLES, sample);
  const files = fs.readdirSync(root).flatMap((owner) =>
    fs
      .readdirSync(path.join(root, owner, folder))
      .sort()
      .map((name) => ({ owner, name, bytes: new Uint8Array(fs.readFileSync(path.join(root, owner, folder, name))) })),
  );
  return async (host) => {
    await makeFolder(host, folder);
    for (const { owner, name, bytes } of files)
      if (owner === host.name) await replaceFile(host, { folder, name }, bytes);
  };
}

/** Returns a `start` for an empty disk, which it first fills with a sample of a group whose total is 100. */
export function fromSample(sample: string): typeof startReplica {
  const copy = sampleOf(sample, "/raft");
  return async (host, options) => {
    await copy(host);
    return startReplica(host, options);
  };
}

export class Hosts {
  readonly control: Control;
  readonly counters: Map<string, Counter> = new Map();
  readonly #hosts: Map<string, Host> = new Map();
  readonly #options: Map<string, Options> = new Map();

  constructor(control: Control, common: Options, names: readonly string[] = FIVE) {
    this.control = control;
    control.isSupervising = false;
    const program = async (host: Host): Promise<void> => {
      this.#hosts.set(host.name, host);
      const { start = startReplica, ...options } = { ...COUNTER, ...common, ...this.#options.get(host.name) };
      this.counters.set(host.name, await start(host, options as ReplicaOptions<State, number, number>));
    };
    for (const name of names) control.addHost({ name, program });
  }

  async wait(seconds: number): Promise<void> {
    await this.control.run(this.control.nowUs + Math.round(seconds * 1_000_000));
  }

  /** Boots or restarts these hosts, and by default waits long enough for an election. */
  async start(
    names: readonly string[],
    options: Options,
    isFirst: boolean = false,
    seconds: number = 2,
  ): Promise<void> {
    for (const name of names) {
      this.#options.set(name, options);
      this.control.kill(name);
      this.control.boot(name, isFirst);
    }
    await this.wait(seconds);
  }

  loseDisk(name: string): void {
    this.control.kill(name);
    this.control.wipe(name);
  }

  /** Begins a call on a host. The outcome is its result or its error, once time has passed. */
  begin(name: string, call: (counter: Counter, host: Host) => unknown): { outcome: unknown } {
    const cell = { outcome: "pending" as unknown };
    const keep = (value: unknown): void => void (cell.outcome = value);
    const attempt = async (): Promise<unknown> => call(this.counters.get(name)!, this.#hosts.get(name)!);
    const run = (): void => void attempt().then(keep, keep);
    const owner = this.control.host(name).incarnation;
    this.control.world.at(this.control.nowUs, { owner, kind: { name: "call", sync: false, run } });
    return cell;
  }

  /** Makes a call on a host, and returns its result or its error, or "pending" after 12 s. */
  async on(name: string, call: (counter: Counter, host: Host) => unknown): Promise<unknown> {
    const cell = this.begin(name, call);
    for (let i = 0; i < 240 && cell.outcome === "pending"; i++) await this.wait(0.05);
    return cell.outcome;
  }

  add(name: string, amount: number): Promise<unknown> {
    return this.on(name, (counter) => counter.submit(amount));
  }

  roleOf(name: string): string {
    return this.counters.get(name)!.status().role;
  }

  leader(): string {
    return [...this.counters.keys()].find(
      (name) => this.control.stateOf(name) === "up" && this.roleOf(name) === "leader",
    )!;
  }

  /** The members in order, as this host knows them. A member without a vote has a question mark. */
  membersAt(name: string): string {
    const members = this.counters.get(name)!.members();
    return members
      .map((member) => `${member.name}${member.isVoter ? "" : "?"}`)
      .sort()
      .join(" ");
  }

  /** The durable files of a host, as text that can be compared. */
  filesOf(name: string): string[] {
    return this.control
      .host(name)
      .disk.durableFiles()
      .map(({ path, bytes }) => `${path} ${bytes.join()}`);
  }
}

/** Rejects if the body does, or if a host has crashed or violated a property. */
export function withHosts(
  common: Options,
  body: (hosts: Hosts) => Promise<void>,
  seed: string = "hosts",
  names: readonly string[] = FIVE,
): Promise<void> {
  return withNodeEngine({ isCheckingClaims: true }, async (engine) => {
    const control = new Control({ seed, engine });
    await body(new Hosts(control, common, names));
    const { uncaught, violations } = control.world.properties;
    if (uncaught.length + violations.length > 0) throw new Error(JSON.stringify([...uncaught, ...violations]));
  });
}
