/** The limits of the manual that no run of a campaign can afford to reach. */
import { expect, test } from "vitest";
import { inProgram } from "../../kit/program.fixture.ts";
import { startReplica } from "../index.ts";
import { replicaOf, startMember } from "../replica.ts";
import { THREE, withHosts } from "./hosts.fixture.ts";
import { settingsOf } from "./options.ts";

const refused = (text: string): object => ({ code: "refused", message: expect.stringContaining(text) });

test("a group grows to 64 members and no further, and can still replace one", () => {
  const names = Array.from({ length: 65 }, (_, i) => `n${i + 1}`);
  const raft = {
    transport: "datagrams",
    heartbeatUs: 200_000,
    electionTimeoutUsMin: 600_000,
    electionTimeoutUsMax: 3_000_000,
  } as const;
  const body = async (hosts): Promise<void> => {
    const join = { join: ["n1"] };
    await hosts.start(names.slice(0, 63), { members: names.slice(0, 63), canChange: true }, true, 6);
    await hosts.start(["n64", "n65"], join, false, 0.1);
    expect(await hosts.on("n1", (it) => it.addMember("n64"))).toBeUndefined();
    expect(await hosts.on("n1", (it) => it.addMember("n65"))).toMatchObject(refused("at most 64 members"));
    hosts.loseDisk("n64");
    await hosts.start(["n64"], join, false, 0.1);
    expect(await hosts.on("n1", (it) => it.replaceMember("n64"))).toBeUndefined();
    expect(await hosts.add("n64", 7)).toBe(7);
    expect(hosts.membersAt("n1")).toBe(names.slice(0, 64).sort().join(" "));
  };
  return withHosts({ raft }, body, "hosts", names);
});

test("the member with the id 65,535 restarts and leads, and no member can join after it", () =>
  withHosts({}, async (hosts) => {
    const machines = new Map();
    const start = async (host, options) => {
      const member = await startMember(host, settingsOf(host, options), options);
      machines.set(host.name, member.machine);
      return replicaOf(host, member);
    };
    await hosts.start(THREE, { members: THREE, canChange: true, start } as never, true);
    const machine = machines.get("n1");
    await hosts.on("n1", () => machine.submitRoster({ ...machine.roster, version: 1, nextId: 65_535 }, {}));
    await hosts.start(["n4", "n5"], { join: THREE, start } as never);
    expect(await hosts.on("n1", (it) => it.addMember("n4"))).toBeUndefined();
    await hosts.start(["n4"], { join: THREE, start } as never);
    await hosts.on(hosts.leader(), (it) => it.transferLeadership("n4"));
    await hosts.wait(1);
    expect([machines.get("n4").id, hosts.leader(), await hosts.add("n1", 7)]).toEqual([65_535, "n4", 7]);
    expect(await hosts.on("n4", (it) => it.addMember("n5"))).toMatchObject(refused("all of its 65535 ids"));
  }));

test.each([
  ["100,000 commands", { padding: 0, batch: 1_000, batches: 101, delivered: 100_001 }],
  ["64 MiB", { padding: 1_000_000, batch: 1, batches: 72, delivered: 69 }],
])("a listener that falls behind by more than %s gets a notice in place of the rest", (_, sizes) =>
  inProgram(async (host) => {
    const apply = (state, _command: string) => ++state.count;
    const replica = await startReplica(host, { members: ["n1"], port: 1, initial: () => ({ count: 0 }), apply });
    await replica.read(() => null);
    const seen = { count: 0, notices: [] as number[] };
    let release: () => void;
    const blocked = new Promise<void>((resolve) => (release = resolve));
    replica.onApplied((event) => {
      if (event.isSnapshot) seen.notices.push(seen.count);
      seen.count = event.isSnapshot ? replica.readLocal(({ count }) => count) : seen.count + 1;
      return seen.count === 1 ? blocked : undefined;
    });
    const command = " ".repeat(sizes.padding);
    for (let i = 0; i < sizes.batches; i++)
      await Promise.all(Array.from({ length: sizes.batch }, () => replica.submit(command)));
    release!();
    await host.timers.sleep(1_000);
    const count = await replica.submit("last");
    await host.timers.sleep(1_000);
    expect(seen).toEqual({ count, notices: [sizes.delivered] });
  }),
);
