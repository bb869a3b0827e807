/** Three members with the default options under a steady load, on links of limited bandwidth. */
import { withNodeEngine } from "../../../runtime/engine/engine.ts";
import { Control } from "../../../sim/control.ts";
import type { Host } from "../../../sim/host.ts";
import { type RaftOptions, type Replica, type ReplicaError, startReplica } from "../index.ts";
import { THREE } from "./hosts.fixture.ts";

export type Load = {
  readonly linkBytesPerSecond: number;
  readonly commandBytes: number;
  /** The offered load, as a multiple of a link's bandwidth. */
  readonly share: number;
  readonly at: "leader" | "follower" | "all";
  readonly seconds: number;
  /** A fault to inject three seconds after the load has begun. */
  readonly fault?: (control: Control, leader: string) => Promise<void>;
  readonly latencyUs?: number;
  /** The size of each buffer of a connection. The default resembles the production host. */
  readonly bufferBytes?: number;
  readonly syncUs?: number;
  readonly callTimeoutUs?: number;
  readonly raft?: Partial<RaftOptions>;
};

export type LoadResult = {
  /** Each sender's throughput of successful commands in the last four seconds, as a fraction of a link's bandwidth. */
  readonly shares: readonly number[];
  readonly total: number;
  /** The number of failed commands by their code, and of failed reads as "read". */
  readonly errors: Readonly<Record<string, number>>;
  /** The time from the end of the load until a new command has succeeded. */
  readonly recoveryUs: number;
  /** The first leader's largest backlog of uncommitted entries, as the time to send it over one link. */
  readonly backlogSeconds: number;
};

const SECOND_US = 1_000_000;
const TICK_US = 10_000;
const MEASURED_SECONDS = 4;

export function runLoad(load: Load): Promise<LoadResult> {
  const { linkBytesPerSecond, commandBytes, seconds, latencyUs = 500, bufferBytes = 2_000_000, raft = {} } = load;
  const capacity = linkBytesPerSecond / commandBytes;
  const command = "c".repeat(commandBytes);
  const limits = load.callTimeoutUs === undefined ? {} : { timeoutUs: load.callTimeoutUs };
  return withNodeEngine({}, async (engine) => {
    const latency = { shape: "constant", minUs: latencyUs, meanUs: latencyUs, tailPerMillion: 0 } as const;
    const link = { bytesPerSecond: linkBytesPerSecond, latency: { ...latency, tailUsMax: latencyUs } };
    const stream = { sendBufferBytes: bufferBytes, receiveBufferBytes: bufferBytes, userTimeoutUs: 900 * SECOND_US };
    const { syncUs = 500 } = load;
    const disk = { capacityBytes: 4e9, sync: { minUs: syncUs, maxUs: syncUs, tailPerMillion: 0, tailMaxUs: syncUs } };
    const control = new Control({ seed: "load", engine, network: { link, stream }, disk });
    const replicas = new Map<string, Replica<{ count: number }, string, number>>();
    const successes = new Map<string, number>();
    const errors: Record<string, number> = {};
    const countError = (code: string): void => void (errors[code] = (errors[code] ?? 0) + 1);
    let senders: readonly string[] = [];
    let prober: string | undefined;
    let recoveredUs = Infinity;

    async function program(host: Host): Promise<void> {
      const { name } = host;
      const initial = () => ({ count: 0 });
      const apply = (state: { count: number }, _: string): number => ++state.count;
      const replica = await startReplica(host, { members: THREE, port: 7000, initial, apply, raft });
      replicas.set(name, replica);
      const onSuccess = (): unknown => successes.set(name, (successes.get(name) ?? 0) + 1);
      for (let owed = 0, tick = 0; prober !== name; tick++, await host.timers.sleep(TICK_US)) {
        if (senders.length > 0 && tick % 100 === 0) replica.read(() => null).catch(() => countError("read"));
        if (senders.includes(name)) owed += (load.share * capacity * TICK_US) / SECOND_US / senders.length;
        for (; owed >= 1; owed--)
          replica.submit(command, limits).then(onSuccess, ({ code }: ReplicaError) => countError(code));
      }
      while (recoveredUs === Infinity)
        recoveredUs = await replica.submit("").then(
          () => control.nowUs,
          () => Infinity,
        );
    }

    const wait = (us: number): Promise<unknown> => control.run(control.nowUs + us);
    for (const name of THREE) control.addHost({ name, program });
    for (const name of THREE) control.boot(name, true);
    await wait(5 * SECOND_US + 50 * syncUs);
    const leader = replicas.get("n1")!.leader()!;
    let backlog = 0;
    control.world.onObservation("raft.turn", (host, _boot, record) => {
      const { lastIndex, commit } = (record as { after: { lastIndex: number; commit: number } }).after;
      if (host === leader) backlog = Math.max(backlog, lastIndex - commit);
    });
    senders = { leader: [leader], follower: [THREE.find((name) => name !== leader)!], all: THREE }[load.at];
    await wait(3 * SECOND_US);
    await load.fault?.(control, leader);
    await wait((seconds - 3 - MEASURED_SECONDS) * SECOND_US);
    successes.clear();
    await wait(MEASURED_SECONDS * SECOND_US);
    const shares = senders.map((name) => (successes.get(name) ?? 0) / MEASURED_SECONDS / capacity);
    const endUs = control.nowUs;
    prober = senders[0];
    senders = [];
    while (recoveredUs === Infinity && control.nowUs < endUs + 60 * SECOND_US) await wait(SECOND_US);
    const total = shares.reduce((sum, share) => sum + share);
    return { shares, total, errors, recoveryUs: recoveredUs - endUs, backlogSeconds: backlog / capacity };
  });
}

/** Returns a fault that pauses the leader. A pause of more than an election timeout changes the leader. */
export function pauseOf(pauseUs: number): Required<Load>["fault"] {
  return async (control, leader) => {
    control.pause(leader);
    await control.run(control.nowUs + pauseUs);
    control.resume(leader);
  };
}
