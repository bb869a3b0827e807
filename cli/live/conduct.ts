/**
 * The part of `seedbed live` that runs inside the isolated namespaces: it tests the target, stores the results and
 * prints the verdict.
 */
import { requireIsolation, startedMs } from "../../run/live/isolation.ts";
import { findProgram } from "../../run/live/programs.ts";
import { LiveRun, strayError } from "../../run/live/run.ts";
import { ScenarioError } from "../../run/definition/scenario-error.ts";
import { runErrorOf } from "../../run/verdict/run-error.ts";
import { outcomeWithoutSecrets } from "../../run/without-secrets.ts";
import { EXIT, exitOfVerdict, UsageError } from "../../runtime/command/errors.ts";
import { abortOnSignals } from "../abort-on-signals.ts";
import { runPage } from "../report/html/run-data.ts";
import { formatPage } from "../report/html/write-page.ts";
import { counted } from "../../runtime/text/numbers.ts";
import { makeTerminal } from "../terminal.ts";
import { writeOut } from "../write-out.ts";
import { LiveFolder } from "./folder.ts";
import { describeHealed, liveDocument, printLive, seconds } from "./print.ts";
import { commandAgain, type LiveArguments, liveInputOf } from "./request.ts";

const SAVE_EVERY_MS = 1_000;

export async function conductLive(args: LiveArguments, scratch: string): Promise<number> {
  requireIsolation();
  const interrupt = new AbortController();
  try {
    return await conduct(args, scratch, interrupt);
  } catch (error) {
    if (interrupt.signal.aborted && error === interrupt.signal.reason) return EXIT.interrupted;
    if (error instanceof ScenarioError) throw new UsageError(`${args.target}: ${runErrorOf(error)!.lines.join("\n")}`);
    throw error;
  } finally {
    // Exit once the output is flushed, because the target's sockets and timers would keep this process alive.
    // `setImmediate` lets the caller set the exit code first.
    setImmediate(() => process.stderr.write("", () => process.stdout.write("", () => process.exit())));
  }
}

async function conduct(args: LiveArguments, scratch: string, interrupt: AbortController): Promise<number> {
  const terminal = makeTerminal(args);
  const progress = (line: string): void => void (terminal.isQuiet || terminal.err(`${line}\n`));
  const input = await liveInputOf(args);
  const { target, context, plan } = input;
  for (const [program, advice] of Object.entries(target.requires ?? {})) findProgram(program, advice);
  const folder = new LiveFolder(args.out, target.name);
  folder.writeJson("plan.json", plan);
  let readyMs = 0;
  const run = new LiveRun(input, {
    scratch,
    logFolder: folder.file("logs"),
    signal: interrupt.signal,
    onReady: () => {
      readyMs = Date.now() - startedMs();
      const size = `${counted(context.clients.length, "client")} and ${counted(plan.faults.length, "fault")}`;
      const ready = `${counted(context.nodes.length, "node")} ready after ${seconds(readyMs * 1000)}`;
      progress(
        `${input.scenario.name}, seed ${input.seed}: ${ready}; running ${size} for ${seconds(input.durationUs)}`,
      );
    },
    onHealed: (index, where, effects) => progress(describeHealed(plan.faults[index]!, where, effects)),
  });
  abortOnSignals(interrupt);
  for (const event of ["uncaughtException", "unhandledRejection"])
    process.removeAllListeners(event).on(event, (error) => run.fail(strayError(error)));
  const saving = setInterval(() => {
    try {
      folder.saveHistory(run.history);
    } catch (error) {
      run.fail(error);
    }
  }, SAVE_EVERY_MS);
  const ended = run.run().finally(() => {
    clearInterval(saving);
    folder.saveHistory(run.history);
    folder.maskLogs();
  });
  const outcome = outcomeWithoutSecrets(await ended);
  const again = commandAgain(args, input, folder.file("plan.json"));
  const summary = { input, outcome, folder: folder.path, again, readyMs, isInterrupted: interrupt.signal.aborted };
  const document = liveDocument(summary);
  folder.writeJson("result.json", document);
  folder.writeJson(
    "verdict.json",
    outcome.verdicts.filter(({ verdict }) => verdict.kind !== "valid"),
  );
  writeOut(folder.file("report.html"), await formatPage(runPage(outcome, { replay: again, isLive: true })));
  if (args.json) terminal.out(`${JSON.stringify(document)}\n`);
  else printLive(terminal, summary);
  return summary.isInterrupted ? EXIT.interrupted : exitOfVerdict(outcome.result.verdict);
}
