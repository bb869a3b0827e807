import { expect, test } from "vitest";
import { execute } from "../../run/execute.ts";
import { organizer } from "../../scenarios/organizer/organizer.ts";
import { neededSentences, variantOf } from "./faults.ts";

const closable = { ...organizer, faults: { ...organizer.faults, kinds: [...organizer.faults.kinds, "clean-close"] } };

test.each([
  ["reset", /^This run needs the reset on n2>n1 at 700.000 ms, which ended 1 connection \(n2 to n1\)\./],
  ["clean-close", /^This run needs the clean-close on n2>n1 .* set faults: \{ except: \["clean-close"\] \}\.$/],
  ["blackhole", /^This run needs the blackhole on n2>n1 at 700.000 ms for .*, which dropped \d+ packets on /],
])("a %s is described by what it did to connections", async (kind, sentence) => {
  const faults = [{ kind, links: ["n2>n1"], atUs: 700_000, forUs: 500_000 }];
  const input = { seed: "1", settings: { topology: "hub", pingUs: 100_000 }, plan: { format: 1, faults } };
  const outcome = await execute(closable, input, { isTracing: true });
  const explanation = { faults: [{ with: { failed: 9, of: 9 }, without: { failed: 0, of: 9 } }], redundant: null };
  expect(neededSentences([[0]], explanation, outcome)[0]).toMatch(sentence);
  expect(neededSentences([[0]], explanation, outcome)[0]).toContain(
    "It fails in 9 of 9 reruns with this fault, and in 0 without it.",
  );
  const once = { faults: [{ with: { failed: 1, of: 9 }, without: { failed: 0, of: 0 } }], redundant: null };
  expect(neededSentences([[0]], once, outcome).join(" ")).toMatch(
    /^The same run does not fail in this way without this fault/,
  );
  expect(neededSentences([[0]], { ...explanation, controlSeed: "s" }, outcome)[1]).toContain("without any fault");
  // One rerun does not outweigh the campaign's control run.
  expect(neededSentences([[0]], { ...once, controlSeed: "s" }, outcome).join(" ")).toMatch(
    /^The campaign violated this property without any fault \(seed "s"\)\. The same run does not fail in this way without this/,
  );
});

test.each([
  [{ kind: "reset" }, "instant", ""],
  [{ kind: "reset", refuses: true }, "span", " (new connections are refused)"],
  [{ kind: "blackhole", isSilent: true }, "forever", " (the connection stays open, and never delivers again)"],
  [{ kind: "disk-slow", factor: 2, minUs: 50_000 }, "span", " (each operation takes at least 50.000 ms)"],
  [
    { kind: "kill", when: { on: "command", name: "SETNX > EXPIRE" } },
    "span",
    " (between the commands SETNX and EXPIRE)",
  ],
  [{ kind: "kill", when: { on: "command", name: "SETNX > EXPIRE", delayUs: 9 } }, "span", ""],
])("the options of %j are in its words", (fault, lasts, remarks) => {
  expect(variantOf(fault as never)).toEqual({ lasts, remarks });
});
