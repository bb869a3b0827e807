import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { DEFAULT_BUDGET, Meter } from "../budget.ts";
import { applyChecker } from "../apply.ts";
import { CHECKERS, checkerFor } from "../check.ts";
import { readHistory } from "../formats/read-history.ts";
import type { Operation, PlainJson } from "../history.ts";
import { kvModel } from "../linearizability/models/register.ts";
import type { Verdict } from "../verdict.ts";
import { sweep } from "../../tests/sweep.ts";
import { accessesOf } from "./accesses.ts";
import { checkSequential } from "./check.ts";
import { searchInterleaving } from "./search.ts";

const checkAgainstModel = (history, request) => applyChecker(checkerFor(history, request.model), history, request);

const OPTIONS = { "consistency-models": "sequential" };

/** Operations one after the other, such as "0 x w 1", "1 x r _", "1 x cas 1 2 false"; a final "?" is a pending one. */
function operationsOf(script: readonly string[]): Operation[] {
  return script.map((line, id) => {
    const isPending = line.endsWith(" ?");
    const [process, key, f, ...words] = line.replace(" ?", "").split(" ");
    const [first = null, second = null, third = true] = words.map((word) => (word === "_" ? null : JSON.parse(word)));
    const [name, input, output] =
      f === "w" ? ["write", first, null] : f === "r" ? ["read", null, first] : ["cas", [first, second], third];
    const times = { call: 2 * id, return: isPending ? Number.POSITIVE_INFINITY : 2 * id + 1, callUs: -1, returnUs: -1 };
    return {
      id,
      process: Number(process),
      f: name,
      key,
      input,
      output: isPending ? null : output,
      isPending,
      ...times,
    };
  });
}

function check(operations: readonly Operation[], options: Record<string, PlainJson> = OPTIONS): Verdict {
  const history = { format: "jsonl-ops", events: [], operations, model: "cas-register", init: undefined } as const;
  return checkAgainstModel(history, { options });
}

/** The definition: tries every order in which no operation precedes an earlier completed one of its process. */
function hasOrder(left: readonly Operation[], state: Readonly<Record<string, PlainJson>> = {}): boolean {
  if (left.every(({ isPending }) => isPending)) return true;
  return left.some((next) => {
    if (left.some(({ process, id, isPending }) => process === next.process && id < next.id && !isPending)) return false;
    const rest = left.filter((other) => other !== next);
    const states = kvModel().step(state[next.key!] ?? null, next, new Meter(DEFAULT_BUDGET));
    return states.some((value) => hasOrder(rest, { ...state, [next.key!]: value }));
  });
}

describe("sequential consistency of registers", () => {
  it.each([
    ["a stale read by another process", "0 x w 1, 0 x w 2, 1 x r 1"],
    ["a read of a later write", "1 x r 1, 0 x w 1"],
    ["a compare-and-set on an overwritten value", "0 x w 4, 0 x w 5, 1 x cas 5 5, 2 x cas 4 4"],
    ["a pending write that takes effect late", "0 x w 1 ?, 1 x w 2, 2 x r 2, 2 x r 1, 3 x r 2"],
  ])("accepts %s, which is not linearizable", (_what, script) => {
    const operations = operationsOf(script.split(", "));
    expect([check(operations).kind, check(operations, {}).kind]).toEqual(["valid", "invalid"]);
  });

  it.each([
    ["a value that nothing wrote", "0 x w 1, 1 x r 2", /no operation wrote 2/],
    ["a process that misses its own write", "0 x w 1, 0 x r _", /initial value null after 1/],
    ["a process that reads its own later write", "0 x r 1, 0 x w 1", /saw 1 before it wrote it/],
    ["reads that go backwards", "0 x w 1, 0 x w 2, 1 x r 2, 1 x r 1", /contradictory orders: \[1,2,1\]/],
    [
      "readers that disagree on the order",
      "0 x w 1, 1 x w 2, 2 x r 1, 2 x r 2, 3 x r 2, 3 x r 1",
      /contradictory orders/,
    ],
    ["two successful swaps of one value", "0 x w 1, 1 x cas 1 2, 2 x cas 1 3", /no interleaving/],
    ["store buffering, although each key alone is consistent", "0 x w 1, 1 y w 1, 0 y r _, 1 x r _", /no interleaving/],
    ["a pending write that overtakes its process", "0 x w 1, 0 x w 2 ?, 1 x r 2, 1 x r 1", /no interleaving/],
  ])("rejects %s", (_what, script, sentence) => {
    const verdict = check(operationsOf(script.split(", ")));
    expect(verdict.kind === "invalid" ? verdict.evidence.lines[0] : verdict.kind).toMatch(sentence);
  });

  it("agrees with the definition on random histories, with and without its shortcuts", () => {
    const value = fc.constantFrom("_", "1", "1", "2", "2", "3");
    const action = fc.oneof(
      { weight: 3, arbitrary: fc.tuple(fc.constant("w"), value) },
      { weight: 2, arbitrary: fc.tuple(fc.constant("r"), value) },
      { weight: 1, arbitrary: fc.tuple(fc.constant("cas"), value, value, fc.boolean()) },
    );
    const line = fc
      .tuple(fc.nat(2), fc.constantFrom("x", "x", "y"), action, fc.nat(6))
      .map(([process, key, words, lost]) => `${process} ${key} ${words.join(" ")}${lost === 3 ? " ?" : ""}`);
    const counts = { valid: 0, invalid: 0 };
    const agrees = fc.property(fc.array(line, { minLength: 3, maxLength: 8 }), (script) => {
      const operations = operationsOf([...script, "3 x r _"]);
      const expected = hasOrder(operations) ? "valid" : "invalid";
      counts[expected] += 1;
      expect(check(operations).kind).toBe(expected);
      const result = searchInterleaving(accessesOf(operations, null), new Meter(DEFAULT_BUDGET));
      expect("order" in result).toBe(expected === "valid");
      // As one process, the order that was found must be legal as it stands.
      if ("order" in result) {
        const serial = result.order.map(({ operation }, id) => ({ ...operation, id, process: 0, isPending: false }));
        expect(hasOrder(serial)).toBe(true);
      }
    });
    fc.assert(agrees, { seed: 7, numRuns: Number(process.env["SEQUENTIAL_CASES"] ?? sweep(300, 1_000)) });
    expect(Math.min(counts.valid, counts.invalid)).toBeGreaterThan(sweep(60, 200));
  });

  it("finds the order of a long history whose readers lag behind", () => {
    const script = Array.from({ length: 3_000 }, (_, i) => [
      `${i % 3} x w ${i}`,
      `${3 + (i % 4)} x r ${Math.max(0, i - 20)}`,
    ]);
    expect(check(operationsOf(script.flat())).kind).toBe("valid");
  });

  it("is unknown when the budget ends", () => {
    const operations = operationsOf(["0 x w 1", "1 x cas 1 2", "2 x cas 1 3"]);
    expect(checkSequential(operations, null, { stepsMax: 2, bytesMax: 1e6 }).kind).toBe("unknown");
  });

  it("starts from the option init", () => {
    const operations = operationsOf(["0 x w 1", "1 x r 9"]);
    expect([check(operations, { ...OPTIONS, init: 9 }).kind, check(operations).kind]).toEqual(["valid", "invalid"]);
  });

  it("refuses a history without processes, other consistency models, and models that cannot check it", () => {
    const history = readHistory(["{:type :invoke, :f :write, :value 1} {:type :ok, :f :write, :value 1}"]);
    expect(() => checkAgainstModel(history, { options: OPTIONS })).toThrow("expected a process");
    expect(() => checkAgainstModel(history, { options: { "consistency-models": "causal" } })).toThrow(
      "linearizable, seq",
    );
    const knowing = ["register", "cas-register", "kv", "list-append", "rw-register"];
    for (const { name } of CHECKERS.filter((checker) => !knowing.includes(checker.name)))
      expect(() => checkAgainstModel(history, { model: name, options: OPTIONS }), name).toThrow("consistency-models");
  });

  it.each([
    ["list-append", "[[:append 1 5]]", "[[:r 1 []]]"],
    ["rw-register", "[[:w 1 5]]", "[[:r 1 nil]]"],
  ])("%s does not pass a process that misses its own write", (model, write, read) => {
    const text = [write, read, read.replace(/\[\]|nil/, model === "rw-register" ? "5" : "[5]")]
      .map((txn) => `0 :invoke :txn ${txn}\n0 :ok :txn ${txn}\n`)
      .join("");
    expect(checkAgainstModel(readHistory([text]), { model, options: OPTIONS }).kind).not.toBe("valid");
  });
});
