/** A group of the etcd store on the simulator, and a client that follows a script: for tests. */
import { expect } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { RAFT_DEFAULTS } from "../raft/options.ts";
import { EtcdClient, type EtcdClientSettings } from "./client.ts";
import type { Method, RequestOf, ResponseOf } from "./handler.ts";
import { eraseMember, MemberError } from "./open/identity.ts";
import { type MemberOptions, serveMember } from "./open/member.ts";
import type { EtcdServer, EtcdServerSettings } from "./server.ts";

export const SECOND_US = 1_000_000;

export type Script = {
  readonly control: Control;
  readonly host: Host;
  /** Fails the test when it is not answered. */
  call<M extends Method>(method: M, fields: Partial<RequestOf<M>>, server?: number): Promise<ResponseOf<M>>;
  readonly client: EtcdClient;
  /** The server of each host's latest boot. */
  readonly running: ReadonlyMap<string, EtcdServer>;
  readonly another: (settings?: Partial<EtcdClientSettings>) => EtcdClient;
  /** Kills the members at these places, and boots them again. */
  restart(...places: readonly number[]): void;
  /** The place of the member that leads. */
  leader(): Promise<number>;
};

type Setup = Partial<EtcdServerSettings> &
  Pick<MemberOptions, "backup"> & { readonly hosts?: number; readonly onBoot?: (host: Host) => void };

/** Runs a script on a client of three members; further hosts wait to be added. */
export async function withGroup(setup: Setup, script: (script: Script) => Promise<void>): Promise<void> {
  await withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "etcd", engine, supervisorDelayUs: 100_000 });
    const names = Array.from({ length: setup.hosts ?? 3 }, (_, i) => `n${i + 1}`);
    const peers = names.map((name) => ({ name, peerURLs: [`http://${name}:7000`] }));
    const running = new Map<string, EtcdServer>();
    // A host that is not a member exits, and tries again with an empty disk.
    const program = async (host: Host): Promise<void> => {
      setup.onBoot?.(host);
      const { name } = host;
      const isFounder = names.indexOf(name) < 3 && !removed.has(name);
      const group = { initialCluster: isFounder ? peers.slice(0, 3) : peers, isJoining: !isFounder };
      const ports = { peerPort: 7_000, clientPort: 7_001, clientURLs: [`http://${name}:7001`] };
      try {
        const member = await serveMember(host, {
          ...setup,
          name,
          ...group,
          ...ports,
          settings: { ...SETTINGS, ...setup },
        });
        running.set(name, member.server);
        await member.dismissed;
        removed.add(name);
        await eraseMember(host);
      } catch (error) {
        if (!(error instanceof MemberError)) throw error;
      }
      host.exit("This host is not a member.");
    };
    const removed = new Set<string>();
    for (const name of names) control.addHost({ name, program });
    const servers = names.map((host, i) => ({ id: i + 1, address: { host, port: 7_001 } }));
    let isDone = false;
    control.addHost({
      name: "c1",
      isSupervised: false,
      program: async (host) => {
        const timing = { attemptTimeoutUs: 300_000, requestTimeoutUs: 5 * SECOND_US, backoffUsMax: 20_000 };
        const another: Script["another"] = (own) => new EtcdClient(host, { servers, settings: { ...timing, ...own } });
        const client = another();
        const restart: Script["restart"] = (...places) => {
          for (const place of places) control.kill(`n${place + 1}`);
          for (const place of places) control.boot(`n${place + 1}`);
        };
        const call: Script["call"] = async (method, fields, server) => {
          const outcome = await client.call(method, fields, server);
          if (outcome.kind !== "answered") throw new Error(`${method}: ${JSON.stringify(outcome)}`);
          return outcome.response;
        };
        const leader = async (): Promise<number> => {
          await call("kv/range", { key: "x" });
          return Number((await call("maintenance/status", {})).leader) - 1;
        };
        await script({ control, host, call, client, running, another, restart, leader });
        isDone = true;
      },
    });
    for (const name of names) control.boot(name, true);
    control.boot("c1");
    for (let i = 0; i < 200 && !isDone; i += 1) await control.run(control.nowUs + SECOND_US / 4);
    expect(control.world.properties.uncaught).toEqual([]);
    expect(isDone).toBe(true);
  });
}

const SETTINGS: EtcdServerSettings = {
  hasForwarding: true,
  quotaBytes: 100_000_000,
  hashCheckEveryUs: 0,
  requestTimeoutUs: 2 * SECOND_US,
  pendingMax: 100,
  leaseExtraUs: 300_000,
  ttlMin: 1,
  tickUs: 50_000,
  checkpointEveryUs: 0,
  requestBytesMax: 100_000,
  operationsMax: 128,
  eventsPerTurn: 1_000,
  responseBytesMax: 100_000,
  progressEveryUs: 600 * SECOND_US,
  raft: { ...RAFT_DEFAULTS, transport: "connections" },
};
