/** RAFT-19 to RAFT-28: a group on `startReplica` that changes, its listeners, and members that disagree. */
import type { Hosts, Options } from "../../../systems/raft/replica/hosts.fixture.ts";
import { expectStep, load, type Verdict, type Witness } from "../../witness.fixture.ts";

const THREE = ["n1", "n2", "n3"];

/** The script resolves with what it found, and with what a correct group gives. */
function witnessOf(name: string, options: Options, script: (hosts: Hosts) => Promise<[unknown, unknown]>): Witness {
  return async (root): Promise<Verdict> => {
    const file = "systems/raft/replica/hosts.fixture.ts";
    const { withHosts } = await load<typeof import("../../../systems/raft/replica/hosts.fixture.ts")>(root, file);
    let [found, expected] = ["", ""];
    await withHosts({ ...options, canChange: true }, async (hosts) => {
      await hosts.start(THREE, { members: THREE }, true);
      await hosts.start(["n4", "n5"], { join: THREE });
      expectStep((await hosts.add("n1", 1)) === 1, "the first command");
      [found = "", expected = ""] = (await script(hosts)).map((value) => JSON.stringify(value));
    });
    return { violated: found === expected ? [] : [name], told: `found ${found}, and expected ${expected}` };
  };
}

/** The ids under which a host boots from now on. */
function followIds({ control }: Hosts, host: string): number[] {
  const ids: number[] = [];
  control.world.onObservation("raft.state", (name, _boot, record) => {
    const { node, change } = record as { node: number; change: { kind: string } | null };
    if (name === host && change?.kind === "boot") ids.push(node);
  });
  return ids;
}

export const witnessRaft19: Witness = witnessOf(
  "lacks-roster",
  { raft: { snapshotThresholdEntries: 1, snapshotKeepEntries: 0 } },
  async (hosts) => {
    await hosts.on("n1", (it) => it.addMember("n4"));
    await hosts.wait(1);
    return [hosts.membersAt("n4"), "n1 n2 n3 n4"];
  },
);

export const witnessRaft20: Witness = witnessOf("reused-id", {}, async (hosts) => {
  await hosts.on("n1", (it) => it.addMember("n4"));
  await hosts.on("n1", (it) => it.removeMember("n4"));
  const ids = followIds(hosts, "n5");
  await hosts.on("n1", (it) => it.addMember("n5"));
  return [ids, [5]];
});

export const witnessRaft21: Witness = witnessOf("reused-id", {}, async (hosts) => {
  const ids = followIds(hosts, "n4");
  hosts.begin("n1", (it) => it.addMember("n4"));
  for (let i = 0; i < 1_000 && ids.length === 0; i++) await hosts.wait(0.001);
  expectStep(hosts.membersAt("n1").endsWith("n4?"), "the start of a learner");
  hosts.loseDisk("n4");
  await hosts.start(["n4"], { join: THREE });
  await hosts.on("n2", (it) => it.addMember("n4"));
  return [ids, [4, 5]];
});

export const witnessRaft22: Witness = witnessOf("dropped-notice", {}, async (hosts) => {
  const notices: string[] = [];
  const follower = THREE.find((name) => name !== hosts.leader())!;
  await hosts.on(follower, (it) => {
    it.subscribe(({ role, problem }) => notices.push(problem === null ? role : `${role} with a problem`));
    return it.stop();
  });
  return [notices, ["follower", "stopped with a problem"]];
});

export const witnessRaft23: Witness = witnessOf("stolen-notice", {}, async (hosts) => {
  const lasts = ["", ""];
  await hosts.on("n1", (it) => {
    for (const i of [0, 1]) it.subscribe(({ role }) => (lasts[i] = role));
  });
  await hosts.on("n1", (it) => it.stop());
  return [lasts, ["stopped", "stopped"]];
});

export const witnessRaft24: Witness = witnessOf("listener-in-call", {}, async (hosts) => {
  let count = 0;
  await hosts.on("n1", (it) => void it.subscribe(() => (count += 1)));
  const during = await hosts.on("n1", (it) => {
    count = 0;
    void it.stop();
    return count;
  });
  return [during, 0];
});

function totalAt(hosts: Hosts, name: string): Promise<unknown> {
  return hosts.on(name, (it) => it.readLocal(({ total }) => total));
}

export const witnessRaft25: Witness = witnessOf("applied-twice", {}, async (hosts) => {
  let hasCalled = false;
  const apply: Options["apply"] = (state, amount) => {
    state.total += amount;
    if (amount === 100 && !hasCalled) {
      hasCalled = true;
      void hosts.counters.get("n1")!.read(() => null);
    }
    return state.total;
  };
  await hosts.start(["n1"], { members: THREE, apply });
  await hosts.add("n1", 100);
  return [await totalAt(hosts, "n1"), 101];
});

export const witnessRaft26: Witness = witnessOf("foreign-member", {}, async (hosts) => {
  hosts.control.kill("n3");
  for (const name of ["n1", "n2"]) hosts.loseDisk(name);
  await hosts.start(["n1", "n2"], { members: THREE }, true);
  await hosts.add("n1", 100);
  // Without n2, only the vote of the earlier group's n3 could elect a leader.
  hosts.control.kill("n2");
  await hosts.start(["n1"], { members: THREE });
  await hosts.start(["n3"], { members: THREE }, false, 0.1);
  const hasLeader = (): boolean => ["n1", "n3"].some((name) => hosts.roleOf(name) === "leader");
  for (let i = 0; i < 20_000 && !hasLeader(); i++) await hosts.wait(0.0001);
  return [hasLeader(), false];
});

export const witnessRaft27: Witness = witnessOf("own-first-state", {}, async (hosts) => {
  await hosts.start(["n4"], { join: THREE, initial: () => ({ total: 500 }) });
  await hosts.on("n1", (it) => it.addMember("n4"));
  return [await totalAt(hosts, "n4"), 1];
});

export const witnessRaft28: Witness = witnessOf("silent-divergence", {}, async (hosts) => {
  const apply: Options["apply"] = (state, amount) => {
    if (amount < 0) throw new RangeError("The old code cannot subtract.");
    return (state.total += amount);
  };
  await hosts.start(["n3"], { members: THREE, apply });
  await hosts.add("n1", -1);
  await hosts.wait(2);
  return [hosts.counters.get("n3")!.status().divergence !== null, true];
});
