import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import type { Control } from "../../sim/control.ts";
import { guest } from "./guest.ts";
import { simulate } from "./run.fixture.ts";

const counter = guest("./fixtures/counter.js", { env: { PORT: "3000" } });
const asks = guest("./fixtures/asks.mjs", { dns: { counter: "n1" } });

/** The server dies after half of the requests and is back for the last ones. */
async function killAndRestart(control: Control): Promise<void> {
  await control.run(1_000_000);
  control.kill("n1");
  await control.run(1_500_000);
  control.boot("n1");
  await control.run(3_000_000);
}

test("a service and its client run unmodified; a killed one refuses, and forgets what its memory held", async () => {
  const { lines } = await simulate({ n1: counter, c1: asks }, killAndRestart);
  const answers = (count: number): string[] =>
    Array.from({ length: count }, (_, i) => JSON.stringify({ count: i + 1, host: "n1", leaked: 1 }));
  expect(lines).toEqual([...answers(10), ...Array(5).fill("ECONNREFUSED"), ...answers(5)]);
});

test("the same seed gives the same digest, in a process that has run guests before too", async () => {
  const first = await simulate({ n1: counter, c1: asks }, killAndRestart);
  expect(await simulate({ n1: counter, c1: asks }, killAndRestart)).toEqual(first);
});

test("a partition shows as a time-out, and requests pass again after it", async () => {
  const { lines } = await simulate({ n1: counter, c1: asks }, async (control) => {
    await control.run(500_000);
    const heal = control.network.addRule({ from: ["c1"], to: ["n1"], props: { block: true }, fault: null });
    await control.run(900_000);
    heal();
    await control.run(3_000_000);
  });
  expect(lines.filter((line) => line === "TimeoutError")).toHaveLength(4);
  // The first of the four was sent on a connection that was open: it reached the service after its client had given up.
  expect(JSON.parse(lines.at(-1)!)).toMatchObject({ count: 17 });
});

test("a file that is not there is an error that names it", () => {
  expect(() => guest("./fixtures/absent.js")).toThrow(
    `There is no file ${JSON.stringify(fileURLToPath(new URL("fixtures/absent.js", import.meta.url)))}`,
  );
});

test("messages of the listed diagnostics channels are observed, and change no digest", async () => {
  const heard: unknown[] = [];
  const run = (channels: readonly string[]): Promise<unknown> =>
    simulate({ n1: guest("./fixtures/publishes.js", { channels }) }, async (control) => {
      for (const kind of ["heard", "unheard"])
        control.world.onObservation(kind, (host, _boot, message) => void heard.push([kind, host, message]));
      await control.run(250_000);
    });
  expect(await run(["heard"])).toEqual(await run([]));
  expect(heard).toEqual([1, 2].map((count) => ["heard", "n1", { count }]));
  expect(() => run("heard" as never)).toThrow('channels must be a list of names, found "heard".');
});

test("a guest asserts and observes through the global seedbed", async () => {
  const asserts = guest("./fixtures/asserts.cjs");
  await simulate({ n1: asserts, n2: asserts }, async (control) => {
    const steps: unknown[] = [];
    control.world.onObservation("step", (_host, _boot, step) => void steps.push(step));
    await control.run(500_000);
    const { violations, sometimes } = control.world.properties;
    expect(violations.map(({ property }) => property).sort()).toEqual(["agree", "first"]);
    expect([sometimes.get("booted"), steps]).toEqual([true, [7, 7]]);
  });
});
