import { describe, expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import { Random } from "../../sim/random.ts";
import { directedPlan } from "../draw/directed.ts";
import { generatePlan } from "../draw/generate.ts";
import { EVERY_KIND, FAULT_KINDS } from "./registry.ts";
import { Nemesis } from "../execute/nemesis.ts";

const HOSTS = { nodes: ["n1"], clients: ["c1", "c2"] };

/**
 * Each client opens `count` connections to an echo server, 1 ms apart. On each it sends a byte every 100 ms until
 * `quietUs`, and once more at `againUs`. The ends are named as "c1/0" and "n1<c1/0".
 */
function echo(
  faults,
  { count = 1, startUs = 10_000, quietUs = 1_000_000, againUs, keepAlive, length = 1, runUs = 20e6 } = {},
) {
  return withNodeEngine({}, async (engine) => {
    const network = { link: { latency: { shape: "constant", minUs: 100, meanUs: 100 } } };
    const control = new Control({ seed: "echo", engine, network, clocks: { driftPpmMax: 0 } });
    const [read, ended, closed, closedUs, failed] = [{}, {}, {}, {}, {}];
    const handlers = (name, onData = () => {}) => ({
      onData: (bytes) => {
        read[name] = (read[name] ?? 0) + bytes.length;
        onData(bytes);
      },
      onEnd: () => {
        ended[name] = control.nowUs;
      },
      onClose: (error) => {
        closed[name] = error?.code;
        closedUs[name] = control.nowUs;
      },
    });
    const accept = (connection) => {
      const { host, port } = connection.remote;
      return handlers(`n1<${host}/${port - 49_152}`, (bytes) => connection.write(bytes));
    };
    const talk = async (host, name, delayUs) => {
      await host.timers.sleep(delayUs);
      const connection = await host.net.connect({ host: "n1", port: 1 }, () => handlers(name));
      if (keepAlive !== undefined) connection.setKeepAlive(keepAlive);
      if (againUs !== undefined)
        host.timers.after(againUs - control.nowUs, () => void connection.write(Uint8Array.of(1)));
      while (control.nowUs < quietUs) {
        connection.write(new Uint8Array(length));
        await host.timers.sleep(100_000);
      }
    };
    control.addHost({ name: "n1", program: (host) => void host.net.listen(1, accept) });
    for (const [c, name] of HOSTS.clients.entries()) {
      const program = (host) => {
        for (let i = 0; i < count; i++)
          talk(host, `${name}/${i}`, startUs + (c * count + i) * 1_000).catch(
            ({ code }) => (failed[`${name}/${i}`] = code),
          );
      };
      control.addHost({ name, program });
    }
    for (const name of ["n1", ...HOSTS.clients]) control.boot(name, true);
    const nemesis = new Nemesis(control, { format: 1, faults }, HOSTS);
    nemesis.start();
    await control.run(runUs);
    const { connectionsOpened: opened, connectionsBroken: broken } = control.network;
    const hit = Object.keys(closed).filter((name) => !name.startsWith("n1"));
    return {
      read,
      ended,
      closed,
      closedUs,
      failed,
      hit,
      opened,
      broken,
      stats: nemesis.stats(),
      plan: nemesis.resolved(),
    };
  });
}

const reset = (fields) => ({ kind: "reset", atUs: 250_000, forUs: 500_000, ...fields });
const blackhole = (fields) => reset({ kind: "blackhole", hosts: ["c1"], ...fields });

describe("clean-close", () => {
  const close = (fields) => reset({ kind: "clean-close", hosts: ["c1"], ...fields });

  test("ends both streams without an error, and only the second write fails", async () => {
    const seen = await echo([close()]);
    expect(seen.ended).toEqual({ "c1/0": 250_000, "n1<c1/0": 250_000 });
    expect([seen.closed, seen.closedUs]).toEqual([{ "c1/0": "EPIPE" }, { "c1/0": 410_200 }]);
    expect(seen).toMatchObject({ broken: 1, stats: { "clean-close": { effective: 1 } } });
  });

  test("with refuses, accepts a new connection and closes it before its first byte", async () => {
    const seen = await echo([close({ atUs: 1_000, refuses: true })]);
    expect([seen.failed, Object.keys(seen.ended), Object.keys(seen.read)]).toEqual([{}, ["c1/0"], ["n1<c2/0", "c2/0"]]);
  });

  test("with keepsPerMille, delivers the beginning of a reply", async () => {
    const { read, ended } = await echo([close({ loses: "reply", keepsPerMille: 500 })], { length: 100 });
    expect([read["n1<c1/0"], read["c1/0"], "c1/0" in ended]).toEqual([400, 350, true]);
  });
});

describe("reset", () => {
  test("ends both sides of a host's connections at once", async () => {
    const seen = await echo([reset({ hosts: ["c1"] })]);
    expect(seen.closed).toEqual({ "c1/0": "ECONNRESET", "n1<c1/0": "ECONNRESET" });
    expect(seen.closedUs).toEqual({ "c1/0": 250_000, "n1<c1/0": 250_000 });
    expect(seen).toMatchObject({ opened: 2, broken: 1, stats: { reset: { injected: 1, effective: 1 } } });
  });

  test.each([
    [{}, ["c1/0", "c1/1", "c2/0", "c2/1"]],
    [{ links: ["n1>c2"] }, ["c2/0", "c2/1"]],
    [{ hosts: ["n1"], pick: 6 }, ["c2/0"]],
    [{ hosts: ["c2"], loses: "reply" }, ["c2/0"]],
  ])("with %j hits %j", async (fields, hit) => {
    expect((await echo([reset(fields)], { count: 2 })).hit.sort()).toEqual(hit);
  });

  test.each([
    ["data in flight", { atUs: 310_250 }, 3],
    ["a request", { loses: "request" }, 3],
    ["a reply", { loses: "reply" }, 4],
  ])("loses %s", async (_, fields, requests) => {
    const { read } = await echo([reset({ hosts: ["c1"], ...fields })]);
    expect(read).toMatchObject({ "n1<c1/0": requests, "c1/0": 3, "c2/0": 10 });
  });

  test.each([undefined, 50])("hits the connection of its trigger, %s us later, also in a replay", async (delayUs) => {
    const when = { on: "message", name: "stream", count: 6, ...(delayUs && { delayUs }) };
    const seen = await echo([{ kind: "reset", hosts: ["n1"], when, forUs: 1_000 }], { count: 2 });
    expect(seen).toMatchObject({ hit: ["c1/1"], read: { "n1<c1/1": 2, "c1/1": 1 } });
    expect(await echo(seen.plan.faults, { count: 2 })).toEqual(seen);
  });

  test("waits for a connection, but not beyond its end", async () => {
    expect((await echo([reset({})], { startUs: 700_000 })).hit).toEqual(["c1/0"]);
    expect(await echo([reset({})], { startUs: 800_000 })).toMatchObject({
      hit: [],
      stats: { reset: { effective: 0 } },
    });
  });

  test("hits an idle connection if no data comes", async () => {
    const { closedUs } = await echo([reset({ loses: "reply", pick: 1 })], { quietUs: 200_000 });
    expect(closedUs).toEqual({ "c2/0": 750_000, "n1<c2/0": 750_000 });
  });
});

describe("blackhole", () => {
  test("times out the sender, and leaves the other end and later connections alone", async () => {
    const seen = await echo([blackhole({ atUs: 10_900, forUs: 10_000_000 })], { count: 2 });
    expect(seen.closed).toEqual({ "c1/0": "ETIMEDOUT" });
    expect(seen).toMatchObject({
      read: { "n1<c1/0": 1, "c1/1": 10 },
      broken: 1,
      stats: { blackhole: { effective: 1 } },
    });
  });

  test("after its end, resets an end that sends, and no other", async () => {
    const seen = await echo([blackhole({})], { quietUs: 200_000, againUs: 3_000_000 });
    expect(seen.closed).toEqual({ "c1/0": "ECONNRESET" });
    expect(seen).toMatchObject({ closedUs: { "c1/0": 3_000_200 }, read: { "n1<c1/0": 2, "n1<c2/0": 3 } });
  });

  test.each([
    [100_000, "ETIMEDOUT", 410_600],
    [7_200_000_000, "ECONNRESET", 750_000],
  ])("an end with keep-alive after %i us gets %s", async (idleUs, code, atUs) => {
    const keepAlive = { idleUs, intervalUs: 100_000, probesMax: 1 };
    const seen = await echo([blackhole({})], { quietUs: 200_000, keepAlive });
    expect(seen).toMatchObject({ closed: { "c1/0": code }, closedUs: { "c1/0": atUs }, hit: ["c1/0"] });
  });
});

test.each([
  [[], 0],
  [[{ kind: "kill", hosts: ["c1"], atUs: 250_000, forUs: 30e6 }], 1],
  [[{ kind: "power-loss", hosts: ["n1"], atUs: 250_000, forUs: 30e6 }], 2],
  [[{ kind: "hold", hosts: ["c1"], atUs: 250_000, forUs: 1e6 }], 0],
  [[{ kind: "hold", hosts: ["c1"], atUs: 250_000, forUs: 10e6 }], 1],
])("with %j, %i connections count as broken", async (faults, broken) => {
  expect(await echo(faults)).toMatchObject({ opened: 2, broken });
});

test.each(["reset", "clean-close", "blackhole"])(
  "%s is opt-in, and its directed and drawn faults have an effect",
  async (kind) => {
    expect([...FAULT_KINDS, ...EVERY_KIND]).not.toContain(kind);
    const options = { ...HOSTS, groups: [], targets: [], kinds: [kind], atUs: 0, startUs: 0, endUs: 4e6 };
    const drawn = Array.from({ length: 30 }, (_, i) => generatePlan(new Random(`${i}`, "plan"), options).faults).flat();
    expect(drawn.length).toBeGreaterThan(10);
    for (const fault of [...directedPlan(kind, { ...options, random: new Random("a", "b") }).faults, ...drawn]) {
      expect((await echo([fault], { quietUs: 5e6, runUs: 6e6 })).stats[kind].effective).toBe(1);
    }
  },
);

test("a reset that refuses lets no new connection in until it ends", async () => {
  const refusal = reset({ hosts: ["n1"], refuses: true, atUs: 1_000, forUs: 9_500 });
  const seen = await echo([refusal]);
  expect([seen.failed, seen.opened, seen.stats.reset.effective]).toEqual([{ "c1/0": "ECONNREFUSED" }, 1, 1]);
});

test("a silent blackhole loses all later data, and neither sending nor keep-alive finds out", async () => {
  const keepAlive = { idleUs: 1_000_000, intervalUs: 100_000, probesMax: 2 };
  const seen = await echo([blackhole({ isSilent: true })], { keepAlive, againUs: 5e6 });
  expect([seen.closed, seen.stats.blackhole.effective]).toEqual([{}, 1]);
  expect(seen.read).toMatchObject({ "c1/0": 3, "n1<c1/0": 3, "c2/0": 11 });
});
