import { expect, test } from "vitest";
import { withNodeEngine } from "../engine/engine.ts";
import { Control } from "../../sim/control.ts";
import { guest } from "./guest.ts";

/** What is reported of the first boot of a program that does one thing, and what it printed. */
async function troubleOf(
  action: string,
  options: { readonly behaviours?: object } = {},
): Promise<{ readonly trouble: string; readonly printed: string }> {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "1", engine, ...options });
    control.addHost({ name: "n1", program: guest("./fixtures/refused.js", { argv: [action] }) });
    control.boot("n1", true);
    await control.run(1_000_000);
    const { uncaught, violations } = control.world.properties;
    const trouble = uncaught[0]?.error.split("\n")[0] ?? JSON.stringify(violations[0]?.details);
    return { trouble, printed: control.world.prints.map(({ text }) => text).join("\n") };
  });
}

test.each([
  ["nothing", /refused\.js ended as soon as it had started: it listens to nothing/],
  ["exit", /refused\.js called process\.exit\(2\) as soon as it had started/],
  ["addon", /The native add-on addon\.node cannot run in a simulation: turn this feature/],
  ["thread", /node:worker_threads Worker cannot run in a simulation: this test allows no child/],
  ["process", /node:child_process spawn cannot run in a simulation: this test allows no child .* `machines`/],
  ["socket", /a Unix socket cannot run in a simulation: let the program listen on a port/],
])("a program that does %s is told why it cannot", async (action, message) => {
  expect((await troubleOf(action)).trouble).toMatch(message);
});

test("output beyond a limit is cut once, and the program goes on", async () => {
  const { printed, trouble } = await troubleOf("print");
  expect(trouble).toBeUndefined();
  expect(printed.length).toBeLessThan(1_001_000);
  expect(printed).toContain("more than 1000000 bytes of output in one boot: the rest is discarded.");
  expect(printed).not.toContain("more\nmore");
});

test("a program that cannot be loaded is an error that names the file and the place", () => {
  expect(() => guest("./fixtures/missing.mjs")).toThrow(
    'The guest missing.mjs cannot be loaded: Could not resolve "a-package-that-is-not-installed" (missing.mjs:1)',
  );
  expect(() => guest("./fixtures/syntax.js")).toThrow(
    "The guest syntax.js cannot be loaded: Expression expected (syntax.js:1)",
  );
});
