import fc from "fast-check";
import { expect, test } from "vitest";
import { sweep } from "../../tests/sweep.ts";
import { NEIGHBOURS_DEFAULT } from "./neighbours.ts";
import { CorpusSearch } from "./search.ts";

const entry = { ref: { name: "s", file: null }, scenario: { name: "s" } };

/** `fails`: the kinds of its runs, by number: 0 is the repro's own, and neighbours follow the recorded runs. */
function kept(seed, fails, { known, kinds = ["p: own"], other, ...more } = {}) {
  const input = { seed, settings: {}, choices: [], reseeds: [], ...more };
  const repro = { scenario: "s", input, verdict: "failed", property: "p", kinds, kept: { known, other } };
  return { entry, input, origin: "corpus", corpusId: seed + (more.reseeds ? "~" : ""), kept: repro, fails };
}

function resultOf(kinds = []) {
  const summary = { verdict: kinds.length === 0 ? "held" : "failed", events: 10, costs: { "messages sent": 1 } };
  const evidence = { property: "p", lines: ["wrong"], proof: [], kinds: kinds.map((kind) => kind.slice(3)) };
  const details = {
    result: { properties: [{ name: "p", verdict: "invalid", monitor: false }] },
    verdicts: [{ name: "p", verdict: { kind: "invalid", evidence } }],
    history: [],
  };
  return { type: "done", summary, details: kinds.length === 0 ? null : details, kinds, wallMs: 2 };
}

/** Returns the results of each round last to first, as workers may. */
function search(runs, { workers = 1, neighboursMax = 20, cutAfter = Infinity, stopAfter = Infinity } = {}) {
  const numbers = new Map();
  const entries = {};
  const progress = [];
  let done = 0;
  let id = 0;
  const subject = new CorpusSearch(
    runs.map((run, index) => ({ index, run })),
    {
      neighboursMax,
      seeds: 1,
      workers,
      taskOf: (index, run) => {
        numbers.set(index, (numbers.get(index) ?? -1) + 1);
        return { index, run, job: { id: id++ }, number: numbers.get(index) };
      },
      onEntry: ({ run }, { kinds }) => {
        expect(entries).not.toHaveProperty(run.corpusId);
        entries[run.corpusId] = {
          ...run.entryResult,
          kinds,
          excused: subject.known.mark(run, { kinds, faults: {} }).known,
        };
      },
      stopReason: () => (done >= stopAfter ? "interrupted" : null),
    },
  );
  for (const round of subject.rounds())
    for (const task of [...round].reverse()) {
      expect(subject.take(task, resultOf(task.run.fails[task.number]))).toBe(true);
      progress.push(subject.progress());
      if (++done >= cutAfter) subject.cut();
    }
  const mark = (kind, faults = { kill: {} }) =>
    subject.known.mark({ entry, input: {} }, { verdict: "failed", kinds: [kind], faults });
  return { entries, done, progress, mark, excuses: (kind) => mark(kind).known !== undefined };
}

test("an entry that fails as recorded needs no search, and one that holds uses its whole budget", () => {
  const { entries, done } = search([kept("a", { 0: ["p: own"] }), kept("b", {})]);
  expect(entries).toEqual({ a: { nearRuns: 0, kinds: ["p: own"] }, b: { nearRuns: 20, kinds: [] } });
  expect(done).toBe(22);
});

test("progress moves with every run, and an entry that fails gives up the rest of its budget", () => {
  const { progress } = search([kept("a", { 0: ["p: own"] }), kept("b", {})], { neighboursMax: 2 });
  expect(progress.map(({ nearRuns, nearRunsMax, wallMs }) => `${nearRuns}/${nearRunsMax} ${wallMs} ms`)).toEqual([
    "0/4 2 ms",
    "0/2 4 ms",
    "1/2 6 ms",
    "2/2 8 ms",
  ]);
});

test("an entry is reported as soon as it is decided, so that --bail need not replay the rest", () => {
  const runs = [kept("a", { 0: ["p: own"] }), kept("b", {})];
  const reported = [];
  const subject = new CorpusSearch(
    runs.map((run, index) => ({ index, run })),
    {
      workers: 1,
      taskOf: (index, run) => ({ index, run, job: { id: index } }),
      onEntry: ({ run }) => reported.push(run.corpusId),
      stopReason: () => null,
    },
  );
  const [[first]] = subject.rounds();
  subject.take(first, resultOf(["p: own"]));
  expect([reported, subject.progress().entriesToReplay]).toEqual([["a"], 1]);
});

test("an entry's own default applies only if no budget is given", () => {
  const own = { ...kept("a", {}), neighboursDefault: 3 };
  const { entries } = search([own, kept("b", {})], { neighboursMax: null });
  expect([entries.a.nearRuns, entries.b.nearRuns, search([own]).entries.a.nearRuns]).toEqual([3, 100, 20]);
});

test("the other recorded run comes before the neighbours", () => {
  const other = { seed: "a", settings: {}, choices: [], reseeds: [] };
  const { entries } = search([kept("a", { 1: ["p: own"], 2: ["p: late"] }, { other })]);
  expect(entries.a).toEqual({ nearRuns: 0, shows: "other", kinds: ["p: own"] });
});

test("the result of each entry is the same with any number of workers", () => {
  const fails = fc.dictionary(fc.nat(24).map(String), fc.subarray(["p: own", "p: open", "p: new"]), { maxKeys: 4 });
  const property = fc.property(fails, fails, fails, fc.integer({ min: 2, max: 9 }), (a, b, c, workers) => {
    const runs = [kept("a", a), kept("b", b, { known: "why", kinds: ["p: open", "p: own"] }), kept("c", c)];
    expect(search(runs, { workers }).entries).toEqual(search(runs).entries);
  });
  fc.assert(property, { seed: 76, numRuns: sweep(15, 60) });
});

test("a known entry excuses its kind while a neighbour reproduces it, whatever the budget of the others", () => {
  const known = { known: "why", kinds: ["p: open"] };
  const open = search([kept("k", { 50: ["p: open"] }, known)], { neighboursMax: 0 });
  expect(open.entries.k).toMatchObject({ known: "open", nearRuns: 50, excused: { "p: open": "why" } });
  expect([open.excuses("p: open"), open.excuses("p: own")]).toEqual([true, false]);
  const gone = search([kept("k", {}, known)]);
  expect(gone.entries.k).toMatchObject({ known: "gone", nearRuns: NEIGHBOURS_DEFAULT });
  expect(gone.excuses("p: open")).toBe(false);
});

test("a known entry stops excusing a kind that it no longer shows", () => {
  const { entries, excuses } = search([kept("k", { 0: ["p: own"] }, { known: "why", kinds: ["p: own", "p: open"] })]);
  expect(entries.k).toMatchObject({ known: "open", goneKinds: ["p: open"] });
  expect([excuses("p: own"), excuses("p: open")]).toEqual([true, false]);
});

test("a new failure near a known entry is its result, and the entry still excuses its own kind", () => {
  const { entries, excuses } = search([
    kept("k", { 2: ["p: new"], 5: ["p: open"] }, { known: "why", kinds: ["p: open"] }),
  ]);
  expect(entries.k).toMatchObject({
    known: "open",
    shows: "neighbour",
    kinds: ["p: new"],
    isOtherKind: true,
    excused: undefined,
  });
  expect(excuses("p: open")).toBe(true);
});

test("an ordinary entry searches past known failures, but its own kind is never excused", () => {
  const known = kept("k", { 0: ["p: own", "p: open"] }, { known: "why", kinds: ["p: own", "p: open"] });
  const { entries } = search([kept("a", { 1: ["p: open"], 3: ["p: own"] }), known]);
  expect(entries.a).toEqual({ nearRuns: 3, shows: "neighbour", kinds: ["p: own"], reason: "why" });
});

test("a neighbour that was kept as known excuses the other neighbours of its entry, and no recorded run", () => {
  const near = kept("a", { 0: ["p: own"] }, { known: "why", reseeds: [{ atEvent: 1, seed: "a~near/2" }] });
  const { entries } = search([kept("a", { 3: ["p: own"] }), kept("b", { 3: ["p: own"] }), near]);
  expect([entries.a, entries.b.kinds]).toEqual([{ nearRuns: 20, kinds: [], isSuspended: true }, ["p: own"]]);
  expect(search([kept("a", { 0: ["p: own"] }), near]).entries.a).toEqual({ nearRuns: 0, kinds: ["p: own"] });
});

test("a search that the time limit cuts says so, replays the remaining entries, and finds no known failure gone", () => {
  const { entries, mark } = search([kept("k", {}, { known: "why" }), kept("a", {})], { cutAfter: 3 });
  expect(entries).toMatchObject({ k: { isCut: true, known: "open" }, a: { isCut: true, nearRuns: 0 } });
  expect(mark("p: own").verdict).toBe("unknown");
});

test("an interrupted search leaves its entry without a result, so that a resumed campaign runs it", () => {
  expect(search([kept("a", { 0: ["p: own"] }), kept("b", {})], { stopAfter: 4 }).entries).toEqual({
    a: { nearRuns: 0, kinds: ["p: own"] },
  });
});

test("a known entry with the former name of a kind excuses that kind", () => {
  const [now, former] = ["p: two leaders in one term", "p: two holders got the same token"];
  const { entries } = search([kept("a", [[now]], { known: "open", kinds: [former] })]);
  expect(entries.a).toMatchObject({ known: "open", excused: { [now]: "open" } });
});

test.each([
  ["delays", (type) => ({ kind: "delay", type })],
  ["waits for", (name) => ({ kind: "kill", when: { on: "message", name } })],
])("an entry whose fault %s a message that no longer occurs says so, also if it has a patch", (_, fault) => {
  const entryWith = (reached, name = "status") => {
    const run = kept("a", [], { plan: { faults: [{ ...fault(name), atUs: 5 }] } });
    return search([{ ...run, kept: { ...run.kept, reached, kept: { bug: "a.patch" } } }]).entries.a;
  };
  expect(entryWith(["message put", "message status"]).stale).toEqual(["message status"]);
  expect(entryWith(["message put"]).stale).toBeUndefined();
  expect(entryWith(["message sent"], "sent").stale).toBeUndefined();
});
