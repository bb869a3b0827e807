import { expect, test } from "vitest";
import { localBatchRunner } from "../../campaign/shrink/local-batch-runner.fixture.ts";
import { validVerdict } from "../../run/checks.ts";
import { execute } from "../../run/execute.ts";
import { watchMonitors } from "../../run/monitors.ts";
import { type Scenario, scenario } from "../../run/scenario.ts";
import type { Sentences } from "../../run/definition/sentences.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { explainIn } from "../explain-run.ts";
import { explanationLines } from "../../cli/report/explanation.ts";
import { explanationPart } from "../../cli/report/html/explanation-data.ts";

type Grant = { readonly seat: number; readonly guest: string };

const GRANTS = "1 ann, 12 bob, 3 cy, 4 ann, 5 di, 1 eve".split(", ").map((text) => text.split(" "));

const SENTENCES: Sentences<{ "seats.grant": Grant; "seats.last": null }> = {
  "seats.grant": ({ seat, guest }) => ({ text: `gives seat ${seat} to ${guest}`, about: [`seat ${seat}`, guest] }),
  "seats.last": () => "sells its last seat",
};

/** A box office sells seat 1 twice, above a log that reports each write. The monitor rejects the last record of `kind`. */
function seats(sentences: Scenario["sentences"], kind = "seats.grant", mismatch = {}, isLogging = false): Scenario {
  return scenario({
    name: "seats",
    title: "a box office",
    node: () => (host) =>
      GRANTS.forEach(([seat, guest], i) => {
        host.timers.after(260_000 + i * 1000, () => {
          host.observe("log.written", () => ({ offset: i * 64 }));
          if (i === 4) host.mark("seats.last");
          if (isLogging) host.log(`looks up seat ${seat}`);
          host.observe("seats.grant", () => ({ seat: Number(seat), guest }));
        });
      }),
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [],
    faults: { kinds: [] },
    watch: (control, { nodes }, options) => {
      const violations: { message: string }[] = [];
      let count = 0;
      const listen = (): void => {
        if (++count === GRANTS.length) violations.push({ message: "Seat 1 was sold twice.", ...mismatch });
      };
      const monitor = { name: "once", violations, listens: { [kind]: listen } };
      return { monitors: watchMonitors(control, nodes, options, [monitor]).monitors };
    },
    checks: [{ name: "nothing", check: () => validVerdict("nothing", 0) }],
    ...(sentences === undefined ? {} : { sentences }),
  });
}

async function explained(scenario: Scenario, hasAllSteps = false) {
  const settings = { nodes: 1, clients: 1, chaosUs: 100_000, latencyUs: 1000, isSteady: true, healing: "all" };
  const input = { seed: "1", settings, plan: { format: 1, faults: [] }, workload: [] };
  const outcome = await execute(scenario, input, { isTracing: true });
  const run = { outcome, scenario, execute, as: { scenario: { name: scenario.name, file: null } } };
  const options = { signal: new AbortController().signal, hasAllSteps };
  const explanation = (await explainIn(localBatchRunner(execute, scenario), run, options))!;
  return { explanation, text: explanationLines(explanation, outcome).join("\n") };
}

test("keeps to the named object, if not all sentences fit", async () => {
  const pages = ({ offset }) => [1, 2, 3, 4].map((i) => ({ text: `fills page ${offset + i}`, about: ["pages"] }));
  const { text } = await explained(seats(() => ({ ...SENTENCES, "log.written": pages })));
  expect(text.match(/seat \d+ to \w+/g)).toEqual(["seat 1 to ann", "seat 1 to eve"]);
});

test("shows all sentences of a small run, and counts what it leaves out", async () => {
  const { text, explanation } = await explained(seats(async () => SENTENCES));
  expect(text).toMatchInlineSnapshot(`
    "once fails: Seat 1 was sold twice.
    Fails without any injected fault. It fails in 20 of 20 reruns with other timing.
    Steps that led to it:
        260.004 ms  #3  n1 gives seat 1 to ann
        261.004 ms  #4  n1 gives seat 12 to bob
        262.004 ms  #5  n1 gives seat 3 to cy
        263.004 ms  #6  n1 gives seat 4 to ann
        264.004 ms  #7  n1 sells its last seat
        264.004 ms  #7  n1 gives seat 5 to di
        265.004 ms  #8  n1 runs a timer of its first boot or of the scenario
        265.004 ms  #8  n1 gives seat 1 to eve  <- violation
    Left out: the messages and observations without a sentence."
  `);
  expect(explanationPart(explanation).lines.map(({ text }) => text)).toContain("n1 gives seat 1 to ann");
});

test("shows the difference, and the last change and final value of an object that stayed unchanged", async () => {
  const valued: typeof SENTENCES = {
    "seats.grant": ({ seat, guest }) => ({
      text: `gives seat ${seat} to ${guest}`,
      about: [`seat ${seat}`],
      values: { [`seat ${seat}`]: guest, ...(seat === 3 && { "free list": "seats 1 4 5" }) },
    }),
  };
  const differences = [{ about: "free list", actual: { size: 3, first: 1 }, expected: { size: 3, first: 2 } }];
  const { text } = await explained(seats(() => valued, "seats.grant", { differences }));
  expect(text).toMatchInlineSnapshot(`
    "once fails: Seat 1 was sold twice.
      free list: first is 1, expected 2
    Fails without any injected fault. It fails in 20 of 20 reruns with other timing.
    Steps that led to it:
        260.004 ms  #3  n1 gives seat 1 to ann
        261.004 ms  #4  n1 gives seat 12 to bob
        262.004 ms  #5  n1 gives seat 3 to cy
        263.004 ms  #6  n1 gives seat 4 to ann
        264.004 ms  #7  n1 gives seat 5 to di
        265.004 ms  #8  n1 runs a timer of its first boot or of the scenario
        265.004 ms  #8  n1 gives seat 1 to eve  <- violation
    At the end of the run:
      free list at n1: seats 1 4 5 (since 262.004 ms)
      seat 1 at n1: eve (since 265.004 ms)
    Left out: the messages and observations without a sentence."
  `);
});

const stepsOf = ({ explanation }: Awaited<ReturnType<typeof explained>>): string[] =>
  explanation.story!.flatMap(({ text, step }) => (step === null ? [] : `${text}${step.mark && ` <- ${step.mark}`}`));

test("marks the sentence of a batch that the violation is about, in its place, and shows its event's log", async () => {
  const batch: typeof SENTENCES = {
    "seats.grant": ({ seat, guest }) => [
      { text: `gives seat ${seat} to ${guest}`, about: [`seat ${seat}`, guest] },
      { text: `thanks ${guest}`, about: [guest] },
    ],
  };
  const steps = stepsOf(await explained(seats(() => batch, "seats.grant", { about: ["eve"] }, true)));
  expect(steps.slice(-3)).toEqual(["n1 logs: looks up seat 1", "n1 gives seat 1 to eve <- violation", "n1 thanks eve"]);
});

test("a wrong step and its causes take the place of other steps, and a legend is printed once", async () => {
  const flagging = (): typeof SENTENCES => {
    const firsts = new Map<string, object>();
    return {
      "seats.grant": ({ seat, guest }) => {
        const first = firsts.get(guest);
        const flaw = first && { isWrong: true, causes: [first] };
        const sentence = {
          text: `gives S${seat} to ${guest}`,
          about: [`seat ${seat}`],
          legend: "S is a seat.",
          ...flaw,
        };
        firsts.set(guest, sentence);
        return sentence;
      },
    };
  };
  const found = await explained(seats(flagging));
  expect(stepsOf(found)).toEqual([
    "n1 gives S1 to ann",
    "n1 gives S4 to ann <- first wrong step",
    "n1 runs a timer of its first boot or of the scenario",
    "n1 gives S1 to eve <- violation",
  ]);
  expect(found.text.match(/S is a seat/g)).toHaveLength(1);
});

test("reports a cause that is no earlier sentence", async () => {
  const { text } = await explained(seats(() => ({ "seats.grant": () => ({ text: "a", about: [], causes: ["b"] }) })));
  expect(text.replace(/\s+/g, " ")).toContain('causes: expected sentences that were returned earlier, found ["b"]');
});

test("lists all steps of all layers on request", async () => {
  const { text } = await explained(
    seats(() => SENTENCES),
    true,
  );
  for (const step of ["n1 gives seat 12 to bob", "log.written (offset 64→128)", "<- violation"])
    expect(text).toContain(step);
});

test("shows all layers if a monitor rejects a record that has no sentence", async () => {
  const { text } = await explained(seats(() => SENTENCES, "log.written"));
  expect(text).toBe((await explained(seats(undefined, "log.written"))).text);
  expect(text).toMatch(/log\.written \(offset 256→320\).*n1 violates once: Seat 1 was sold twice\. +<- violation/s);
});

test("reports a sentence that fails in its place", async () => {
  const { text } = await explained(seats(() => ({ "seats.grant": () => 7 as never })));
  expect(text.replace(/\s+/g, " ")).toContain(
    "whose sentence failed: TypeError: expected a string or { text, about }, found 7",
  );
});

test.each([
  [() => null, "sentences: expected it to return an object of functions, found null."],
  [() => ({ grant: "gives" }), 'sentences: "grant": expected a function, found "gives".'],
  [() => Promise.reject(new Error("no such file")), "sentences threw Error: no such file"],
])("refuses sentences that are no table of functions: %#", async (sentences, message) => {
  const error = await explained(seats(sentences as never)).catch((error) => error);
  expect(error).toBeInstanceOf(UsageError);
  expect(error.message).toContain(message);
});
