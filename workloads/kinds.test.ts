/** The kinds of anomaly that the workloads report. Users store them, so their words are pinned. */
import { expect, test } from "vitest";
import { execute } from "../run/execute.ts";
import type { Scenario } from "../run/scenario.ts";
import type { Host } from "../sim/host.ts";
import { election, membership, queue, replicas } from "./index.ts";

async function kindsOf(scenario: Scenario): Promise<readonly string[]> {
  const { verdicts } = await execute(scenario, { seed: "1", plan: { format: 1, faults: [] } });
  return verdicts.flatMap(({ verdict }) => (verdict.kind === "invalid" ? (verdict.evidence.kinds ?? []) : [])).sort();
}

const withinUs = 3_000_000;

/** Replicas in which the edits of each author reach only the listed hosts. */
function reaching(receivers: { readonly [author: string]: readonly string[] }): Scenario {
  const edits: (readonly [author: string, item: string])[] = [];
  const participant = ({ name }: Host) => ({
    // A run that learns the timing comes first.
    start: () => edits.splice(0),
    edit: (item: string) => edits.push([name, item]),
    read: () => edits.flatMap(([author, item]) => ((receivers[author]?.includes(name) ?? true) ? item : [])),
  });
  return replicas({ participant, withinUs });
}

test("lost items have one kind for each distance that they travelled", async () => {
  expect(await kindsOf(reaching({ n1: ["n1"], n2: ["n2"] }))).toEqual(["an item is only on its author"]);
  expect(await kindsOf(reaching({ n1: [], n2: ["n2", "n3"] }))).toEqual([
    "an item is on no replica",
    "an item reached another replica, but is missing on some",
  ]);
});

test("a job that no worker got differs from one that was abandoned", async () => {
  const participant = (host: Host) => {
    let handle = async (_: string): Promise<void> => {};
    return {
      enqueue: (job: string) => void (host.name === "n1" && handle(job)),
      work: (given: typeof handle) => (handle = given),
    };
  };
  expect(await kindsOf(queue({ participant, withinUs, jobUs: 2_000_000_000 }))).toEqual([
    "a job was never delivered",
    "a job was started and never finished",
  ]);
});

test("a monitor's violation has its kind", async () => {
  const participant = () => ({ enqueue: () => {}, work: (handle: (job: string) => unknown) => handle("stray") });
  expect(await kindsOf(queue({ participant }))).toEqual(["a job was never enqueued"]);
});

test("the anomalies of all views count", async () => {
  const participant = ({ name }: Host) => ({ view: () => (name === "n1" ? [] : ["n1", "n2", "n3", "ghost"]) });
  expect(await kindsOf(membership({ participant, withinUs }))).toEqual([
    "a view has an unknown name",
    "a view lacks a live member",
  ]);
});

test("the number of leaders is not part of a kind", async () => {
  const participant = () => ({ isLeader: () => true, token: () => 1 });
  expect(await kindsOf(election({ participant, withinUs, overlapUs: 100_000 }))).toEqual([
    "several leaders",
    "too many holders at once",
    "two holders got the same token",
  ]);
});
