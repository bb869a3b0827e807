import { expect, test } from "vitest";
import { requireEpisodes } from "./fault-return-checks.ts";

test.each([
  [{ abandoned: { transfers: ["chunk"], perMillion: 1, late: true } }, "transfers, perMillion, hasLateJoiners"],
  [{ recovery: { late: true } }, "disk, message"],
  [{ lostLeader: [{ crashAt: "x", late: true }] }, "crashAt, cutAt"],
  [{ late: true }, "recovery, transfers"],
])("an unknown field of %j gets the list of its own object", (chains, fields) => {
  expect(() => requireEpisodes(chains, "episodes")).toThrow(`unknown field "late"; fields are ${fields}`);
});
