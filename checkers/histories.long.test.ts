import { expect, it } from "vitest";
import { hasPublicData } from "../tests/public-data.ts";
import { AWDIT_ROWS, GENERATED_ROWS, JEPSEN_ROWS, KNOSSOS_ROWS } from "./histories-table.fixture.ts";
import { checkRow } from "./public-histories.fixture.ts";

it.runIf(hasPublicData).each(Object.entries({ KNOSSOS_ROWS, GENERATED_ROWS, JEPSEN_ROWS, AWDIT_ROWS }))(
  "the histories of %s get their published verdicts",
  (_name, rows) => {
    expect(rows.map(checkRow)).toEqual(rows);
  },
);
