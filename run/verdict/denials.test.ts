/** A run says what Seedbed did not give to its programs, and blames no property for it. */
import { Chalk } from "chalk";
import { expect, test } from "vitest";
import { signaturesOf } from "../../campaign/failures/signature.ts";
import { formatFailure } from "../../cli/report/failure.ts";
import { guest } from "../../runtime/guests/guest.ts";
import { projects } from "../../runtime/guests/project.fixture.ts";
import { invalidVerdict, validVerdict } from "../checks.ts";
import { execute } from "../execute.ts";
import { scenario } from "../scenario.ts";

const project = projects();
const PACKAGE = {
  "node_modules/fast-store/index.js": 'module.exports = require("./store.node");',
  "node_modules/fast-store/store.node": "binary",
  "node_modules/codec/index.js": 'try { require("fast-store"); } catch {}',
  "node_modules/codec/package.json": '{ "optionalDependencies": { "fast-store": "1" } }',
};
const STAYS = "setInterval(() => {}, 60000);";
const ADVICE = "this feature of the program off, or use a package in JavaScript or WebAssembly.";

async function outcomeOf(code: string, isLosing = false) {
  const program = guest(project({ "main.js": code, ...PACKAGE }));
  const lines = ["an element is lost.", ...Array.from({ length: 20 }, () => "So is another.")];
  const outcome = await execute(
    scenario({
      name: "store",
      title: "a store",
      nodeNames: ["db"],
      node: () => program,
      client: () => ({ invoke: async () => ({ type: "ok" }) }),
      operations: () => [{ process: 0, afterUs: 0, f: "read", value: null }],
      faults: { kinds: [] },
      machines: () => null,
      checks: [{ name: "kept", check: () => (isLosing ? invalidVerdict("kept", 1, lines) : validVerdict("kept", 1)) }],
    }),
    { seed: "1" },
  );
  const printed = formatFailure({ ...outcome, replay: "replay" }, new Chalk({ level: 0 }));
  expect(printed.length).toBeLessThanOrEqual(15);
  return { ...outcome, text: printed.map((line) => line.trim()).join(" ") };
}

test.each([
  ["does not catch the refusal", 'require("fast-store");'],
  ["uses a package that had loaded without it", 'const open = require("fast-store");\nsetTimeout(() => open(), 900);'],
  ["catches the refusal and exits", 'try { require("fast-store"); } catch { process.exit(1); }'],
])("a program that needs an add-on and %s is unknown, with the whole advice", async (_, code) => {
  const { result, text } = await outcomeOf(code);
  expect(result).toMatchObject({ verdict: "unknown", properties: [{ name: "unsupported" }] });
  expect(text).toContain("add-on of the package fast-store");
  expect(text).toContain(ADVICE);
});

test("so is a program that ends at a refused API", async () => {
  const { result, text } = await outcomeOf('require("child_process").spawn("ls");');
  expect(result.verdict).toBe("unknown");
  expect(text).toContain("node:child_process spawn cannot run in a simulation, and the program on db ended.");
});

test("a failure names the refusals and the names that did not resolve, outside of its signature", async () => {
  const tried = 'try { require("fast-store"); } catch {} try { require("child_process").spawn("ls"); } catch {}';
  const code = `${tried} require("dns").lookup("cache", () => {}); ${STAYS}`;
  const failed = await outcomeOf(code, true);
  expect(failed.result.verdict).toBe("failed");
  expect(failed.text).toContain('note: "cache" did not resolve');
  expect(failed.text).toContain("note: node:child_process spawn cannot run");
  // The program has worked without the add-on that it tried while it loaded.
  expect(failed.text).not.toContain("fast-store");
  expect(signaturesOf(failed)).toEqual(signaturesOf(await outcomeOf(STAYS, true)));
  expect((await outcomeOf(code)).result.verdict).toBe("held");
});

test("a failure does not name an add-on that its importer declares optional", async () => {
  const { result, text } = await outcomeOf(`require("codec"); ${STAYS}`, true);
  expect(result.verdict).toBe("failed");
  expect(text).not.toContain("fast-store");
});

test("a program that works without the add-on still fails for its own error", async () => {
  const { result, text } = await outcomeOf('try { require("fast-store"); } catch {} null.x;');
  expect(result.verdict).toBe("failed");
  expect(text).toMatch(/no-uncaught-error.*fast-store/);
});

test.each([
  ["a guarded function", 'require("crypto").generatePrimeSync(64);'],
  ["a function whose advice for a Host program names the host", "Atomics.waitAsync();"],
  [
    "a refusal that other errors wrap",
    `try { require("child_process").spawn("ls"); } catch (cause) {
      throw new AggregateError([new Error("no helper", { cause })], "cannot start");
    }`,
  ],
])("a program that ends by %s is unknown, with advice for a guest", async (_, code) => {
  const { result, text } = await outcomeOf(code);
  expect(result).toMatchObject({ verdict: "unknown", properties: [{ name: "unsupported" }] });
  expect(text).not.toMatch(/\bhost\.[a-z]/);
});
