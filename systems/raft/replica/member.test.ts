/** Observing and stopping a replica. */
import { expect, test } from "vitest";
import { type ReplicaStatus, startReplica } from "../index.ts";
import { COUNTER, THREE, withHosts } from "./hosts.fixture.ts";

test("every listener gets each change of leader, whatever the other listeners do", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(THREE, { members: THREE }, true);
    const first = hosts.leader();
    const other = THREE.find((name) => name !== first)!;
    const notices: ReplicaStatus[] = [];
    let cancelledCount = 0;
    await hosts.on(first, (counter) => {
      counter.subscribe(() => expect.fail("on purpose"));
      counter.subscribe(() => Promise.reject(Object.create(null)));
      const cancel = counter.subscribe(() => {
        cancelledCount += 1;
        cancel();
        return counter.submit(counter.readLocal(({ total }) => total + 1));
      });
      counter.subscribe((status) => notices.push(status));
    });
    await hosts.on(first, (counter) => counter.transferLeadership(other));
    await hosts.wait(1);
    await hosts.on(other, (counter) => counter.transferLeadership(first));
    await hosts.wait(1);
    const leaders = notices.map(({ leader }) => leader).filter((name, i, all) => name !== all[i - 1]);
    expect(leaders).toEqual([first, null, other, null, first]);
    expect(notices.at(-1)).toEqual(hosts.counters.get(first)!.status());
    expect([cancelledCount, await hosts.add(first, 0)]).toEqual([1, 1]);
  }));

test("a local read needs no quorum, and returns a copy", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(THREE, { members: THREE }, true);
    await hosts.add("n1", 5);
    for (const name of ["n2", "n3"]) hosts.control.kill(name);
    await hosts.on("n1", (counter) => (counter.readLocal((state) => state).total = 6));
    expect(await hosts.on("n1", (counter) => counter.readLocal((state) => state))).toEqual({ total: 5 });
  }));

test.each(["connections", "datagrams"] as const)(
  "on %s, a leader that stops hands over, and can start again",
  (transport) =>
    withHosts({ raft: { transport } }, async (hosts) => {
      await hosts.start(THREE, { members: THREE }, true);
      const leader = hosts.leader();
      const roles: string[] = [];
      const outcome = await hosts.on(leader, async (counter, host) => {
        counter.subscribe(({ role }) => roles.push(role));
        const open = counter.submit(1);
        const startUs = host.clock.monotonicUs();
        await Promise.all([counter.stop(), counter.stop()]);
        const isQuick = host.clock.monotonicUs() - startUs < 300_000;
        const successor = hosts.leader();
        const late = await counter.submit(1).catch(({ code }) => code);
        const next = await startReplica(host, { ...COUNTER, members: THREE, raft: { transport } });
        await counter.stop();
        return [await open, isQuick, THREE.includes(successor), late, await next.submit(10), roles.at(-1)];
      });
      expect(outcome).toEqual([1, true, true, "unavailable", 11, "stopped"]);
    }),
);

test("a follower's calls after a new start are not taken for those before it", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(THREE, { members: THREE }, true);
    const outcome = await hosts.on(THREE.find((name) => name !== hosts.leader())!, async (counter, host) => {
      await counter.submit(1);
      await counter.stop();
      return (await startReplica(host, { ...COUNTER, members: THREE })).submit(10);
    });
    expect(outcome).toBe(11);
  }));

test("without a quorum, stop settles the open calls first, and leaves nothing open", () =>
  withHosts({ canChange: true }, async (hosts) => {
    await hosts.start(THREE, { members: THREE }, true);
    const leader = hosts.leader();
    for (const name of THREE) if (name !== leader) hosts.control.kill(name);
    const codes = await hosts.on(leader, async (counter) => {
      const settled: string[] = [];
      const calls = [counter.submit(1), counter.read(() => 1), counter.addMember("n4")];
      for (const [i, call] of calls.entries()) call.catch(({ code }) => (settled[i] = code));
      await counter.stop();
      return [...settled];
    });
    expect(codes).toEqual(["indeterminate", "unavailable", "unavailable"]);
    await hosts.wait(1);
    const machine = hosts.control.host(leader);
    expect([machine.held("files"), machine.held("sockets"), machine.held("timers")]).toEqual([[], [], []]);
  }));

test("stop does not wait for a full disk, and may be called from a query", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(["n1"], { members: ["n1"] }, true);
    await hosts.add("n1", 1);
    const full = { kind: "disk-full", freeBytes: 0, shrinkBytesPerSecond: 0 } as const;
    const heal = hosts.control
      .host("n1")
      .disk.setFault({ ...full, fault: { index: 0, kind: "disk-full", effects: 0 } });
    const open = hosts.begin("n1", (counter) => counter.submit("1".repeat(20_000) as never));
    await hosts.wait(1);
    expect(await hosts.on("n1", (counter) => counter.read(() => void counter.stop()).then(counter.stop))).toBe(
      undefined,
    );
    expect(open.outcome).toMatchObject({ code: "indeterminate" });
    heal();
    const restart = hosts.on("n1", async (_, host) =>
      (await startReplica(host, { ...COUNTER, members: ["n1"] })).submit(0),
    );
    expect(await restart).toBe(1);
  }));

test("a member that waits or is refused frees its port and folder too", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(["n1"], { members: ["n1"] });
    const roles = await hosts.on("n1", async (refused, host) => {
      const seen = [refused.status().role];
      await refused.stop();
      for (let i = 0; i < 2; i++) {
        const waiting = await startReplica(host, { ...COUNTER, join: ["n2"] });
        seen.push(waiting.status().role);
        await waiting.stop();
      }
      return seen;
    });
    expect(roles).toEqual(["refused", "waiting", "waiting"]);
  }));
