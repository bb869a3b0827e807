/** `seedbed record`: runs the project's tests for real, and writes the requests that they send as flows. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { writeWhole, written } from "../../campaign/store.ts";
import { FLOWS_MAX, flowsText, readFlows } from "../../services/flows/file.ts";
import { type Flow, routeOfStep } from "../../services/flows/flow.ts";
import { EXIT, quoted, UsageError } from "../../runtime/errors.ts";
import { shellPath, shellWord } from "../../runtime/shell.ts";
import { isWrite } from "../../services/importers/fields.ts";
import { outsideCallsIn, outsideFileOf, writeOutside } from "../../services/importers/outside.ts";
import { recordedFlows, withUniqueNames } from "../../services/importers/recorded.ts";
import { exchangeOf, recordCommandLine } from "../../services/importers/recording.ts";
import { isUneditedRecording, stamped } from "../../services/importers/stamp.ts";
import { counted } from "../report/style.ts";
import { makeTerminal } from "../terminal.ts";
import { manifestOf, packageOf } from "../../services/project/manifest.ts";
import { Environment } from "../../services/project/environment.ts";
import { wordsOf } from "../../services/project/project.ts";
import { commandWithoutSecrets } from "../../services/project/secrets.ts";

export type RecordArguments = {
  readonly command: readonly string[];
  /** The words after `--`. */
  readonly "--"?: readonly string[];
  readonly out?: string | undefined;
  readonly color?: boolean | undefined;
};

const ROUTES_SHOWN_MAX = 20;
const NOTHING_RECORDED =
  "no request was recorded. The recorder sees servers in Node processes that the command starts, but none that runs already or in a container.";

/** Returns the exit code of the command if that fails. */
export async function recordCommand(args: RecordArguments): Promise<number> {
  const words = [...args.command, ...(args["--"] ?? [])];
  if (!words[0])
    throw new UsageError("record needs the command that runs your tests, as in: seedbed record -- npm test");
  const terminal = makeTerminal(args);
  const say = (lines: readonly string[]): void => terminal.out(lines.map((line) => `${line}\n`).join(""));
  const root = packageOf(process.cwd()) ?? process.cwd();
  const file = path.relative(".", args.out ?? defaultFile(root));
  if (!fs.existsSync(path.dirname(file)))
    throw new UsageError(`--out: there is no folder ${quoted(path.dirname(file))}.`);
  // A malformed file must not waste a run of the tests.
  flowsIn(file);
  outsideCallsIn(outsideFileOf(file));
  // A key that the tests take from .env gets the placeholder that `try` gives the program.
  const environment = new Environment(root, {});
  environment.of({ folder: root, envFiles: [], variables: {} });
  const { placeholders } = environment;

  const { end, isInterrupted, logs, isCut } = await recordCommandLine(words, root);
  if (isInterrupted || end === "SIGINT") {
    say(["", "interrupted: nothing was written"]);
    return EXIT.interrupted;
  }
  const command = commandWithoutSecrets(words.map(shellWord).join(" "), placeholders.fork());
  const sequences = logs.map((lines) => lines.filter(({ kind }) => kind === "incoming").map(exchangeOf));
  const { flows, notices, duplicates } = recordedFlows(sequences, command, placeholders);
  const all = sequences.flat();
  const refused = all.filter(({ status }) => status >= 400).length;
  say(["", all.length === 0 ? NOTHING_RECORDED : `recorded ${counted(all.length, "request")}`]);
  if (isCut) say(["a process sent more than the recorder keeps: its later requests are missing"]);
  if (refused > 0) say([`left out ${counted(refused, "request")} with a status of 400 or more`]);
  if (duplicates > 0) say([`left out ${counted(duplicates, "flow")} that others contain`]);
  say([...notices, ...(all.length === 0 ? [] : keptLines(flows))]);

  const earlier = flowsIn(file);
  const others = earlier.filter((flow) => !isUneditedRecording(flow, command));
  // A run that failed may have ended early, so it does not replace a recording.
  const isWritten = flows.length > 0 && (end === 0 || others.length === earlier.length);
  if (isWritten) say(write(file, others, flows));
  else if (earlier.length > 0) say([`${file} is unchanged`]);
  const calls = logs.flat().filter(({ kind }) => kind === "outgoing");
  say(writeOutside(outsideFileOf(file), calls.map(exchangeOf), save, placeholders));
  if (end !== 0) {
    const how = typeof end === "number" ? `failed with exit code ${end}` : `was ended by ${end}`;
    say([`the command ${how}${isWritten ? ", so the recording may be incomplete" : ""}`]);
    return typeof end === "number" ? end : 128 + os.constants.signals[end];
  }
  if (!isWritten) return EXIT.nothingMatched;
  say([`next: ${terminal.command(args.out === undefined ? "try" : `try --flows ${shellPath(file)}`)}`]);
  return EXIT.held;
}

/** Next to the scenario that `try` writes when it takes the programs from package.json. */
function defaultFile(root: string): string {
  const { name } = manifestOf(root);
  return path.join(
    root,
    `${wordsOf(typeof name === "string" ? name.replace(/^@.*\//, "") : path.basename(root))}.flows.json`,
  );
}

function flowsIn(file: string): readonly Flow[] {
  return fs.existsSync(file) ? readFlows(file) : [];
}

function keptLines(flows: readonly Flow[]): string[] {
  const steps = flows.flatMap((flow) => flow.steps);
  if (steps.length === 0) return ["kept no flow"];
  const routes = [...new Set(steps.filter(isWrite).map(routeOfStep))].sort();
  const more = routes.length > ROUTES_SHOWN_MAX ? [`and ${routes.length - ROUTES_SHOWN_MAX} more`] : [];
  return [
    `kept ${counted(flows.length, "flow")} with ${counted(steps.length, "request")} and ${counted(routes.length, "write route")}`,
    ...[...routes.slice(0, ROUTES_SHOWN_MAX), ...more].map((line) => `  ${line}`),
  ];
}

/** `others` are edited, or come from elsewhere. They stay as they are. Returns the lines to print. */
function write(file: string, others: readonly Flow[], flows: readonly Flow[]): string[] {
  const known = new Set(others.map(({ steps }) => JSON.stringify(steps)));
  const all = withUniqueNames([
    ...others,
    ...flows.filter(({ steps }) => !known.has(JSON.stringify(steps))).map(stamped),
  ]);
  save(file, flowsText(all.slice(0, FLOWS_MAX), "seedbed record"));
  const kept = others.length === 0 ? "" : `, and kept its ${counted(others.length, "other flow")}`;
  const beyond = all.length > FLOWS_MAX ? [`left out ${all.length - FLOWS_MAX} flows: a file holds ${FLOWS_MAX}`] : [];
  return [...beyond, `wrote ${file}${kept}`];
}

function save(file: string, text: string): void {
  written(file, () => writeWhole(file, text));
}
