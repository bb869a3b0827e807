import { describe, expect, it } from "vitest";
import { validVerdict } from "../run/checks.ts";
import { execute } from "../run/execute.ts";
import { resolveInput } from "../run/resolve.ts";
import { scenario } from "../run/scenario.ts";
import { sweep } from "../tests/sweep.ts";

const SEEDS = Array.from({ length: 30 }, (_, i) => String(i));

const make = (faults, more = {}) =>
  scenario({
    name: "reach",
    title: "hosts that read their clocks",
    settings: { nodes: { kind: "choice", of: [3], about: "" }, clients: { kind: "choice", of: [2], about: "" } },
    node: () => () => {},
    client: (host) => ({ invoke: async () => ({ type: "ok", value: host.clock.wallUs() }) }),
    operations: () =>
      Array.from({ length: 40 }, (_, i) => ({ process: i % 2, afterUs: 200_000, f: "read", value: null })),
    faults,
    checks: [{ name: "nothing", check: () => validVerdict("nothing", 1) }],
    ...more,
  });

/** "kind host" for each injected fault, and each host that was left down. */
async function hits(subject, input = {}) {
  const found = new Set();
  for (const seed of SEEDS.slice(0, sweep(20, 30))) {
    const { result, nodes } = await execute(subject, { seed, ...input }, { untilUs: 6_000_000 });
    for (const { kind, struck } of result.input.plan.faults)
      for (const host of struck?.hosts ?? []) found.add(`${kind} ${host}`);
    for (const { name, state } of nodes) if (state === "down") found.add(`down ${name}`);
  }
  return [...found].sort();
}

describe.each([
  ["default", {}],
  ["auto", { timing: "auto" }],
])("with %s timing", (_, timing) => {
  it("client kinds reach every client, and no node", async () => {
    const subject = make({ kinds: [], clientKinds: ["pause", "power-loss", "clock-step"], ...timing });
    expect(await hits(subject, { settings: { healing: "all" } })).toEqual(
      ["clock-step", "pause", "power-loss"].flatMap((kind) => [`${kind} c1`, `${kind} c2`]),
    );
  });

  it("a spared host is not hit by those kinds, nor left down", async () => {
    const spared = { n1: ["kill"], c2: ["pause"] };
    const found = await hits(
      make({ kinds: ["kill", "pause"], clientKinds: ["pause"], spared, intensityPerMille: 3_000, ...timing }),
    );
    expect(found).toEqual(["down n2", "down n3", "kill n2", "kill n3", "pause c1", "pause n1", "pause n2", "pause n3"]);
  });
});

it("client kinds do not move the faults of nodes", () => {
  const [plain, wider] = [make({ kinds: ["kill"] }), make({ kinds: ["kill"], clientKinds: ["partition"] })];
  const all = SEEDS.flatMap((seed) => resolveInput(wider, { seed }).plan.faults);
  expect(all.filter(({ kind }) => kind === "kill")).toEqual(
    SEEDS.flatMap((seed) => resolveInput(plain, { seed }).plan.faults),
  );
  const cuts = all.filter(({ kind }) => kind === "partition");
  expect(cuts.length).toBeGreaterThan(10);
  for (const cut of cuts) expect(cut).toMatchObject({ hosts: [expect.stringMatching(/^c[12]$/)], cutClients: true });
});

it("reports a planned fault on a spared host as not injected", async () => {
  const plan = { format: 1, faults: [{ kind: "kill", hosts: ["n1"], atUs: 700_000, forUs: 1_000 }] };
  const { result } = await execute(make({ kinds: ["kill"], spared: ["n1"] }), { seed: "1", plan });
  expect(result.unstruck.map(({ reason }) => reason)).toEqual(["the scenario spares its target (n1)"]);
});

it.each([
  [{ spared: ["server"] }, {}, 'faults.spared: no host "server"'],
  [{ spared: ["bd"] }, { nodeNames: ["db", "api", "web"] }, 'faults.spared: no host "bd"'],
  [{ spared: { n1: ["kil"] } }, {}, "faults.spared"],
  [{ clientKinds: ["group-crash"] }, {}, '"group-crash" applies only to nodes'],
  [{ timing: "automatic" }, {}, 'faults.timing: expected "auto" or a function, found "automatic"'],
])("refuses %j", (faults, more, message) => {
  expect(() => make({ kinds: [], ...faults }, more)).toThrow(message);
});
