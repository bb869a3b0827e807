/** `rpc` and `openJournal`, alone and under storms. */
import { expect, test } from "vitest";
import { checkEveryCrash, type Host, openJournal, rpc, run } from "../../index.ts";
import { withNodeEngine } from "../../runtime/engine.ts";
import { Control } from "../../sim/control.ts";
import { sweep } from "../../tests/sweep.ts";
import { set } from "../../workloads/index.ts";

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
    hasProductionLimits: true,
  });
  for (let seed = 1; seed <= sweep(8, 200); seed++) {
    const { properties } = await run(storms, { seed: `${seed}` });
    expect
      .soft(
        properties.filter(({ verdict }) => verdict !== "valid"),
        `seed ${seed}`,
      )
      .toEqual([]);
  }
}, 600_000);

test("every crash leaves a prefix of the journal with all applied records", async () => {
  const { verdict, text } = await checkEveryCrash(
    {
      program: openList,
      workload: async ({ add }, note) => {
        for (const batch of ["abc", "d"]) await Promise.all([...batch].map((one) => add(one).then(() => note(one))));
      },
      verify: ({ read }, notes) => expect(read()).toEqual([..."abcd"].slice(0, Math.max(notes.length, read().length))),
    },
    { recoveryChecksMax: sweep(100, 10_000) },
  );
  expect(verdict, text).toBe("held");
}, 600_000);

const methods = {
  echo: (value) => value,
  map: () => new Map(),
  fail: (isBare) => Promise.reject(isBare ? Object.create(null) : new Error("no")),
};
const calls = rpc<typeof methods>(1, ["echo", "map", "fail"]);

test.each([
  [(n1) => n1.echo({ a: [1], b: undefined }, undefined), '{"a":[1]}'],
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
