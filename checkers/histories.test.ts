import { describe, expect, it } from "vitest";
import { hasPublicData } from "../tests/public-data.ts";
import { checkHistory } from "./check.ts";
import { readHistory } from "./formats/read-history.ts";
import { AWDIT_ROWS, GENERATED_ROWS, JEPSEN_ROWS, KNOSSOS_ROWS, PORCUPINE_ROWS } from "./histories-table.fixture.ts";
import { operationsOf } from "./checker.ts";
import { findOrderError } from "./linearizability/witness.ts";
import { Meter } from "./budget.ts";
import { casRegisterModel } from "./linearizability/models/register.ts";
import { checkRow, publicText } from "./public-histories.fixture.ts";

describe("recorded histories", () => {
  it.runIf(hasPublicData("histories/porcupine"))(
    "porcupine's etcd logs and key-value files get their published verdicts",
    () => {
      expect(PORCUPINE_ROWS.length).toBe(108);
      expect(PORCUPINE_ROWS.map(checkRow)).toEqual(PORCUPINE_ROWS);
    },
  );

  it.runIf(hasPublicData("histories/porcupine"))(
    "the verdict valid of an etcd log carries an order that is legal by the definition",
    () => {
      const valid = PORCUPINE_ROWS.filter(({ format, verdict }) => format === "jepsen-log" && verdict === "valid");
      for (const row of valid) {
        const history = readHistory([publicText(row.file)]);
        const operations = operationsOf(history);
        const verdict = checkHistory(history);
        const order = (verdict.kind === "valid" ? (verdict.linearization ?? []) : []).map((id) => operations[id]!);
        const meter = new Meter({ stepsMax: 1e6, bytesMax: 1e6 });
        expect(findOrderError(order, operations, casRegisterModel(), meter)).toBeUndefined();
      }
    },
  );

  const elsewhere = [...KNOSSOS_ROWS, ...GENERATED_ROWS, ...JEPSEN_ROWS, ...AWDIT_ROWS];

  it("the table lists every file of the collection, each with a model once", () => {
    const rows = [...PORCUPINE_ROWS, ...elsewhere];
    expect(new Set(rows.map(({ file, model }) => `${file} ${model}`)).size).toBe(rows.length);
    const files = new Set(rows.map(({ file }) => file));
    expect([KNOSSOS_ROWS.length, GENERATED_ROWS.length, AWDIT_ROWS.length]).toEqual([124, 102, 3 * 22]);
    // What is left of the 378 files holds cases in a notation of their own (elle-cases.json).
    expect(files.size).toBe(377);
  });
});
