/** `seedbed record`: runs the project's tests for real, and writes the requests that they send as flows. */
import * as fs from "node:fs";
import type { Socket } from "node:net";
import * as os from "node:os";
import * as path from "node:path";
import { writeWhole, withStoreError } from "../../campaign/store/store.ts";
import { FLOWS_MAX, flowsText, readFlows } from "../../services/flows/file.ts";
import { type Flow, routeOfStep } from "../../services/flows/flow.ts";
import { EXIT, quoted, UsageError } from "../../runtime/command/errors.ts";
import { shellPath, shellWord } from "../../runtime/text/shell.ts";
import { isWrite } from "../../services/importers/fields.ts";
import { outsideCallsIn, outsideFileOf, writeOutside } from "../../services/importers/outside.ts";
import { RecordingProxy } from "../../services/importers/proxy.ts";
import { Placeholders } from "../../services/project/placeholders.ts";
import { clickedFlows, recordedFlows, withUniqueNames } from "../../services/importers/recorded.ts";
import { exchangeOf, recordCommandLine, type Recording, run } from "../../services/importers/recording.ts";
import { isUneditedRecording, stamped } from "../../services/importers/stamp.ts";
import { counted } from "../report/style.ts";
import { makeTerminal } from "../terminal.ts";
import { packageOf } from "../../services/project/manifest.ts";
import { Environment } from "../../services/project/environment.ts";
import { projectNameOf } from "../../services/project/project.ts";
import { ANY_CODE, codeSearchOf } from "../../services/project/project-files.ts";
import { SecretKeeper } from "../../services/importers/secret-keeper.ts";
import { commandWithoutSecrets } from "../../services/project/secrets.ts";

export type RecordArguments = {
  readonly command: readonly string[];
  /** The words after `--`. */
  readonly "--"?: readonly string[];
  readonly out?: string | undefined;
  readonly color?: boolean | undefined;
  /** The local port of `recordThrough`. */
  readonly port?: number | undefined;
};

/** An application that is running. */
export type RecordTarget = {
  connect(): Promise<Socket>;
  /** The application's own port. */
  readonly port: number;
  /** Resolves with a message if the application ends. */
  readonly ended: Promise<string>;
  /** Arguments for the `next: seedbed try …` line. */
  readonly tryArguments: string;
};

type Say = (lines: readonly string[]) => void;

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
  const file = checkedFile(root, args);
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

  const isWritten = update(file, flows, command, end, say);
  const calls = logs.flat().filter(({ kind }) => kind === "outgoing");
  say(writeOutside(outsideFileOf(file), calls.map(exchangeOf), save, placeholders));
  if (end !== 0) return failed(end, isWritten, say);
  if (!isWritten) return EXIT.nothingMatched;
  say([`next: ${terminal.command(args.out === undefined ? "try" : `try --flows ${shellPath(file)}`)}`]);
  return EXIT.held;
}

/** Records what a browser or the command sends to the application. It handles SIGINT and SIGTERM while it records. */
export async function recordThrough(target: RecordTarget, args: RecordArguments): Promise<number> {
  const words = [...args.command, ...(args["--"] ?? [])];
  const isClicking = words.length === 0;
  const terminal = makeTerminal(args);
  const say: Say = (lines) => terminal.out(lines.map((line) => `${line}\n`).join(""));
  let file = checkedFile(process.cwd(), args);
  const keeper = new SecretKeeper(
    new Placeholders(codeSearchOf(process.cwd(), ANY_CODE)),
    flowsIn(file),
    path.dirname(file),
  );
  const proxy = new RecordingProxy({
    target,
    port: args.port,
    startsLoggedOut: isClicking,
    onExchange: ({ method, target: url, status }) => {
      const request = `${method} ${url.split("?")[0]}`;
      if (isWrite({ request })) say([`  ${request} -> ${status}${status >= 400 ? " (refused, so not tested)" : ""}`]);
    },
  });
  const url = await proxy.listen();
  const endings: string[] = [];
  const ended = target.ended.then((message) => endings.push(message));
  let stop = (): void => {};
  const stopped = new Promise<void>((resolve) => {
    stop = () => resolve();
  });
  // The handlers stay until the file is written, since npx passes on a second SIGINT.
  const signals = isClicking ? ["SIGINT", "SIGTERM", "SIGHUP"] : ["SIGINT", "SIGTERM"];
  for (const signal of signals) process.on(signal, stop);
  try {
    say([`recording at ${url}`, ...(isClicking ? ["Use the application there, then press Enter or Ctrl-C."] : [])]);
    if (isClicking) process.stdin.on("data", stop).on("error", stop).resume();
    const running = isClicking
      ? Promise.race([stopped, ended]).then(() => ({ end: 0, isInterrupted: false }))
      : run(words, { ...process.env, BASE_URL: url, PLAYWRIGHT_TEST_BASE_URL: url }, ended);
    const result = await running.finally(() => proxy.close());
    const end = result.isInterrupted ? "SIGINT" : result.end;
    const command = isClicking ? null : commandWithoutSecrets(words.map(shellWord).join(" "), new Placeholders());
    const clicked = clickedFlows(proxy.exchanges, `localhost:${target.port}`, command ?? "clicks");
    const responses = proxy.exchanges.map(({ response }) => response.text);
    const flows = clicked.flows.map((flow) => keeper.ofFlow(flow, responses));
    const notices = clicked.notices;
    const { length } = proxy.exchanges;
    say(["", ...endings, length === 0 ? `no request reached ${url}` : `recorded ${counted(length, "request")}`]);
    say([...proxy.omissions.lines, ...notices, ...keptLines(flows)]);
    try {
      flowsIn(file);
    } catch (error) {
      // It was damaged during the recording, which must not be lost.
      say([(error as Error).message]);
      file = path.join(path.dirname(file), `${process.pid}-${path.basename(file)}`);
    }
    const isWritten = update(file, flows, command, end, say);
    if (isWritten) say(keeper.save(flows));
    if (end !== 0 && endings.length === 0) return failed(end, isWritten, say);
    if (isWritten) say([`next: ${terminal.command(`try ${target.tryArguments} --flows ${shellPath(file)}`)}`]);
    return endings.length > 0 ? EXIT.unknown : isWritten ? EXIT.held : EXIT.nothingMatched;
  } finally {
    for (const signal of signals) process.off(signal, stop);
    if (isClicking) process.stdin.off("data", stop).off("error", stop).pause();
  }
}

/** The file to write. Throws UsageError, so that a malformed file does not waste a recording. */
export function checkedFile(root: string, { out }: RecordArguments): string {
  const file = path.relative(".", out ?? path.join(root, `${projectNameOf(root)}.flows.json`));
  if (!fs.existsSync(path.dirname(file)))
    throw new UsageError(`--out: there is no folder ${quoted(path.dirname(file))}.`);
  flowsIn(file);
  return file;
}

/** Replaces the earlier recording of `command`, or adds to the file if that is null. Returns whether it wrote. */
function update(
  file: string,
  flows: readonly Flow[],
  command: string | null,
  end: Recording["end"],
  say: Say,
): boolean {
  const earlier = flowsIn(file);
  const others = earlier.filter((flow) => command === null || !isUneditedRecording(flow, command));
  // A run that failed may have ended early, so it does not replace a recording.
  const isWritten = flows.length > 0 && (end === 0 || others.length === earlier.length);
  if (isWritten) say(write(file, others, flows));
  else if (earlier.length > 0) say([`${file} is unchanged`]);
  return isWritten;
}

/** Returns the exit code. */
function failed(end: Recording["end"], isWritten: boolean, say: Say): number {
  const how = typeof end === "number" ? `failed with exit code ${end}` : `was ended by ${end}`;
  say([`the command ${how}${isWritten ? ", so the recording may be incomplete" : ""}`]);
  return typeof end === "number" ? end : 128 + os.constants.signals[end];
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
  withStoreError(file, () => writeWhole(file, text));
}
