/** `rpc` and `openJournal`, alone and under storms. */
import { expect, test } from "vitest";
import { cluster, type Host, jsonCodec, openJournal, rpc, run, scripted } from "../../index.ts";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import { sweep } from "../../tests/sweep.ts";
import { set } from "../../workloads/index.ts";
import { nestHost } from "./nested-host.ts";
import { inProgram } from "./program.fixture.ts";

async function openList(host: Host) {
  const all: string[] = [];
  const apply = (one: string) => host.always(all.push(one) === all.indexOf(one) + 1, "at-most-once");
  const journal = await openJournal(host, { apply, snapshot: () => all, bytesMax: 0 });
  return { add: journal.append, read: () => all };
}

test("under storms, no call runs twice or after it was unreachable, and no record is lost", async () => {
  const list = rpc<{ add(one: string): void; read(): string[] }>(1, ["add", "read"], { repliesMax: 3 });
  const servers = ["kill", "power-loss", "corrupt", "disk-full", "disk-eio"] as const;
  const storms = set({
    server: async (host) => list.serve(host, await openList(host)),
    participant: (host) => {
      const { add, read } = list.client(host, "n1");
      // The workload repeats elements after healing, so each call gets a suffix.
      const refuse = (error) => (error.code === "unreachable" ? "refused" : Promise.reject(error));
      return {
        add: (one) => add(`${one} ${host.random.uint32()}`).catch(refuse),
        read: async () => (await read()).map((one) => one.split(" ")[0]),
      };
    },
    faults: { also: { servers, participants: ["kill"] } },
    // A burst of calls can exceed `repliesMax`.
    expectedErrors: ["ran over 3 calls"],
  });
  for (let seed = 1; seed <= sweep(3, 200); seed++) {
    const { properties } = await run(storms, { seed: `${seed}` });
    expect
      .soft(
        properties.filter(({ verdict }) => verdict !== "valid"),
        `seed ${seed}`,
      )
      .toEqual([]);
  }
}, 600_000);

const nested = (depth: number) => JSON.parse("[".repeat(depth) + "]".repeat(depth));
const methods = {
  nested,
  echo: (value) => value,
  map: () => new Map(),
  fail: (isBare) => Promise.reject(isBare ? Object.create(null) : new Error("no")),
};
const calls = rpc<typeof methods>(1, ["nested", "echo", "map", "fail"]);

test.each([
  [(n1) => n1.echo({ a: [1], b: undefined }, undefined), '{"a":[1]}'],
  [
    (n1) =>
      n1
        .nested(1000)
        .then(([inner]) => n1.echo(inner))
        .then((all) => all.flat(998)),
    "[]",
  ],
  [(n1) => n1.nested(1001), "thrown: The results of nested(): more than 1000 levels of arrays and objects."],
  [(n1) => n1.echo(nested(1000)), "RangeError: The arguments of echo(): more than 1000 levels of arrays and objects."],
  [
    async (_, host) => (await openList(host)).add(nested(100_000)),
    "RangeError: The records of /journal: more than 1000 levels of arrays and objects.",
  ],
  [(n1) => n1.fail(), "thrown: no"],
  [(n1) => n1.fail(true), "thrown: [object Object]"],
  [
    (_, host) => openJournal(host, { apply() {}, snapshot: () => [new Error("no")] }),
    "TypeError: The records of snapshot() for /journal must be JSON data, but one holds an Error.",
  ],
  [(n1) => n1.map(), "thrown: The results of map() must be JSON data, but one holds a Map."],
  [
    (n1) => n1.echo({ at: new Date(0) }),
    'TypeError: The arguments of echo() must be JSON data, but one holds a Date at "0.at".',
  ],
  [(n1) => n1.echo("x".repeat(65_000)), "RangeError: The arguments of echo(): more than 65000 bytes of JSON."],
  [(_, host) => calls.client(host, "n2").echo(), "unreachable: n2 did not reply to echo() within 1000 ms"],
  [
    async (_, host) => (await openList(host)).add(0 / 0),
    "TypeError: The records of /journal must be JSON data, but one holds NaN.",
  ],
])("call %# gives $1", async (call, expected) => {
  let outcome = "";
  const program = async (host: Host) => {
    calls.serve(host, methods);
    const result = call(calls.client(host, "n1"), host);
    outcome = await result.then(JSON.stringify, ({ name, code = name, message }) => `${code}: ${message}`);
  };
  await withNodeEngine({}, (engine) => {
    const control = new Control({ seed: "1", engine });
    control.addHost({ name: "n1", program }).boot(true);
    return control.run(2_000_000);
  });
  expect(outcome).toBe(expected);
});

/** A process that has the incarnation of all others, and as a client their port. */
function startProcess(parent: Host) {
  const { host, end } = nestHost(parent, { label: "process", directory: "/process" });
  const net = { ...host.net, open: (options) => host.net.open({ ...options, port: options.port || 9 }) };
  return { host: { ...host, net } as Host, end };
}

test("successive clients on one port get their own replies", () =>
  inProgram(async (host) => {
    const ran: number[] = [];
    const echo = (n: number) => ran.push(n) && host.timers.sleep(300_000).then(() => n);
    calls.serve(startProcess(host).host, { ...methods, echo });
    for (const n of [1, 2, 3]) {
      const job = startProcess(host);
      expect(await calls.client(job.host, "n1").echo(n)).toBe(n);
      await job.end();
      await host.timers.sleep(50_000);
    }
    expect(ran).toEqual([1, 2, 3]);
  }));

test("a late reply does not reach the next owner of a port", () =>
  inProgram(async (host) => {
    calls.serve(host, { ...methods, echo: (value) => host.timers.sleep(80_000).then(() => value) });
    const first = startProcess(host);
    void calls.client(first.host, "n1").echo("first");
    await host.timers.sleep(40_000).then(first.end);
    expect(await calls.client(startProcess(host).host, "n1").echo("second")).toBe("second");
  }));

test("a call does not run again in a server that restarts with the same incarnation", () =>
  inProgram(async (host) => {
    const first = startProcess(host);
    calls.serve(first.host, { ...methods, echo: () => first.end().then(() => calls.serve(host, methods)) });
    await expect(calls.client(host, "n1").echo(1)).rejects.toThrow("n1 restarted during echo()");
  }));

test("retries back off to one in a second", () =>
  inProgram(async (host) => {
    const times: number[] = [];
    const slow = rpc<typeof methods>(1, ["echo"], { timeoutUs: 5_000_000 });
    const onMessage = () => void times.push(host.clock.monotonicUs());
    const silent = host.net.open({ port: 1, codec: jsonCodec(), onMessage });
    await expect(slow.client(host, "n1").echo(1)).rejects.toThrow("did not reply");
    expect(times.slice(3).map((us, i) => Math.round((us - times[i + 2]!) / 100_000))).toEqual([2, 3, 5, 8, 10, 10]);
    silent.close();
  }));

test.each([
  [50_000, 0, 125_000],
  [60_000, 0, 70_000],
  [0, 60_000, 70_000],
])("calls of %i bytes with replies of %i do not fill a link of %i bytes/s", async (up, down, bytesPerSecond) => {
  const nodes = cluster({
    server: (host) => calls.serve(host, { ...methods, echo: () => "x".repeat(down) }),
    app: (host) => calls.client(host, "server"),
  });
  const story = scripted("slow", nodes, async (t) => {
    t.fault({ kind: "slow-link", bytesPerSecond });
    for (let i = 0; i < 20; i++) await t.on("app", (server) => server.echo("x".repeat(up)));
  });
  expect((await run(story, { seed: "1" })).verdict).toBe("held");
});

test.each([
  [{}, 1_000, "within 1000 ms"],
  [{}, 100_000, "answered"],
  [{ timeoutUs: 1_000_000 }, 100_000, "within 1000 ms"],
])(
  "with the options %j and a latency of %i us, a call of 1.5 s ends with: %s",
  async (options, latencyUs, expected) => {
    const slow = rpc<{ work(): string }>(1, ["work"], options);
    const nodes = cluster({
      server: (host) => slow.serve(host, { work: () => host.timers.sleep(1_500_000).then(() => "answered") }),
      app: (host) => slow.client(host, "server"),
    });
    let outcome = "";
    const story = scripted("far", nodes, async (t) => {
      outcome = await t.on("app", (server) => server.work().catch((error) => error.message));
    });
    await run(story, { seed: "1", settings: { latencyUs } });
    expect(outcome).toContain(expected);
  },
);
