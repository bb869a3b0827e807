import { expect, test } from "vitest";
import { linearizable } from "../../run/named-checks.ts";
import { run } from "../../run/execute.ts";
import { scenario } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import { readFile } from "../../systems/kit/files.ts";
import { makeFolders } from "../../systems/kit/folders.ts";
import { nestHost } from "../../systems/kit/nested-host.ts";
import { startRaftNode } from "../../systems/raft/node.ts";
import { RAFT_DEFAULTS } from "../../systems/raft/options.ts";
import { groupsSpecification } from "./group-specification.ts";
import { GROUP_SETTINGS, watchRaftGroups } from "./groups.ts";
import { RAFT_TARGETS } from "./watch.ts";

type Flaw = "none" | "shared-label" | "deaf-member";

/** Group 1 has no first state. Group 3 starts late, and group 2 ends. In each, n4 replaces n1. */
async function runGroup(parent: Host, group: number, flaw: Flaw): Promise<void> {
  await parent.timers.sleep(group === 3 ? 800_000 : 0);
  const directory = `/groups/${group}`;
  await makeFolders(parent, directory);
  const { host, end } = nestHost(parent, { label: flaw === "shared-label" ? "g" : `g${group}`, directory });
  const idOf = (n: number): number => 10 * n + group;
  const addressOf = (id: number) => ({ host: `n${Math.floor(id / 10)}`, port: group });
  const id = idOf(Number(host.name.slice(1)));
  const node = await startRaftNode(host, {
    id,
    members: [1, 2, 3].map((n) => ({ id: idOf(n), address: addressOf(idOf(n)) })),
    admission: { newId: id, addressOf },
    options: { ...RAFT_DEFAULTS, cluster: group, snapshotThresholdEntries: 8, snapshotKeepEntries: 2 },
    stateMachine: { apply: () => 0, snapshot: () => [], restore: () => {} },
    directory: "/raft",
    isNew: (await readFile(host, "/raft/identity")) === null,
    ...(group > 1 && host.name !== "n4" && { firstState: [Uint8Array.of(group)] }),
  });
  for (let i = 0; i < 20; i++) {
    await host.timers.sleep(100_000);
    const { voters, learners } = node!.configuration;
    node!.propose(Uint8Array.of(group, i));
    if (learners.includes(idOf(4))) node!.changeMembers({ promote: [idOf(4)], remove: [idOf(1)] });
    else if (!voters.includes(idOf(4))) node!.changeMembers({ add: [idOf(4)] });
    if (flaw === "deaf-member" && id === 33 && i === 10) node!.stop();
  }
  if (group === 2) await end();
}

function runGroups(flaw: Flaw, faults: readonly object[], options: object = {}) {
  const groups = scenario({
    name: "groups",
    title: "three groups",
    settings: { ...GROUP_SETTINGS, nodes: { kind: "choice", of: [4], about: "nodes" } },
    node: () => (host) => {
      for (const group of [1, 2, 3]) host.spawn("group", () => runGroup(host, group, flaw));
    },
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [{ process: 0, afterUs: 1, f: "write", value: 1 }],
    faults: { kinds: ["kill", "power-loss"] },
    targets: [...RAFT_TARGETS, "first-leader"],
    watch: (control, context, given) =>
      watchRaftGroups(control, context, given, { named: { "first-leader": "g1" }, isDue: (label) => label !== "g2" }),
    checks: [linearizable("register")],
    specification: groupsSpecification({ founders: 3 }),
  });
  const settings = { isWatchedClosely: true, hasInputChecks: true, chaosUs: 2_500_000 };
  return run(groups, { seed: "1", settings, plan: { format: 1, faults } }, options);
}

const failuresOf = ({ properties }: Awaited<ReturnType<typeof run>>) =>
  properties.filter(({ verdict }) => verdict !== "valid").map(({ name, reason }) => `${name}: ${reason}`);

test("groups that start, end and change members pass all monitors and the specification", async () => {
  const faults = [
    { kind: "power-loss", hosts: ["first-leader"], atUs: 700_000, forUs: 100_000 },
    { kind: "kill", hosts: ["leader"], atUs: 1_900_000, forUs: 100_000 },
  ];
  const result = await runGroups("none", faults, { isValidating: true });
  expect([failuresOf(result), result.unstruck]).toEqual([[], []]);
  expect(result.properties.map(({ name }) => name)).toEqual(
    expect.arrayContaining(["raft", "raft.turns", "raft.files"]),
  );
  expect(result.specification!.matched["Found"]).toBe(6);
  expect(result.specification!.matched["ChangeGroup"]).toBeGreaterThan(6);
});

test("monitors and the specification each reject two groups under one label", async () => {
  expect(failuresOf(await runGroups("shared-label", [])).join()).toContain("In group g, ");
  const { specification } = await runGroups("shared-label", [], { isValidating: true, isSpecificationAlone: true });
  expect(specification!.mismatch!.message).toMatch(/^g, /);
});

test("a member that stays behind in one group is reported", async () => {
  expect(failuresOf(await runGroups("deaf-member", []))).toEqual([expect.stringMatching(/raft-applied.*group g3/)]);
});
