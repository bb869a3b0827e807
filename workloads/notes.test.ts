/** What a run says besides its verdict: broken set-ups, half-open connections, lost grants, and what is untested. */
import { expect, test } from "vitest";
import { TestedSum } from "../campaign/summary/tested.ts";
import { RepeatedError } from "../campaign/failures/repeated-error.ts";
import { run } from "../run/execute.ts";
import type { Scenario } from "../run/scenario.ts";
import type { Host } from "../sim/host.ts";
import { lock, replicas, uniqueIds } from "./index.ts";

const SECOND = 1_000_000;
const SILENT = "silent TCP connections (hasSilentConnections: true)";

async function runOf(scenario: Scenario, ...faults: object[]) {
  const result = await run(scenario, { seed: "1", settings: { chaosUs: 6 * SECOND }, plan: { format: 1, faults } });
  return { ...result, isCorpus: false, text: result.properties.map(({ reason }) => reason).join("\n") };
}

/** The server pushes a byte every 100 ms. A participant only listens, and connects again when it is told of a close. */
function pushed(to: { host: string; port: number }, { isMute = false } = {}): Scenario {
  const server = ({ net, timers }: Host) =>
    void net.listen(80, (connection) => {
      const push = (): void => void [connection.write(new Uint8Array(1)), timers.after(100_000, push)];
      if (!isMute) push();
      return { onData() {} };
    });
  const participant = ({ net, timers, random }: Host) => {
    let hear = (): void => {};
    const again = (): void => void timers.after(500_000, connect);
    const connect = (): void =>
      void net
        .connect(to, () => ({ onData: () => hear(), onClose: again, onEnd: again }))
        .then((connection) => connection.write(new Uint8Array(1)), again);
    connect();
    return { generate: () => new Promise<number>((resolve) => (hear = () => resolve(random.below(1e9)))) };
  };
  return uniqueIds({ server, participant, participants: 1, withinUs: 5 * SECOND, faults: { servers: ["power-loss"] } });
}

const SERVER = { host: "n1", port: 80 };

test.each([
  [{ host: "n1", port: 81 }, "c1 cannot connect to n1:81, where nothing listens (n1 listens on 80)."],
  [{ host: "c1", port: 80 }, "c1 cannot connect to localhost:80, where nothing listens."],
  [SERVER, "n1:80 accepts connections of c1, but has never replied."],
])("a run without a successful operation names the connection to %j", async (to, sentence) => {
  expect((await runOf(pushed(to, { isMute: true }))).text).toContain(`note: no operation succeeded, and ${sentence}`);
});

test("it also names the port that gets datagrams and is closed", async () => {
  const codec = { encode: () => new Uint8Array(1), decode: () => 0, typeOf: () => "ask" };
  const participant = ({ net }: Host) => {
    const socket = net.open({ port: 1, codec, onMessage() {} });
    return { generate: () => new Promise<number>(() => socket.send(SERVER, 0)) };
  };
  const { text } = await runOf(uniqueIds({ server() {}, participant, participants: 1, withinUs: SECOND }));
  expect(text).toContain("c1 sends datagrams to n1:80, where nothing listens.");
});

test("five such runs end a campaign, unless an operation has succeeded or faults may be the cause", async () => {
  const [broken, working] = [await runOf(pushed({ host: "n1", port: 81 })), await runOf(pushed(SERVER))];
  const faulted = { ...broken, verdict: "unknown", properties: [], faults: { kill: { injected: 1, effective: 1 } } };
  const ends = (...lines: object[]): boolean => {
    const repeated = new RepeatedError();
    for (const line of lines) repeated.add(line as never);
    return repeated.example !== null;
  };
  const times = (count: number, line: object): object[] => new Array(count).fill(line);
  expect([ends(...times(4, broken)), ends(...times(5, broken))]).toEqual([false, true]);
  const unloadable = await runOf(uniqueIds({ participant: () => JSON.parse("") }));
  expect(ends(...times(5, unloadable))).toBe(true);
  expect([ends(working, ...times(9, broken)), ends(...times(9, faulted))]).toEqual([false, false]);
});

test("a failure names its half-open connection, and silent connections are then not called untested", async () => {
  const [held, failed] = [
    await runOf(pushed(SERVER)),
    await runOf(pushed(SERVER), { kind: "power-loss", hosts: ["n1"], atUs: 2 * SECOND, forUs: SECOND }),
  ];
  expect(failed.text).toContain(
    "note: c1's connection to n1:80 is half open: n1 lost it at 2000 ms, and c1 was not told.",
  );
  const withoutTcp = await runOf(pushed({ host: "n1", port: 81 }));
  expect(withoutTcp.text).not.toContain("half open");
  const isUntested = (...lines: object[]): boolean => {
    const never = new TestedSum();
    for (const line of lines) never.add(line as never);
    return never.report().never?.leftOut?.includes(SILENT) === true;
  };
  expect([isUntested(held), isUntested(held, withoutTcp), isUntested(withoutTcp, held)]).toEqual([true, true, true]);
  expect([isUntested(held, failed), isUntested(withoutTcp)]).toEqual([false, false]);
});

test.each([false, true])("durability is untested only if a program writes to its disk: %s", async (writes) => {
  const participant = async ({ disk }: Host) => {
    if (writes) await (await disk.open("/items", { create: true })).write(0, new Uint8Array(1));
    const items: string[] = [];
    return { edit: (item: string) => void items.push(item), read: () => items };
  };
  const { happened } = await runOf(replicas({ participant, participants: 1 }));
  expect(happened.leftOut.some((what) => what.startsWith("durability"))).toBe(writes);
});

/** A lock that is always granted. The first grant of n1 takes 2 s, and is lost after `lostUs`. */
function losing(lostUs: number, more = {}): Scenario {
  const participant = ({ name, timers }: Host) => {
    let isFirst = name === "n1";
    const acquire = async (lost: () => void) => {
      if (!isFirst) return true;
      isFirst = false;
      await timers.sleep(2 * SECOND);
      if (lostUs === 0) lost();
      else timers.after(lostUs, lost);
      return true;
    };
    return { acquire, release() {}, ...more };
  };
  const workload = lock({ participant, participants: 2, overlapUs: 200_000 });
  return { ...workload, operations: () => [{ process: 0, afterUs: 0, f: "hold", value: SECOND }] };
}

test("a grant that is lost at once is counted, unless a fault has acted since", async () => {
  const pause = (atUs: number, forUs: number) => ({ kind: "pause", hosts: ["n1"], atUs, forUs });
  const noted = await runOf(losing(100_000), pause(SECOND, 500_000));
  expect(noted).toMatchObject({ verdict: "held", counts: { grantsLostAtOnce: 1 } });
  expect(noted.untested!.reasons).toContain("a grant was lost at once, with no fault since the grant");
  const others = [
    await runOf(losing(0)),
    await runOf(losing(600_000)),
    await runOf(losing(0), pause(SECOND, 2 * SECOND)),
  ];
  expect(others.map(({ counts }) => counts["grantsLostAtOnce"])).toEqual([1, 0, 0]);
});

test("fencing tokens are untested without token()", async () => {
  let token = 0;
  const results = [await runOf(losing(SECOND)), await runOf(losing(SECOND, { token: () => ++token }))];
  expect(results.map(({ happened }) => /fencing tokens/.test(happened!.leftOut!.join()))).toEqual([true, false]);
});

test("the token of a grant that is lost before acquire returns is checked", async () => {
  const participant = ({ name }: Host) => ({
    acquire: (lost) => (name === "n1" ? true : (lost() ?? true)),
    release() {},
    token: () => 7,
  });
  const scenario = lock({ participant, participants: 2, overlapUs: 0, withinUs: SECOND });
  const { properties } = await run(scenario, { seed: "1", settings: { hasFaults: false } });
  expect(properties.find(({ name }) => name === "fencing-tokens").verdict).toBe("invalid");
});
