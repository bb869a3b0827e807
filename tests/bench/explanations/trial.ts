/**
 * Finds, shrinks, explains and scores the failure of one bug. It calls the functions behind the commands in this one
 * process, so that budgets can be processor time. Failures and shrunk runs that are stored already are reused.
 */
import * as fs from "node:fs";
import { register } from "node:module";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { applyPatch } from "../../../campaign/bugs/patch.ts";
import type { StoryLine } from "../../../explain/reruns/explain.ts";
import type { RunInput, RunOutcome, RunResult } from "../../../run/result.ts";
import type { Scenario } from "../../../run/scenario.ts";
import type { Bug } from "../../../scenarios/bug.ts";
import { brokenRules } from "../../explanations/rules.fixture.ts";
import type { Probe } from "./subjects.ts";

export type Trial = { readonly [name in "id" | "tree" | "store" | "label" | "until"]: string } & {
  readonly scenario?: string | undefined;
  readonly probes: readonly Probe[];
  readonly findSeconds: number;
  readonly shrinkSeconds: number;
};
type Effect = { readonly event: number; readonly timeUs: number; readonly words: readonly unknown[] };

/** A line with an event's content stands for that event only if it is this near. */
const MERGED_US = 300_000;

const trial: Trial = JSON.parse(process.argv[2]!);
const { id, tree, store, label } = trial;
const from = (file: string) => import(pathToFileURL(path.resolve(tree, file)).href);
const read = (file: string): string => fs.readFileSync(path.resolve(tree, file), "utf8");
const wordsOf = (text: string): string[] => text.split(/[^\w./]+/);
const seconds = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1e6;

const { BUGS, patchPath } = await from("scenarios/bugs.ts");
const bug: Bug | undefined = BUGS.find((each: Bug) => each.id === id);
const root = bug ? tree : path.join(store, "systems", id);
if (!bug) fs.cpSync(path.dirname(path.resolve(tree, trial.scenario!)), root, { recursive: true });
register("./hooks.mjs", import.meta.url, { data: { tree: pathToFileURL(tree).href, copies: editedCopies() } });
const scenario: Scenario = bug
  ? await (await from("campaign/catalog.ts")).loadScenario({ name: bug.scenario, file: null })
  : Object.values(await from(path.join(root, path.basename(trial.scenario!))))[0];
const { execute } = await from("run/execute.ts");
const { explainIn, failingIn } = await from("explain/explain-run.ts");
// The tree may be an older commit, which has this fixture under its former name.
const localBatchRunner = fs.existsSync(path.resolve(tree, "campaign/shrink/local-batch-runner.fixture.ts"))
  ? (await from("campaign/shrink/local-batch-runner.fixture.ts")).localBatchRunner
  : (await from("campaign/shrink/local-laboratory.fixture.ts")).localLaboratory;
const batchRunner = localBatchRunner(execute, scenario);
const as = { scenario: { name: scenario.name, file: null } };
// The tree may be an older commit, which has this file directly in runtime/.
const guards = ["runtime/guards/guards.ts", "runtime/guards.ts"].find((file) =>
  fs.existsSync(path.resolve(tree, file)),
);
(await from(guards!)).installGuards();

const found = await stored(`failures/${id}.json`, find);
const shrunk = found.input && trial.until !== "find" && (await stored(`${label}/${id}.json`, shrinkFound));
const score = shrunk && trial.until !== "shrink" && (await explainAndScore(shrunk.input));
const sizes = { before: found.input?.workload.length, ...shrunk?.after, shrinkSeconds: shrunk?.seconds };
console.log(JSON.stringify({ runs: found.runs, ...sizes, ...score }));

function write(name: string, text: string): string {
  fs.mkdirSync(path.dirname(path.join(store, name)), { recursive: true });
  fs.writeFileSync(path.join(store, name), text);
  return pathToFileURL(path.join(store, name)).href;
}

async function stored(name: string, make: () => Promise<object>) {
  if (!fs.existsSync(path.join(store, name))) write(name, JSON.stringify(await make()));
  return JSON.parse(read(path.join(store, name)));
}

function editedCopies(): { [url: string]: string } {
  const texts = new Map(bug ? applyPatch(read(patchPath(bug)), read) : []);
  for (const [file, anchor, code] of trial.probes) {
    const parts = (texts.get(file) ?? read(path.join(root, file))).split(anchor);
    if (parts.length !== 2) throw new Error(`${id}: ${file} must contain ${JSON.stringify(anchor)} once`);
    texts.set(file, parts.join(`if (globalThis.probe) { const { effect, memo } = probe; ${code} } ${anchor}`));
  }
  // Guests read their files themselves, so the copy of a system is edited in place.
  for (const [file, text] of bug ? [] : texts) fs.writeFileSync(path.join(root, file), text);
  return Object.fromEntries(
    [...(bug ? texts : [])].map(([file, text]) => [
      pathToFileURL(path.join(root, file)),
      write(`${label}/${id}/${file}`, text),
    ]),
  );
}

/** A failure without any effect of the bug is a false alarm. */
async function find(): Promise<object> {
  const next = (await from("campaign/bugs/batches.ts")).batchesOf(bug ?? trial, scenario, "t10");
  const results: RunResult[] = [];
  for (const end = seconds() + trial.findSeconds; seconds() < end; ) {
    const { result } = await execute(scenario, next(1, results.slice(-1))[0]);
    results.push(result);
    if (result.verdict === "failed" && (await effectsIn(result)).length > 0)
      return { runs: results.length, input: result.input, digest: result.digest };
  }
  return { runs: results.length };
}

async function shrinkFound(): Promise<object> {
  const { shrink } = await from("campaign/shrink/shrink.ts");
  const pass = (await from("campaign/shrink/passes.ts")).everyPass(scenario);
  const { kindsOf } = await from("campaign/failures/signature.ts");
  const start = seconds();
  const failing = failingIn(await execute(scenario, found.input));
  if (failing?.details.result.digest !== found.digest) throw new Error(`${id}: the stored failure does not repeat`);
  const clock = { nowMs: () => seconds() * 1000, untilMs: (start + trial.shrinkSeconds) * 1000 };
  const limits = { ...clock, pass, endsEarly: true, isBrief: scenario.limits?.hasBriefFollowUp === true };
  const { smallest, record } = await shrink(batchRunner, as, failing, kindsOf(failing.details), limits);
  return { ...record, seconds: seconds() - start, input: smallest.details.result.input };
}

async function explainAndScore(input: RunInput): Promise<object> {
  const { explanationLines } = await from("cli/report/explanation.ts");
  const start = seconds();
  const run = { outcome: await execute(scenario, input, { isTracing: true }), scenario, execute, as };
  const traced: RunOutcome[] = [];
  const onTraced = (each: RunOutcome): number => traced.push(each);
  const explanation = await explainIn(batchRunner, run, { signal: new AbortController().signal, onTraced });
  const explainSeconds = seconds() - start;
  const effects = await effectsIn(run.outcome.result);
  const steps: StoryLine[] = explanation.story.filter(({ step }: StoryLine) => step !== null);
  const heads = new Map(run.outcome.trace.toReversed().map((record) => [record.event, record]));
  // An effect and its step may lie at different points of one write to a disk: its call, its completion or its sync.
  const beginningOf = (event: number): number => {
    const head = heads.get(event);
    return /^disk\.(write|append|sync)$/.test(head?.action) ? beginningOf(head.cause) : event;
  };
  const isShown = ({ event, timeUs, words }: Effect): boolean =>
    steps.some(({ step, text }) => {
      const hasContent =
        words.length > 1 && wordsOf(words.map(String).join(" ")).every((word) => wordsOf(text).includes(word));
      return (
        beginningOf(step!.event) === beginningOf(event) || (hasContent && Math.abs(step!.timeUs - timeUs) <= MERGED_US)
      );
    });
  write(`${label}/${id}.txt`, `${explanationLines(explanation, run.outcome).join("\n")}\n`);
  const shown = { first: effects.slice(0, 1).some(isShown), any: effects.some(isShown) };
  const broken = brokenRules(explanation.story, traced[0]!);
  return { broken, explainSeconds, steps: steps.length, event: effects[0]?.event, effects: effects.length, ...shown };
}

async function effectsIn({ input, digest }: RunResult): Promise<Effect[]> {
  const effects = new Set<Effect>();
  const watch: Scenario["watch"] = (control, ...rest) => {
    const effect = (isSo: boolean, ...words: unknown[]): (() => void) => {
      const { eventCount: event, nowUs: timeUs, runningHost } = control.world;
      const own = { event, timeUs, words: [runningHost, ...words] };
      if (isSo && runningHost !== null) effects.add(own);
      return () => void effects.delete(own);
    };
    effects.clear();
    Object.assign(globalThis, { probe: { effect, memo: {} } });
    return scenario.watch?.(control, ...rest) ?? {};
  };
  const { result }: RunOutcome = await execute({ ...scenario, watch }, input);
  Object.assign(globalThis, { probe: undefined });
  if (result.digest !== digest) throw new Error(`${id}: a probe changes the run`);
  return [...effects];
}
