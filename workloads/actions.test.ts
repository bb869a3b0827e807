import { expect, test } from "vitest";
import { restrictKinds } from "../campaign/runs/chosen-kinds.ts";
import { injectedFaults } from "../nemesis/execute/injected.ts";
import { execute, run } from "../run/execute.ts";
import { cluster, play } from "../run/script/play.fixture.ts";
import { guest } from "../runtime/guests/guest.ts";
import { projects } from "../runtime/guests/project.fixture.ts";
import { uniqueIds, workload } from "./index.ts";

const project = projects();
const SECOND = 1_000_000;

function ids(actionsOf) {
  const participant = (host) => {
    const own = { last: 0, isPaused: false };
    return { generate: () => (own.isPaused ? "refused" : ++own.last), actions: actionsOf(own, host) };
  };
  return uniqueIds({ participant, participants: 1, faults: { participants: ["pause"] }, withinUs: 5 * SECOND });
}

function calling(name, host = "n1", timesUs = [2 * SECOND]) {
  const faults = timesUs.map((atUs) => ({ kind: "action", name, hosts: [host], atUs, forUs: 1 }));
  return { seed: "1", settings: { chaosUs: 4 * SECOND }, plan: { format: 1, faults } };
}

test("seeds enable different actions, which a stored input repeats, and --nemesis can leave out", async () => {
  const scenario = ids((own) => ({ skip: () => own.last++, rewind: () => (own.last = 0) }));
  const results = [];
  for (const seed of "12345678") results.push(await run(scenario, { seed, settings: { loadFactor: 1 } }));
  const failed = results.filter(({ verdict }) => verdict === "failed");
  expect(results.map(({ verdict }) => verdict)).toContain("held");
  for (const { tested } of failed) expect(tested.operations["actions.rewind"].succeeded).toBeGreaterThan(0);
  expect((await run(scenario, failed[0].input)).digest).toBe(failed[0].digest);
  expect((await run(restrictKinds(scenario, ["pause"]), { seed: failed[0].seed })).verdict).toBe("held");
});

test("healing waits for an action, which runs alone and is no fault", async () => {
  const scenario = ids((own, { timers }) => ({
    pause: () => (own.isPaused = true) && timers.sleep(10 * SECOND).then(() => (own.isPaused = false)),
  }));
  let excuses: unknown;
  const watch = (control, ...rest) => (excuses = injectedFaults(control)) && scenario.watch(control, ...rest);
  const { result, faultWindows } = await execute({ ...scenario, watch }, calling("pause", "n1", [2e6, 2.5e6]), {});
  expect([result.verdict, result.faults, excuses]).toEqual(["held", {}, []]);
  expect(faultWindows).toMatchObject([{ kind: "action", name: "pause" }]);
  expect(result.unstruck[0].reason).toContain('no host that has an action "pause"');
});

test("an action that hangs, throws or needs an argument is reported", async () => {
  const scenario = ids(() => ({ hang: () => new Promise(() => {}), wrong: () => JSON.parse(""), needy: (x) => x }));
  expect((await run(scenario, calling("hang"))).warnings.join()).toMatch(/needs arguments.*hang had not ended/);
  const { tested } = await run(scenario, calling("wrong"));
  expect(tested.operations["actions.wrong"]).toMatchObject({ threw: 1, error: expect.stringMatching(/^SyntaxError/) });
});

test("an action is retried until it no longer throws, within the plan's limit", async () => {
  const scenario = ids((own) => ({ third: () => JSON.parse((own.tries = (own.tries ?? 0) + 1) < 3 ? "" : "1") }));
  const input = calling("third");
  const countsWith = async (retries) => {
    const plan = { format: 1, faults: [{ ...input.plan.faults[0], retries }] };
    return (await run(scenario, { ...input, plan })).tested.operations["actions.third"];
  };
  expect(await countsWith(1)).toMatchObject({ threw: 2, succeeded: 0 });
  expect(await countsWith(9)).toMatchObject({ threw: 2, succeeded: 1 });
});

test.each([
  ["a Host program", async () => ({ actions: { compact() {} } })],
  ["a guest", project({ "s.mjs": "setInterval(() => {}, 1e6); await 0; export const actions = { compact() {} };" })],
])("the general workload calls the actions of a server that is %s", async (_, server) => {
  const scenario = workload({ server, participant: () => ({ put() {} }), writes: { put: () => [] }, assert() {} });
  expect((await run(scenario, calling("compact"))).tested.operations["actions.compact"].succeeded).toBe(1);
});

test.each([
  ["a.cjs", "let n = 0; exports.generate = () => ++n; exports.size = () => 7;"],
  [
    "a.mjs",
    "await new Promise((go) => setTimeout(go, 900)); export default new (class { #n = 7; generate() { return ++this.#n; } size() { return this.#n; } })();",
  ],
])("the exports of %s are its handle in a script", async (name, text) => {
  const file = project({ [name]: text });
  for (const system of [cluster({ n1: guest(file) }), uniqueIds({ participant: file, participants: 1 })])
    await play(system, async (t) => expect([await t.on("n1", (it) => it.size()), t.peek("n1").size()]).toEqual([7, 7]));
});
