/**
 * `seedbed lesson`: the way of a failure in a minute. Runs seeds of a system that is wrong on purpose until one fails,
 * makes the failure small, explains it and writes its page, each step with the command that does it for any failure.
 */
import * as path from "node:path";
import { explain } from "../../campaign/explain/explain.ts";
import { makeRepro, Provenance } from "../../campaign/repro.ts";
import { failingOf } from "../../campaign/shrink/failing.ts";
import { RunnerLaboratory } from "../../campaign/shrink/laboratory.ts";
import { everyPass } from "../../campaign/shrink/passes.ts";
import { shrink } from "../../campaign/shrink/shrink.ts";
import { signaturesOf } from "../../campaign/signature.ts";
import { makeFolder, writeWhole } from "../../campaign/store.ts";
import { nearestHolding } from "../report/comparison.ts";
import { explanationLines } from "../report/explanation.ts";
import { formatFailure } from "../report/failure.ts";
import { explanationPart } from "../report/html/explanation-data.ts";
import { runPage } from "../report/html/run-data.ts";
import { formatPage } from "../report/html/write-page.ts";
import { shrunkLines } from "../report/shrunk.ts";
import { execute } from "../../run/execute.ts";
import type { RunInput } from "../../run/result.ts";
import { EXIT } from "../../runtime/errors.ts";
import { workerCount } from "../arguments.ts";
import { oneScenario } from "../input.ts";
import { makeTerminal } from "../terminal.ts";

const SCENARIO = "lesson-stale-read";
const FOLDER = path.join(".seedbed", "lesson");
/** From here on the first failure is one that a single lost message explains. */
const SEED_FIRST = 13;
const SEEDS_MAX = 100;

export async function lessonCommand(args: { readonly color?: boolean | undefined }): Promise<number> {
  const terminal = makeTerminal(args);
  const { out, style, command } = terminal;
  const step = (text: string, words: string): void => out(`\n${style.bold(text)}  ${style.dim(command(words))}\n`);
  const { ref, scenario } = await oneScenario(SCENARIO);
  out(`${SCENARIO}: ${scenario.title}. A write waits for two of three replicas, a read asks any one.\n`);
  const traced = (input: RunInput) => execute(scenario, input, { isTracing: true, isTracingContents: true });
  let failed = await traced({ seed: String(SEED_FIRST) });
  for (let tried = 1; failed.result.verdict !== "failed" && tried < SEEDS_MAX; tried++)
    failed = await traced({ seed: String(SEED_FIRST + tried) });
  const { result, history, verdicts, faultWindows } = failed;
  const failing = failingOf({ result, history, verdicts, faultWindows, trace: [] });
  if (failing === null) throw new Error(`none of ${SEEDS_MAX} seeds of ${SCENARIO} fails`);
  step(`1. Seed ${result.seed} fails.`, `campaign ${SCENARIO} --seeds ${SEED_FIRST}..${result.seed}`);
  const repro = path.join(FOLDER, "repro.json");
  const shrunkFile = path.join(FOLDER, "shrunk.json");
  const replay = command(`replay ${repro}`);
  for (const line of formatFailure({ result, verdicts, faultWindows, replay }, style)) out(`${line}\n`);
  makeFolder(FOLDER);
  writeWhole(repro, `${JSON.stringify(makeRepro(ref, result, new Provenance()), null, 1)}\n`);

  const laboratory = new RunnerLaboratory({ workers: workerCount(undefined) });
  try {
    const as = { scenario: ref };
    const signatures = signaturesOf(failing.details);
    const { smallest, record } = await shrink(laboratory, as, failing, signatures, {
      pass: everyPass(scenario),
    });
    const document = { ...makeRepro(ref, smallest.details.result, new Provenance()), shrunk: record };
    writeWhole(shrunkFile, `${JSON.stringify(document, null, 1)}\n`);
    step("2. Most of it has nothing to do with the failure.", `shrink ${repro}`);
    for (const line of shrunkLines(record)) out(`  ${line}\n`);

    const small = await traced(smallest.input);
    const explanation = await explain(laboratory, { scenario, as, failing: smallest, trace: small.trace });
    step("3. What is left says why.", `explain ${shrunkFile}`);
    for (const line of explanation === null ? [] : explanationLines(explanation, small)) out(`  ${line}\n`);

    const page = path.join(FOLDER, "report.html");
    const parts = {
      explanation: explanation === null ? null : explanationPart(explanation, small),
      comparison: await nearestHolding(small, traced),
    };
    writeWhole(page, await formatPage(runPage(small, { replay: command(`replay ${shrunkFile}`), ...parts })));
    step("4. Look at it.", `report ${shrunkFile} --open`);
    out(`  ${page}\n`);
    return EXIT.held;
  } finally {
    laboratory.close();
  }
}
