/** How monitors are fed in a run, when they stop it, and what becomes of what they found. */
import { expect, test } from "vitest";
import { signaturesOf } from "../campaign/failures/signature.ts";
import { addViolation, designRule } from "../checkers/design-rule.ts";
import type { Monitor, Violation } from "../checkers/monitor.ts";
import { withNodeEngine } from "../runtime/engine/engine.ts";
import { Control } from "../sim/control.ts";
import type { Program } from "../sim/host.ts";
import { invalidVerdict } from "./checks.ts";
import { execute, run } from "./execute.ts";
import { watchMonitors } from "./monitors.ts";
import { type Scenario, scenario } from "./scenario.ts";

type Records = { readonly tick: number };

/** One node that counts, every 50 ms, from 1 on in each boot; perhaps it loses its disk after a second. */
function counting(monitor: Monitor<Records>, isWiped = false): Scenario {
  const wipe = { kind: "wipe", hosts: ["n1"], atUs: 1_000_000, forUs: 20_000 };
  return scenario({
    name: "counting",
    title: "a node that counts",
    settings: {
      nodes: { kind: "choice", of: [1], about: "nodes" },
      chaosUs: { kind: "choice", of: [800_000], about: "length" },
    },
    node: () => async (host) => {
      // An empty disk has nothing to lose.
      await host.disk.open("/kept", { create: true });
      await host.disk.syncDir("/");
      for (let tick = 1; ; tick += 1) {
        host.observe("tick", () => tick);
        await host.timers.sleep(50_000);
      }
    },
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [{ process: 0, afterUs: 0, f: "noop", value: null }],
    faults: { kinds: ["wipe"], lastingHarmMax: () => 1 },
    plan: () => ({ format: 1, faults: isWiped ? [wipe] : [] }),
    watch: (control, { nodes }, options) => {
      const { monitors } = watchMonitors(control, nodes, options, [monitor]);
      return { monitors };
    },
    checks: [],
  });
}

test("the run stops at the record that breaks a rule, and the verdict has the name of the rule", async () => {
  const seen: number[] = [];
  const violations: { message: string; property: string; host: string }[] = [];
  const monitor: Monitor<Records> = {
    name: "ticks",
    violations,
    listens: {
      tick: (tick, { host }) => {
        seen.push(tick);
        if (tick === 3) violations.push({ message: "it counted to 3.", property: "ticks.few", host });
      },
    },
  };
  const { verdict, properties } = await run(counting(monitor), { seed: "1" });
  expect(verdict).toBe("failed");
  expect(seen).toEqual([1, 2, 3]);
  expect(properties.find(({ name }) => name === "ticks")).toMatchObject({
    verdict: "invalid",
    reason: "ticks.few at n1: it counted to 3.",
  });
});

test("a monitor hears of a harmed disk ahead of the boot that follows, and of the end once", async () => {
  const heard: string[] = [];
  const monitor: Monitor<Records> = {
    name: "order",
    violations: [],
    listens: {
      tick: (tick, { incarnation }) => void (tick === 1 && heard.push(`boot ${incarnation} counts`)),
      "host.down": (host) => void heard.push(`${host} is down`),
      "host.up": (host) => void heard.push(`${host} is up`),
    },
    forgive: (host) => void heard.push(`${host} is forgiven`),
    finish: () => void heard.push("the end"),
  };
  await run(counting(monitor, true), { seed: "1" });
  expect(heard).toEqual(["boot 1 counts", "n1 is down", "n1 is forgiven", "n1 is up", "boot 2 counts", "the end"]);
});

test("a monitor hears of harm to a running host ahead of the next record of that host", async () => {
  const heard: string[] = [];
  const monitor: Monitor<Records> = {
    name: "order",
    violations: [],
    listens: { tick: (_tick, { host }) => void heard.push(`${host} counts`) },
    forgive: (host) => void heard.push(`${host} is forgiven`),
  };
  await withNodeEngine({ isCheckingClaims: false }, async (engine) => {
    const control = new Control({ seed: "1", engine });
    const nodes = ["n1", "n2"];
    const program: Program = async (host) => {
      await (await host.disk.open("/kept", { create: true })).writeAndSync(0, new Uint8Array(1));
      await host.disk.syncDir("/");
      await host.timers.sleep(host.name === "n1" ? 1_000_000 : 2_000_000);
      host.observe("tick", () => 1);
    };
    for (const name of nodes) control.addHost({ name, program });
    for (const name of nodes) control.boot(name, true);
    watchMonitors(control, nodes, { hasMonitors: true, onViolation: () => {} }, [monitor]);
    await control.run(500_000);
    const fault = { index: 0, kind: "disk-rot", effects: 0 };
    control.host("n2").disk.setFault({ kind: "disk-rot", sectors: 1, bits: 1, fault });
    await control.run(3_000_000);
  });
  expect(heard).toEqual(["n1 counts", "n2 is forgiven", "n2 counts"]);
});

test("a monitor that had nothing to judge makes the run unknown, and without monitors nobody is asked", async () => {
  const idle: Monitor<Records> = { name: "idle", violations: [], listens: {}, idle: () => "nothing happened" };
  const { properties } = await run(counting(idle), { seed: "1" });
  expect(properties.find(({ name }) => name === "idle")).toMatchObject({
    verdict: "unknown",
    reason: "nothing happened",
  });
  const alone = await run(counting(idle), { seed: "1" }, { hasMonitors: false });
  expect(alone.properties.map(({ name }) => name)).not.toContain("idle");
});

/** It departs from its design at the second tick, and may break an obligation later. */
function departing(breaksAt = 0): Monitor<Records> {
  const violations: Violation[] = [];
  const tick = (tick: number): void => {
    if (tick >= 2) addViolation(violations, { message: "it counted on.", designRule: designRule() }, 3);
    if (tick === breaksAt) addViolation(violations, { message: "it counted too far." }, 3);
  };
  return { name: "ticks", violations, listens: { tick } };
}

const reasons = ({ properties }) => properties.filter(({ verdict }) => verdict === "invalid").map((it) => it.reason);

test("a departure from the design is one warning", async () => {
  const { verdict, warnings } = await run(counting(departing()), { seed: "1" });
  expect([verdict, warnings]).toEqual(["held", [expect.stringMatching(/^the code differs .*: it counted on\.$/)]]);
});

test("on request, a departure fails the run and names its rule, but the run goes on", async () => {
  const { result, verdicts } = await execute(counting(departing()), { seed: "1", designRules: "current" });
  expect(reasons(result)).toEqual([
    expect.stringMatching(/^the code differs from this rule .*: it counted on\.\n.*--design-rules/),
  ]);
  expect(verdicts.at(-1)!.verdict.evidence.timeUs).toBeLessThan(result.virtualUs - 500_000);
  const without = await run(counting(departing()), { seed: "1", designRules: "off" });
  expect(without).toMatchObject({ verdict: "held", digest: result.digest, input: { designRules: "off" } });
});

test.each(["current", "warn", "off"])(
  "with the design rules %s, a broken obligation stops the run",
  async (designRules) => {
    const result = await run(counting(departing(9)), { seed: "1", designRules });
    expect(reasons(result)).toEqual(["it counted too far."]);
    expect(result.virtualUs).toBeLessThan(500_000);
  },
);

test("a failed check is reported before a departure from the design", async () => {
  const checks = [{ name: "clients", check: () => invalidVerdict("clients", 1, ["a client saw it."]) }];
  const outcome = await execute({ ...counting(departing()), checks }, { seed: "1", designRules: "current" });
  expect(signaturesOf(outcome).map(({ property }) => property)).toEqual(["clients", "ticks"]);
});

test("a run goes on after a departure from the design, also if that is a failure", async () => {
  const { input } = await run(counting(departing(9)), { seed: "1" });
  const current = await run(counting(departing(9)), { ...input, designRules: "current" });
  expect(reasons(current)).toEqual(["it counted too far."]);
  await expect(run(counting(departing()), { ...input, designRules: "on" })).rejects.toThrow(/^designRules: expected/);
});

test("a flood of records after a departure from the design ends the run", async () => {
  const node = () => async (host) => {
    for (let tick = 0; tick < 60_000; tick++) host.observe("tick", () => 2);
  };
  const result = await run({ ...counting(departing()), node }, { seed: "1", designRules: "current" });
  expect(reasons(result)).toEqual([expect.stringMatching(/^the code differs/)]);
  expect(result.virtualUs).toBeLessThan(500_000);
});
