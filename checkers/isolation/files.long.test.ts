import { describe, expect, it } from "vitest";
import { hasPublicData } from "../../tests/public-data.ts";
import { DEFAULT_BUDGET } from "../budget.ts";
import { readHistory } from "../formats/read-history.ts";
import type { CheckerOptions } from "../named-checker.ts";
import { publicText } from "../public-histories.fixture.ts";
import { transactionCheckers } from "./registry.ts";

type Case = {
  readonly file: string;
  readonly model: string;
  readonly options?: CheckerOptions;
  /** Anomaly types; empty: valid. */
  readonly types: readonly string[];
  readonly not?: readonly string[];
};

const CASES: readonly Case[] = [
  {
    file: "elle/paper-example.edn",
    model: "list-append",
    types: ["G-single-item"],
    not: ["consistent-view", "repeatable-read"],
  },
  {
    file: "elle/si-without-g-single.edn",
    model: "list-append",
    options: { "consistency-models": "snapshot-isolation,repeatable-read" },
    types: ["G2-item"],
    not: ["repeatable-read"],
  },
  {
    file: "elle/cyclic-versions.edn",
    model: "rw-register",
    options: {
      "consistency-models": "strong-snapshot-isolation",
      "linearizable-keys": true,
      "initial-values": "fragment",
    },
    types: [],
  },
  {
    file: "elle-cli/elle/paper-example.json",
    model: "list-append",
    types: ["G-single-item"],
    not: ["consistent-view", "repeatable-read"],
  },
  {
    file: "elle-cli/elle/list-append-gh-30.edn",
    model: "list-append",
    options: { "consistency-models": "serializable" },
    types: ["G2-item"],
    not: ["repeatable-read"],
  },
  // One component of 1161 transactions.
  {
    file: "elle/huge-scc.edn",
    model: "list-append",
    types: ["G-single-item-realtime"],
    not: ["strong-snapshot-isolation"],
  },
  // Published as valid. One process writes 2, reads 3, which no transaction wrote, and then 2: if 3 is the value from
  // before, it is stale.
  ...["elle-cli/elle/rw-register.edn", "elle-cli/elle/rw-register.json"].flatMap((file): Case[] => [
    { file, model: "rw-register", types: ["no-snapshot-order-process"], not: ["strong-session-snapshot-isolation"] },
    { file, model: "rw-register", options: { "consistency-models": "serializable" }, types: [] },
  ]),
];

function expectCase({ file, model, options, types, not }: Case): void {
  const { events } = readHistory([publicText(file)]);
  const verdict = transactionCheckers.get(model)!.check(events, options ?? {}, DEFAULT_BUDGET);
  expect(verdict.kind).toBe(types.length === 0 ? "valid" : "invalid");
  if (verdict.kind !== "invalid") return;
  const details = verdict.evidence.details as { "anomaly-types": string[]; not: string[] };
  expect(details["anomaly-types"]).toEqual(types);
  expect(details.not).toEqual(not);
}

describe("recorded histories of transactions", () => {
  for (const example of CASES) {
    it.runIf(hasPublicData(`histories/${example.file.split("/")[0]}`))(
      `${example.file}: ${example.types.length === 0 ? "valid" : example.types.join(", ")}`,
      () => {
        expectCase(example);
      },
    );
  }

  it.runIf(hasPublicData("histories/elle-cli"))("the paper's example is told in sentences", () => {
    const text = publicText("elle-cli/elle/paper-example.json");
    const verdict = transactionCheckers.get("list-append")!.check(readHistory([text]).events, {}, DEFAULT_BUDGET);
    if (verdict.kind !== "invalid") throw new Error("expected an invalid history");
    expect(verdict.evidence.lines).toMatchInlineSnapshot(`
      [
        "G-single-item: entry 7 precedes entry 3 (entry 7 read key 255 up to 5 and did not see 8, which entry 3 appended next); entry 3 precedes entry 5 (entry 5 read 8 in key 255, which entry 3 appended); entry 5 precedes entry 7 (entry 5 appended 4 to key 256 and entry 7 appended 3 after it). Ruled out: consistent-view, repeatable-read, and what is stronger.",
        "G-single-item: a cycle of 3 transactions.",
        "T1 is entry 7 of process 1: append 250 10, read 253 [1,3,4], read 255 [2,3,4,5], append 256 3.",
        "T2 is entry 3 of process 1: append 255 8, read 253 [1,3,4].",
        "T3 is entry 5 of process 1: append 256 4, read 255 [2,3,4,5,8], read 256 [1,2,4], read 253 [1,3,4].",
        "T1 < T2, because T1 read key 255 up to 5 and did not see 8, which T2 appended next.",
        "T2 < T3, because T3 read 8 in key 255, which T2 appended.",
        "However, T3 < T1, because T3 appended 4 to key 256 and T1 appended 3 after it: a contradiction.",
      ]
    `);
    expect(verdict.evidence.proof.map((operation) => operation.return)).toEqual([3, 5, 7]);
  });
});

it("a read skew is explained edge by edge", () => {
  const text = [
    "0 :invoke :txn [[:r 1 nil] [:r 2 nil]]",
    "1 :invoke :txn [[:append 1 5] [:append 2 6]]",
    "1 :ok :txn [[:append 1 5] [:append 2 6]]",
    "0 :ok :txn [[:r 1 []] [:r 2 [6]]]",
    "2 :invoke :txn [[:r 1 nil]]",
    "2 :ok :txn [[:r 1 [5]]]",
  ].join("\n");
  const verdict = transactionCheckers.get("list-append")!.check(readHistory([text]).events, {}, DEFAULT_BUDGET);
  expect(verdict.kind === "invalid" && verdict.evidence.lines).toMatchInlineSnapshot(`
    [
      "G-single-item: entry 3 precedes entry 2 (entry 3 read key 1 in its initial state and did not see 5, which entry 2 appended next); entry 2 precedes entry 3 (entry 3 read 6 in key 2, which entry 2 appended). Ruled out: consistent-view, repeatable-read, and what is stronger.",
      "G-single-item: a cycle of 2 transactions.",
      "T1 is entry 3 of process 0: read 1 [], read 2 [6].",
      "T2 is entry 2 of process 1: append 1 5, append 2 6.",
      "T1 < T2, because T1 read key 1 in its initial state and did not see 5, which T2 appended next.",
      "However, T2 < T1, because T1 read 6 in key 2, which T2 appended: a contradiction.",
    ]
  `);
});
