/** Which lists of members a folder accepts. */
import { expect, test } from "vitest";
import { type Hosts, startInOldFormat, THREE, withHosts } from "./hosts.fixture.ts";

const WRONG = [[["n1"]], [["n1", "n2"]], [[...THREE, "n4"]], [["n2", "n1", "n3"]], [["n1", "n3", "n2"]]];

/** Founds a group with a total of 100 on n1 and n3. A folder of 0.9.0 lacks only the file `founders` of 0.10.0. */
async function foundOld(hosts: Hosts): Promise<void> {
  await hosts.start(["n1", "n3"], { members: THREE, start: startInOldFormat }, true);
  await hosts.add("n3", 100);
  await hosts.add("n1", 0);
  for (const name of ["n1", "n3"])
    await hosts.on(name, (_, { disk }) => disk.unlink("/raft/founders").then(() => disk.syncDir("/raft")));
}

async function expectRefusal(hosts: Hosts, members: string[]): Promise<void> {
  hosts.control.kill("n1");
  const before = hosts.filesOf("n1");
  await hosts.start(["n1"], { members });
  const message = expect.stringMatching(/stays out.*keep the disk/);
  expect(await hosts.add("n1", 20)).toMatchObject({ code: "unavailable", message });
  expect([hosts.roleOf("n1"), hosts.filesOf("n1")]).toEqual(["refused", before]);
  await hosts.start(["n1"], { members: THREE });
  expect(await hosts.add("n1", 0)).toBe(100);
}

test.each(WRONG)("a member of n1 n2 n3 refuses %j, and changes nothing", (members) =>
  withHosts({}, async (hosts) => {
    await hosts.start(THREE, { members: THREE }, true);
    await hosts.add("n1", 100);
    await expectRefusal(hosts, members);
  }),
);

test.each([
  ...WRONG.slice(0, 4).map(([members]) => [members!, 1] as const),
  ...[0, 1, 3].map((i) => [WRONG[i]![0]!, 10_000] as const),
])("a folder of 0.9.0 refuses %j with a snapshot after %i entries", (members, snapshotThresholdEntries) =>
  withHosts({ raft: { snapshotThresholdEntries } }, async (hosts) => {
    await foundOld(hosts);
    await expectRefusal(hosts, members);
  }),
);

test("a folder of 0.9.0 records only a list that has worked", () =>
  withHosts({}, async (hosts) => {
    await foundOld(hosts);
    for (const name of THREE) hosts.control.kill(name);
    await hosts.start(["n1"], { members: [...THREE, "n4", "n5"] });
    await hosts.start(THREE, { members: THREE });
    expect(await hosts.add("n1", 0)).toBe(100);
    await expectRefusal(hosts, [...THREE, "n4"]);
  }));

test("a host may get another name in its position, and the refusal of an empty disk names the way to join", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(THREE, { members: THREE }, true);
    hosts.loseDisk("n3");
    await hosts.start(["n1", "n2", "n4"], { members: ["n1", "n2", "n4"] });
    expect(await hosts.add("n1", 1)).toBe(1);
    expect(await hosts.add("n4", 1)).toMatchObject({ message: expect.stringMatching(/join.*replaceMember/) });
    expect(hosts.filesOf("n4")).toEqual([]);
  }));

test("a group that can change refuses another name in a position", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(THREE, { members: THREE, canChange: true }, true);
    await hosts.add("n1", 100);
    await hosts.start(["n3"], { members: ["n1", "typo", "n3"], canChange: true });
    expect(hosts.roleOf("n3")).toBe("refused");
  }));

test("a member ignores a group that others have founded with a longer list", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(["n1"], { members: ["n1"] }, true);
    await hosts.add("n1", 100);
    await hosts.start(["n2", "n3"], { members: THREE }, true);
    expect([await hosts.add("n2", 1), await hosts.add("n1", 1)]).toEqual([1, 101]);
  }));
