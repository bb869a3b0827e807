/** Which lists of members a folder accepts. */
import { expect, test } from "vitest";
import { type Hosts, sampleOf, THREE, withHosts } from "./hosts.fixture.ts";

const WRONG = [[["n1"]], [["n1", "n2"]], [[...THREE, "n4"]], [["n2", "n1", "n3"]], [["n1", "n3", "n2"]]];

/** Gives the hosts the folders of a group of 0.9.0, which lack the file `founders`, and leaves them stopped. */
async function copyOld(hosts: Hosts, kind: string): Promise<void> {
  const start = sampleOf(`91c5f7f9/group-${kind}`, "/raft");
  await hosts.start(THREE, { start } as never, true);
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
  ...WRONG.slice(0, 4).map(([members]) => [members!, "snapshots"] as const),
  ...[0, 1, 3].map((i) => [WRONG[i]![0]!, "log"] as const),
])("a folder of 0.9.0 refuses %j by its %s", (members, kind) =>
  withHosts({}, async (hosts) => {
    await copyOld(hosts, kind);
    await hosts.start(["n3"], { members: THREE });
    await expectRefusal(hosts, members);
  }),
);

test("a folder of 0.9.0 records only a list that has worked", () =>
  withHosts({}, async (hosts) => {
    await copyOld(hosts, "log");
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
