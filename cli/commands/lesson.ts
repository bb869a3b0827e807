/**
 * `seedbed lesson`: a tour of the workflow. It finds a failure in a deliberately faulty system, shrinks it, explains it
 * and writes its report, and shows the command for each step.
 */
import { ignoreInGit } from "../../runtime/files/git-ignore.ts";
import * as path from "node:path";
import { makeRepro, Provenance } from "../../campaign/failures/repro.ts";
import { makeFolder, writeWhole } from "../../campaign/store/store.ts";
import { StoredFailure } from "../../campaign/store/stored-failure.ts";
import { execute } from "../../run/execute.ts";
import type { RunOutcome } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import { EXIT } from "../../runtime/command/errors.ts";
import { manualPath } from "../../runtime/sources/version.ts";
import { shellPath } from "../../runtime/text/shell.ts";
import { oneScenario } from "../input.ts";
import { explainRepro } from "../library/explain.ts";
import { writeReport } from "../library/report.ts";
import { shrinkRepro } from "../library/shrink.ts";
import { clientsIn } from "../../run/clients/client-names.ts";
import { formatFailure } from "../report/failure.ts";
import { shrunkLines } from "../report/shrunk.ts";
import { makeTerminal } from "../terminal.ts";

const SCENARIO = "lesson-stale-read";
const FOLDER = path.join(".seedbed", "lesson");
/**
 * The first seed that the lesson tries. It is chosen so that the first failure found is explained by a single lost
 * message.
 */
const SEED_FIRST = 5;
const SEEDS_MAX = 100;

const INTRODUCTION = `This lesson finds a bug in ${SCENARIO}, a register that is stored on three replicas.
The bug is deliberate: a write waits for two replicas, but a read asks only one, so it can return an old value.
`;

const STEPS = {
  find: `1. Find a failure
Seedbed simulates the replicas and their clients, injects faults, and checks that the clients' history is linearizable.
A seed determines the whole run, so a failing seed fails again in exactly the same way.`,
  shrink: `2. Shrink it
Seedbed removes faults and operations for as long as the run still fails in the same way.`,
  explain: `3. Explain it
Seedbed reruns the small failure with randomized message delays and event orders, with and without each fault,
to find what it depends on. n1 to n3 are the replicas, and c1 is the client.`,
  report: `4. Open the report
The HTML report shows every message and fault of the run on a timeline.`,
};

export async function lessonCommand(args: { readonly color?: boolean | undefined }): Promise<number> {
  const { out, style, command } = makeTerminal(args);
  const printStep = (text: string, words: string, lines: readonly string[]): void => {
    out(`\n${text.replace(/^.*/, (title) => style.bold(title))}\n\n  ${style.dim(`$ ${command(words)}`)}\n`);
    for (const line of lines) out(`  ${line}\n`);
  };
  out(INTRODUCTION);

  const { ref, scenario } = await oneScenario(SCENARIO);
  const { result, verdicts, faultWindows } = await firstFailure(scenario);
  const repro = new StoredFailure(FOLDER).path("repro");
  makeFolder(FOLDER);
  ignoreInGit(FOLDER);
  writeWhole(repro, `${JSON.stringify(makeRepro(ref, result, new Provenance()), null, 1)}\n`);
  const failure = formatFailure(
    {
      result,
      verdicts,
      faultWindows,
      clients: clientsIn(scenario, result),
      replay: command(`replay ${shellPath(repro)}`),
    },
    style,
  );
  printStep(STEPS.find, `campaign ${SCENARIO} --seed ${result.seed}`, failure);

  const shrunk = await shrinkRepro(repro);
  if (shrunk.kind !== "shrunk") throw new Error(shrunk.reason);
  printStep(STEPS.shrink, `shrink ${shellPath(repro)}`, shrunkLines(shrunk.repro.shrunk));

  const explained = await explainRepro(shrunk.file);
  if (explained.kind !== "explained") throw new Error(explained.reason);
  printStep(STEPS.explain, `explain ${shellPath(shrunk.file)}`, explained.lines);

  const { file } = await writeReport(shrunk.file);
  printStep(STEPS.report, `report ${shellPath(shrunk.file)} --open`, [file]);
  out(
    `\nNext, the guide leads from a first campaign to a test of your own system:\n  ${manualPath("guide/first-campaign.md")}\n`,
  );
  return EXIT.held;
}

async function firstFailure(scenario: Scenario): Promise<RunOutcome> {
  for (let seed = SEED_FIRST; seed < SEED_FIRST + SEEDS_MAX; seed++) {
    const outcome = await execute(scenario, { seed: String(seed) });
    if (outcome.result.verdict === "failed") return outcome;
  }
  throw new Error(`none of ${SEEDS_MAX} seeds of ${SCENARIO} fails`);
}
