import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test, vi } from "vitest";
import { inPairProject, PAIR_FILE } from "../campaign/pair-scenario.fixture.ts";
import { readRepro } from "../index.ts";
import { explainShrunk } from "./explain-shrunk.ts";
import { main } from "./program.ts";

inPairProject();

const REPRO = path.join("out", "failures", "pair-1", "repro.json");
const FOLDER = path.join(".seedbed", "shrunk");

const stored = () => {
  const name = fs.readdirSync(FOLDER).find((each) => each.endsWith(".json"));
  return name && readRepro(path.join(FOLDER, name));
};
const storedRecord = () => stored().shrunk;

/** Explains the repro, and interrupts that as soon as a progress line satisfies `isDue`. */
async function interrupted(isDue: (progress: string) => boolean) {
  const controller = new AbortController();
  const progress: string[] = [];
  const drafts: (readonly string[])[] = [];
  const onProgress = (text: string) => void (progress.push(text) && isDue(text) && controller.abort());
  const options = { workers: 1, signal: controller.signal, onProgress, onDraft: (lines) => drafts.push(lines) };
  // Until there is a draft, the command leaves signals to end the process.
  const onResumable = () => void progress.push(`resumable after ${drafts.length}`);
  await expect(explainShrunk(REPRO, { ...options, onResumable })).rejects.toThrow(/abort/);
  return { progress, drafts };
}

test("an interrupted explanation keeps its smallest run, prints its steps, and is continued", async () => {
  const spies = [process.stdout, process.stderr].map((stream) => vi.spyOn(stream, "write").mockReturnValue(true));
  await main(`campaign ${PAIR_FILE} --seeds 1..1 --no-shrink -j 1 --out out`.split(" "));
  for (const spy of spies) spy.mockRestore();

  // The file exists before the interruption, so it would also survive a kill.
  const isSmaller = () => fs.existsSync(FOLDER) && stored() && stored().digest !== readRepro(REPRO).digest;
  const { drafts } = await interrupted(isSmaller);
  // One explanation precedes the shrinking, and the interrupt adds that of the smallest run so far.
  const withSteps = expect.arrayContaining(["Steps that led to it:"]);
  expect(drafts).toEqual([withSteps, withSteps]);
  const first = storedRecord();
  expect(first).toMatchObject({ isInterrupted: true, isComplete: false });

  const second = await interrupted((text) => text.includes("rerun"));
  expect(second.progress.find((text) => text.includes("attempt"))).toContain(`${first.after.operations} operation`);
  expect(storedRecord()).toMatchObject({ before: first.before, isComplete: true });
  expect(storedRecord().isInterrupted).toBeUndefined();
  expect(second.drafts).toEqual([withSteps, withSteps]);

  expect(second.progress.find((text) => text.startsWith("resumable"))).toBe("resumable after 1");

  const third = await interrupted((text) => text.includes("recording"));
  expect(third.progress.filter((text) => text.startsWith("shrinking"))).toEqual([]);
});
