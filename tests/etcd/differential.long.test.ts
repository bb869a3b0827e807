/** Our store against a real etcd: the requests of tests/etcd/data, whose answers `npm run etcd:record` has recorded. */
import * as fs from "node:fs";
import { describe, expect, test } from "vitest";
import { METHODS } from "../../systems/etcd/handler.ts";
import type { MessageName } from "../../systems/etcd/messages.ts";
import { STREAMS } from "../../systems/etcd/streams.ts";
import { DIFFERENCES } from "./differences.ts";
import { expectedOf, note } from "../../scenarios/etcd/options.ts";
import { readRecording } from "./recording.ts";
import { type Compared, isEqual, replay } from "./replay.ts";
import type { Call, Step } from "./step.ts";

const { sequences, version } = readRecording();
const steps: readonly Step[] = sequences.flatMap((sequence) => sequence.steps);
const calls = steps.filter((step): step is Step & Call => step.do === "call" || step.do === "start");

describe(`etcd ${version}`, () => {
  test("gives the same answers, but for the differences that the table explains", async () => {
    const explained = new Map(DIFFERENCES.map(({ name }) => [name, 0]));
    const unexplained: { seed: string; compared: Compared }[] = [];
    for (const sequence of sequences) {
      for (const compared of await replay(sequence, () => Promise.resolve())) {
        if (isEqual(compared)) continue;
        const difference = DIFFERENCES.find(({ explains }) => explains(compared));
        if (difference === undefined) unexplained.push({ seed: sequence.seed, compared });
        else explained.set(difference.name, explained.get(difference.name)! + 1); // the map has all names
      }
    }
    expect(unexplained).toEqual([]);
    // One that explains nothing any more has to go.
    expect([...explained.values()].every((count) => count > 0)).toBe(true);
  });

  test("gives the same answers when the engine takes its time", async () => {
    const pause = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
    for (const sequence of sequences.slice(0, 3)) {
      const different = (await replay(sequence, pause)).filter((compared) => !isEqual(compared));
      expect(different.filter((compared) => !DIFFERENCES.some(({ explains }) => explains(compared)))).toEqual([]);
    }
  });
});

describe("two clients", () => {
  const racing = sequences.filter((sequence) => sequence.steps.some(({ isRacing }) => isRacing));
  const isAccepted = async (changed: readonly Step[]): Promise<boolean> =>
    (await replay({ seed: "changed", steps: changed }, () => Promise.resolve())).every(isEqual);

  test("were not always served in the order in which they asked", async () => {
    const asAsked = racing.map((sequence) => sequence.steps.map(({ isRacing: _, ...step }) => step as Step));
    expect(await Promise.all(asAsked.map(isAccepted))).toContain(false);
  });

  test("may not get an answer that neither order gives", async () => {
    const recorded = racing[0]?.steps ?? [];
    const wrong = recorded.findLast(({ isRacing }) => isRacing);
    const answer = { ok: { header: { revision: "1" } } };
    expect(await isAccepted(recorded.map((step) => (step === wrong ? { ...step, answer } : step)))).toBe(false);
  });
});

test("the table of differences is that of the page", () => {
  const page = fs.readFileSync(new URL("../../systems/etcd/docs/etcd.md", import.meta.url), "utf8");
  for (const { name, source } of DIFFERENCES)
    expect(page).toContain(`| ${name} | [${source.split("/").at(-1)}](${source}) |`);
});

describe("the recorded requests", () => {
  test("are at least 10,000 over 50 seeds", () => {
    expect(calls.length).toBeGreaterThanOrEqual(10_000);
    expect(sequences.filter(({ seed }) => /^\d+$/.test(seed))).toHaveLength(50);
  });

  test("reach every method, option and value of an enum", () => {
    const seen = new Set<string>();
    for (const { method, request } of calls) note(seen, METHODS[method][0], request);
    for (const step of steps)
      if (step.do === "watch") for (const each of step.requests) note(seen, "WatchRequest", each);
    // etcdctl.long.test.ts compares MemberUpdate with a running etcd.
    const {
      "cluster/member/start": _internal,
      "cluster/member/update": _live,
      ...methods
    } = { ...METHODS, ...STREAMS };
    expect(new Set(steps.flatMap((step) => ("method" in step ? [step.method] : [])))).toEqual(
      new Set(Object.keys(methods)),
    );
    const asked = Object.values(methods).map(([request]): MessageName => request);
    expect([...expectedOf([...asked, "WatchRequest"])].filter((option) => !seen.has(option))).toEqual([]);
  });

  test("reach every refusal", () => {
    const messages = new Set(
      steps.flatMap((step) => ("answer" in step && "refused" in step.answer ? [step.answer.refused.message] : [])),
    );
    expect([...messages].sort()).toMatchInlineSnapshot(`
      [
        "election: no leader",
        "election: not leader",
        "etcdserver: Peer URLs already exists",
        "etcdserver: bad leader transferee",
        "etcdserver: can only promote a learner member",
        "etcdserver: can only promote a learner member which is in sync with leader",
        "etcdserver: corrupt cluster",
        "etcdserver: duplicate key given in txn request",
        "etcdserver: given member URLs are invalid",
        "etcdserver: key is not provided",
        "etcdserver: key not found",
        "etcdserver: lease already exists",
        "etcdserver: lease is provided",
        "etcdserver: member not found",
        "etcdserver: mvcc: database space exceeded",
        "etcdserver: mvcc: required revision has been compacted",
        "etcdserver: mvcc: required revision is a future revision",
        "etcdserver: re-configuration failed due to not enough started members",
        "etcdserver: request is too large",
        "etcdserver: requested lease not found",
        "etcdserver: too large lease TTL",
        "etcdserver: too many learner members in cluster",
        "etcdserver: too many operations in txn request",
        "etcdserver: value is provided",
      ]
    `);
  });
});
