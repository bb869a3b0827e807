import { expect, test } from "vitest";
import { withRecordedObservations, toItf } from "../../../run/specification/behaviour.ts";
import { execute } from "../../../run/execute.ts";
import { kv } from "../../../scenarios/kv/kv.ts";

type Itf = {
  readonly "#meta": { readonly [name: string]: unknown };
  readonly vars: readonly string[];
  readonly states: readonly { readonly [name: string]: unknown }[];
};

const READERS: { readonly [form: string]: (content: readonly unknown[]) => unknown } = {
  "#set": (content) => new Set(content.map(read)),
  "#tup": (content) => content.map(read),
  "#map": (content) =>
    new Map(
      content.map((pair) => {
        if (!Array.isArray(pair) || pair.length !== 2) throw new TypeError("a place of a map is a pair");
        return [read(pair[0]), read(pair[1])] as const;
      }),
    ),
};

/** Reads an expression as ADR-015 of Apalache defines it, and nothing else. */
function read(value: unknown): unknown {
  if (typeof value === "string" || typeof value === "boolean") return value;
  if (Array.isArray(value)) return value.map(read);
  if (typeof value !== "object" || value === null) throw new TypeError(`not an expression: ${value}`);
  const fields = Object.entries(value);
  if (!fields.some(([name]) => name.startsWith("#")))
    return Object.fromEntries(fields.map(([name, field]) => [name, read(field)]));
  const [[form, content] = ["", []]] = fields;
  if (form === "#bigint" && fields.length === 1 && typeof content === "string" && /^-?\d+$/.test(content))
    return Number(content);
  const reader = READERS[form];
  if (fields.length !== 1 || reader === undefined || !Array.isArray(content))
    throw new TypeError(`not an expression: ${JSON.stringify(value)}`);
  return reader(content);
}

test("a run is written as the behaviour of its specification, which a strict reader of ITF takes", async () => {
  const { scenario, observations } = withRecordedObservations(kv, kv.specification!);
  const input = { seed: "7", settings: { nodes: 3, clients: 1, chaosUs: 500_000 }, plan: { format: 1, faults: [] } };
  const outcome = await execute(scenario, input, { isValidating: true, isTracing: true });
  const text = toItf(kv.specification!, outcome, observations)!;
  const { vars, states, ...rest } = JSON.parse(text) as Itf;
  expect(Object.keys(rest)).toEqual(["#meta"]);
  expect(new Set(vars).size).toBe(vars.length);
  expect(states.length).toBeGreaterThan(100);
  const all = states.map(({ "#meta": meta, ...values }, index) => {
    expect(meta).toMatchObject({ index });
    expect(Object.keys(values).sort()).toEqual([...vars].sort());
    return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, read(value)]));
  });
  expect(all[0]).toMatchObject({ term: [0, 0, 0], role: ["follower", "follower", "follower"] });
  // What the nodes themselves say at the end.
  const terms = ["n1", "n2", "n3"].map((node) =>
    outcome.trace.findLast(({ host, data }) => host === node && data?.["observed"] === "raft.state" && "term" in data),
  );
  expect(all.at(-1)!["term"]).toEqual(terms.map((record) => record!.data!["term"]));
  expect(outcome.result.digest).toBe((await execute(kv, input)).result.digest);
});
