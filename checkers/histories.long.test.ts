import { expect, it } from "vitest";
import { hasPublicData } from "../tests/public-data.ts";
import { AWDIT_ROWS, GENERATED_ROWS, JEPSEN_ROWS, KNOSSOS_ROWS } from "./histories-table.fixture.ts";
import { checkRow } from "./public-histories.fixture.ts";

const ROWS = [...KNOSSOS_ROWS, ...GENERATED_ROWS, ...JEPSEN_ROWS, ...AWDIT_ROWS];
const setOf = ({ file }) => `histories/${file.split("/")[0]}`;

for (const set of new Set(ROWS.map(setOf)))
  it.runIf(hasPublicData(set))(`the files of ${set} get their published verdicts`, () => {
    const rows = ROWS.filter((row) => setOf(row) === set);
    expect(rows.map(checkRow)).toEqual(rows);
  });
