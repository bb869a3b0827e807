/** Members of a store that come and go, on the simulator: an operator with servers, disks and a network. */
import { expect, test } from "vitest";
import { RaftMonitor } from "../../checkers/raft/monitor.ts";
import type { RaftStateRecord } from "../../checkers/raft/record.ts";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { RAFT_DEFAULTS, type RaftOptions } from "../raft/options.ts";
import { createKvAdmin, type GroupView, type KvAdmin } from "./admin.ts";
import { createKvClient } from "./client.ts";
import type { Outcome } from "./operation.ts";
import { KV_CLIENT_DEFAULTS, KV_SERVER_DEFAULTS } from "./options.ts";
import { type KvMember, kvServer } from "./server.ts";

const SECOND_US = 1_000_000;

type Operator = {
  readonly host: Host;
  readonly admin: KvAdmin;
  readonly put: (key: string) => Promise<Outcome>;
  /** What the leader says of the group, once there is one that satisfies. */
  readonly leader: (isWanted?: (view: GroupView) => boolean) => Promise<{ server: number; view: GroupView }>;
};

/** Three founders and a fourth host; `script` runs on a client. */
async function withGroup(
  options: Partial<RaftOptions>,
  script: (operator: Operator, control: Control) => Promise<void>,
): Promise<void> {
  await withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "members", engine, supervisorDelayUs: 100_000 });
    const monitor = new RaftMonitor({ voters: 3, isForgiven: () => false });
    control.world.onObservation("raft.state", (_host, _incarnation, data) => monitor.observe(data as RaftStateRecord));
    const members: KvMember[] = [1, 2, 3, 4].map((id) => ({
      id,
      host: `n${id}`,
      raftPort: 7_000,
      clientPort: 7_001,
    }));
    const settings = { ...KV_SERVER_DEFAULTS, raft: { ...RAFT_DEFAULTS, ...options } };
    for (const { host: name } of members)
      control.addHost({ name, program: kvServer({ members, settings, founders: 3 }) });
    const servers = members.map(({ id, host: name, clientPort: port }) => ({ id, address: { host: name, port } }));
    let isDone = false;
    control.addHost({
      name: "c1",
      isSupervised: false,
      program: async (host) => {
        const client = createKvClient(host, { servers, settings: KV_CLIENT_DEFAULTS });
        const admin = createKvAdmin(host, { timeoutUs: 100_000, random: host.random });
        const leader: Operator["leader"] = async (isWanted = () => true) => {
          for (;;) {
            for (const { id, address } of servers) {
              const view = await admin.group(address);
              if (view?.isLeader && isWanted(view)) return { server: id, view };
            }
            await host.timers.sleep(20_000);
          }
        };
        const put = (key: string): Promise<Outcome> => client.invoke({ f: "put", key, value: "v" });
        await script({ host, admin, put, leader }, control);
        isDone = true;
      },
    });
    for (const { host } of members) control.boot(host, true);
    control.boot("c1");
    for (let i = 0; i < 100 && !isDone; i += 1) await control.run(control.nowUs + SECOND_US / 4);
    expect(control.world.properties.uncaught).toEqual([]);
    expect(isDone).toBe(true);
    expect(monitor.violations).toEqual([]);
  });
}

const addressOf = (server: number): { host: string; port: number } => ({ host: `n${server}`, port: 7_001 });

for (const transport of ["datagrams", "connections"] as const) {
  test(`a host that lost its disk comes back as a new member and takes the place of the old one, over ${transport}`, async () => {
    await withGroup({ transport, snapshotThresholdEntries: 5 }, async ({ host, admin, put, leader }, control) => {
      for (let i = 0; i < 12; i += 1) expect(await put(`k${i}`)).toMatchObject({ type: "ok" });
      const { server } = await leader();
      const lost = (server % 3) + 1;
      control.wipe(`n${lost}`);
      control.boot(`n${lost}`);
      await host.timers.sleep(SECOND_US);
      const fresh = await admin.group(addressOf(lost));
      // The second boot of a host among four.
      expect(fresh).toMatchObject({ member: lost + 4, isLeader: false, configuration: { voters: [] } });

      expect(await admin.change(addressOf(server), { add: [lost + 4] })).toBe(null);
      await leader(({ configuration }) => configuration.learners.includes(lost + 4));
      for (;;) {
        const refusal = await admin.change(addressOf(server), { promote: [lost + 4], remove: [lost] });
        if (refusal === null) break;
        expect(["learner-lags", "under-way"]).toContain(refusal);
        await host.timers.sleep(20_000);
      }
      const { view } = await leader(({ configuration }) => configuration.outgoing.length === 0);
      expect(view.configuration.voters).toEqual([1, 2, 3, lost + 4].filter((id) => id !== lost));

      // One founder fewer: the new member's word is needed now.
      control.kill(`n${[1, 2, 3].find((id) => id !== lost && id !== server)}`);
      expect(await put("last")).toMatchObject({ type: "ok" });
    });
  });
}

test("a member keeps its id and the group over boots, and one that was removed takes no part", async () => {
  await withGroup({ snapshotThresholdEntries: 5 }, async ({ host, admin, put, leader }, control) => {
    const { server } = await leader();
    await put("a");
    const removed = (server % 3) + 1;
    expect(await admin.change(addressOf(server), { remove: [removed] })).toBe(null);
    for (let i = 0; i < 12; i += 1) await put(`k${i}`);
    for (const id of [1, 2, 3]) control.powerLoss(`n${id}`);
    for (const id of [1, 2, 3]) control.boot(`n${id}`);
    const { view } = await leader();
    expect(view.configuration.voters).toEqual([1, 2, 3].filter((id) => id !== removed));
    expect(await put("b")).toMatchObject({ type: "ok" });
    expect(await admin.group(addressOf(removed))).toMatchObject({ member: removed, isLeader: false });
    await host.timers.sleep(2 * SECOND_US);
    expect(view.term).toBe((await leader()).view.term);
  });
});
