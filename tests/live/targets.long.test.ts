/** Short runs of the built-in targets against real servers. Directed plans make the expected failures reliable. */
import * as fs from "node:fs";
import * as path from "node:path";
import { describe, type TestContext, test } from "vitest";
import { seedbed, temporaryFolder } from "../cli/seedbed.ts";
import { canIsolate } from "./live.fixture.ts";

const ISOLATION = { kind: "partition", shape: "isolate", atUs: 1_000_000, forUs: 8_000_000 };
/** Leaves time for a failover and for writes after it, even on a loaded machine. */
const LONG_ISOLATION = { ...ISOLATION, forUs: 10_500_000 };
const ETCD_FAULTS = [
  { ...ISOLATION, hosts: ["leader"] },
  { kind: "kill", hosts: ["n1"], atUs: 10_000_000, forUs: 500_000 },
  { kind: "pause", hosts: ["n2"], atUs: 11_000_000, forUs: 500_000 },
];

type Result = {
  readonly verdict: string;
  readonly properties: readonly { readonly name: string; readonly verdict: string }[];
  readonly injected: readonly { readonly effects: number }[];
};

/** Runs a workload for 12 s, and requires that every fault had an effect. */
async function live(
  { expect, onTestFinished }: TestContext,
  target: string,
  workload: string,
  faults: readonly object[],
) {
  const cwd = temporaryFolder();
  onTestFinished(() => fs.rmSync(cwd, { recursive: true, force: true }));
  fs.writeFileSync(path.join(cwd, "plan.json"), JSON.stringify({ format: 1, faults }));
  const flags = ["--workload", workload, "--seed", "1", "--duration", "12s", "--plan", "plan.json", "--out", "run"];
  const { code, stdout, stderr } = await seedbed(["live", target, ...flags], { cwd });
  const output = stdout + stderr;
  expect([0, 1], output).toContain(code);
  const read = (name: string): string => fs.readFileSync(path.join(cwd, "run", name), "utf8");
  const { verdict, properties, injected } = JSON.parse(read("result.json")) as Result;
  expect(
    injected.filter(({ effects }) => effects > 0),
    output,
  ).toHaveLength(faults.length);
  const unmet = properties.filter((property) => property.verdict !== "valid").map(({ name }) => name);
  return { verdict, unmet, output, read };
}

describe.runIf(canIsolate()).concurrent("built-in targets", () => {
  const WORKLOADS = [
    ["etcd", "txn"],
    ["etcd", "register"],
    ["etcd", "watch"],
    ["serve-etcd", "lease"],
    ["serve-etcd", "lock"],
    ["serve-etcd", "txn"],
  ] as const;
  test.for(WORKLOADS)("%s holds under the %s workload", async ([target, workload], context) => {
    const { verdict, output } = await live(context, target, workload, ETCD_FAULTS);
    context.expect(verdict, output).toBe("held");
  });

  test.for(["etcd", "serve-etcd"])(
    "an isolated member of %s serves stale serializable reads",
    async (target, context) => {
      const { unmet, output } = await live(context, target, "serializable-reads", [
        { ...LONG_ISOLATION, hosts: ["n1"] },
      ]);
      context.expect(unmet, output).toEqual(["linearizable"]);
      context.expect(output).toMatch(/ get k\d -> /);
    },
  );

  test.for(["etcd", "serve-etcd"])(
    "a stalled holder of a lock of %s overwrites later updates",
    async (target, context) => {
      const { unmet, output } = await live(context, target, "unfenced-lock", []);
      context.expect(unmet, output).toEqual(["final-set"]);
      context.expect(output).toContain("and is lost");
    },
  );

  test("fencing rejects the write of a stalled holder", async (context) => {
    const { verdict, output, read } = await live(context, "etcd", "fenced-lock", []);
    context.expect(verdict, output).toBe("held");
    context.expect(read("history.jsonl")).toContain("the lock was lost");
  });

  test("Redis loses the writes that an isolated primary acknowledged", async (context) => {
    const { unmet, output, read } = await live(context, "redis", "set", [{ ...LONG_ISOLATION, hosts: ["primary"] }]);
    context.expect(unmet, output).toEqual(["final-set"]);
    context.expect(output).toContain("and is lost");
    context.expect(read("logs/s1.log")).toContain("+switch-master");
  });
});
