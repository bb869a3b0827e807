/** Which result a failed `assert` is blamed on. */
import { expect, test, vi } from "vitest";
import { execute, learnTiming } from "../../run/execute.ts";
import { workload } from "../../workloads/index.ts";
import { api, call, explained, list } from "./small.fixture.ts";

test("a failed assertion ends with the read that shows it, and has no idle traffic", async () => {
  const { text, story, brokenWithout } = await explained(workload(list), [call("add", "i70"), call("add", "i70")]);
  expect(text).toMatch(/to n1: add\("i70"\).*to n1: add\("i70"\).*completes list .*i70.*i70.* <- violation/s);
  expect(text).not.toMatch(/ping|watcher/);
  expect(story.filter(({ part }) => part === "end")).toEqual([]);
  expect(brokenWithout("list()")).toMatch(/start.*reply/);
});

test("a run without a trace calls a failing assertion only once", async () => {
  const assert = vi.fn(() => false);
  // The trial restarts are runs of their own, which call the assertion too.
  const subject = await learnTiming(workload({ ...list, assert }));
  assert.mockClear();
  const { result } = await execute(subject, { seed: "1", workload: [call("add", "i70")] });
  expect(result.verdict).toBe("failed");
  expect(assert).toHaveBeenCalledOnce();
});

test("an item that one participant has lost is blamed on that one's read", async () => {
  const participant = (host) => {
    const client = api.client(host, "n1");
    return {
      add: client.add,
      size: () => 0,
      list: async () => (await client.list()).slice(host.name === "c2" ? 1 : 0),
    };
  };
  const assert = (_, reads) => {
    if (reads.some(({ f, result }) => f === "list" && !result.includes("i70"))) throw new Error("i70 is lost");
  };
  const reads = { ...list.reads, size: () => [] };
  const { text } = await explained(workload({ ...list, participants: 3, participant, reads, assert }), [
    call("add", "i70"),
  ]);
  expect(text).toMatch(/c2 completes list -> .* <- violation/);
});

test("an assertion about earlier calls is blamed on the one with which it begins to fail", async () => {
  const assert = (calls, reads) => {
    const seen = new Set();
    for (const { f, args, result } of [...calls, ...reads]) {
      if (f === "add" && seen.has(args[0])) throw new Error(`${args[0]} was accepted twice, as ${result}`);
      seen.add(args[0]);
    }
  };
  const { text } = await explained(
    workload({ ...list, assert }),
    ["i70", "i71", "i70", "i72"].map((id) => call("add", id)),
  );
  expect(text).toMatch(/add\("i70"\).*add\("i70"\).*completes add "i70" -> null <- violation/s);
  expect(text.replace(/.* <- afterwards/g, "")).not.toMatch(/i72|list/);
});

test("a lost item is not blamed on the call that added it", async () => {
  const participant = (host) => ({ add: api.client(host, "n1").add, list: () => [] });
  const assert = (calls, reads) => {
    const found = reads.flatMap(({ result }) => result);
    for (const { args } of calls) if (!found.includes(args[0])) throw new Error(`${args[0]} is lost`);
  };
  const { text } = await explained(workload({ ...list, participant, assert }), [call("add", "i70")]);
  expect(text).toMatch(/completes list -> \[\] <- violation/);
});

test.each([
  ["an earlier read", 1, /completes find "i70" -> false <- violation/],
  ["one of two final reads that are compared", 0, /completes find "i9" -> false <- violation/],
])("an assertion is blamed on the function that it names: %s", async (_, isEarly, violation) => {
  const participant = (host) => ({ ...api.client(host, "n1"), find: () => false });
  const assert = (calls, finals) => {
    const items = finals.find(({ f }) => f === "list")?.result;
    const missed = calls.find(({ f }) => f === "find");
    if (missed) throw new Error(`find missed ${missed.args[0]}`);
    if (items?.includes("i70") && finals.some(({ f }) => f === "find")) throw new Error("find lacks i70");
  };
  const reads = { list: () => [], find: () => ["i9"] };
  const calls = [call("add", "i70"), ...(isEarly ? [call("find", "i70")] : [])];
  expect((await explained(workload({ ...list, participant, reads, assert }), calls)).text).toMatch(violation);
});

test("what a call asks for and does not find is lost", async () => {
  const participant = (host) => ({ ...api.client(host, "n1"), find: () => null });
  const assert = (calls) => {
    if (calls.some(({ f }) => f === "find")) throw new Error("i70 is not found");
  };
  const subject = workload({ ...list, participant, reads: { find: () => ["i70"] }, assert });
  const { text } = await explained(subject, [call("add", "i70"), call("find", "i70")]);
  expect(text).toMatch(/completes find "i70" -> null <- violation/);
});
