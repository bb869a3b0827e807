/** `seedbed record`: runs the project's tests outside the simulator, and saves the requests that they send as flows. */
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
  /** The command-line arguments that follow `--`. */
  readonly "--"?: readonly string[];
  readonly out?: string | undefined;
  readonly color?: boolean | undefined;
  /** The local port on which the recording proxy of `recordThrough` listens. */
  readonly port?: number | undefined;
};

/** A running application to which the recording proxy forwards requests. */
export type RecordTarget = {
  connect(): Promise<Socket>;
  /** The port on which the application listens, as opposed to the proxy's port. */
  readonly port: number;
  /** Resolves with a message if the application exits or crashes. */
  readonly ended: Promise<string>;
  /** The arguments of the `seedbed try` command that is suggested after the recording. */
  readonly tryArguments: string;
};

type Print = (lines: readonly string[]) => void;

const ROUTES_SHOWN_MAX = 20;
const NOTHING_RECORDED =
  "no request was recorded. The recorder sees servers in Node processes that the command starts, but none that runs already or in a container.";

/**
 * Runs the test command, and saves the requests that its servers received as flows. If the test command fails, returns
 * its exit code.
 */
export async function recordCommand(args: RecordArguments): Promise<number> {
  const words = [...args.command, ...(args["--"] ?? [])];
  if (!words[0])
    throw new UsageError("record needs the command that runs your tests, as in: seedbed record -- npm test");
  const terminal = makeTerminal(args);
  const print = (lines: readonly string[]): void => terminal.out(lines.map((line) => `${line}\n`).join(""));
  const root = packageOf(process.cwd()) ?? process.cwd();
  const file = checkedFile(root, args);
  outsideCallsIn(outsideFileOf(file));
  // Load the project's .env files, so that a secret that the tests read from them gets the same placeholder as in
  // `seedbed try`.
  const environment = new Environment(root, {});
  environment.of({ folder: root, envFiles: [], variables: {} });
  const { placeholders } = environment;

  const { end, isInterrupted, logs, isCut } = await recordCommandLine(words, root);
  if (isInterrupted || end === "SIGINT") {
    print(["", "interrupted: nothing was written"]);
    return EXIT.interrupted;
  }
  const command = commandWithoutSecrets(words.map(shellWord).join(" "), placeholders.fork());
  const sequences = logs.map((lines) => lines.filter(({ kind }) => kind === "incoming").map(exchangeOf));
  const { flows, notices, duplicates } = recordedFlows(sequences, command, placeholders);
  const all = sequences.flat();
  const refused = all.filter(({ status }) => status >= 400).length;
  print(["", all.length === 0 ? NOTHING_RECORDED : `recorded ${counted(all.length, "request")}`]);
  if (isCut) print(["a process sent more than the recorder keeps: its later requests are missing"]);
  if (refused > 0) print([`left out ${counted(refused, "request")} with a status of 400 or more`]);
  if (duplicates > 0) print([`left out ${counted(duplicates, "flow")} that others contain`]);
  print([...notices, ...(all.length === 0 ? [] : keptLines(flows))]);

  const isWritten = update(file, flows, command, end, print);
  const calls = logs.flat().filter(({ kind }) => kind === "outgoing");
  print(writeOutside(outsideFileOf(file), calls.map(exchangeOf), save, placeholders));
  if (end !== 0) return failed(end, isWritten, print);
  if (!isWritten) return EXIT.nothingMatched;
  print([`next: ${terminal.command(args.out === undefined ? "try" : `try --flows ${shellPath(file)}`)}`]);
  return EXIT.held;
}

/**
 * Records, through a proxy, the requests that a browser or the test command sends to a running application. Handles
 * SIGINT and SIGTERM while it records.
 */
export async function recordThrough(target: RecordTarget, args: RecordArguments): Promise<number> {
  const words = [...args.command, ...(args["--"] ?? [])];
  const isClicking = words.length === 0;
  const terminal = makeTerminal(args);
  const print: Print = (lines) => terminal.out(lines.map((line) => `${line}\n`).join(""));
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
      if (isWrite({ request })) print([`  ${request} -> ${status}${status >= 400 ? " (refused, so not tested)" : ""}`]);
    },
  });
  const url = await proxy.listen();
  const endings: string[] = [];
  const ended = target.ended.then((message) => endings.push(message));
  let stop = (): void => {};
  const stopped = new Promise<void>((resolve) => {
    stop = () => resolve();
  });
  // The signal handlers stay installed until the flows file is written, because npx forwards a second SIGINT.
  const signals = isClicking ? ["SIGINT", "SIGTERM", "SIGHUP"] : ["SIGINT", "SIGTERM"];
  for (const signal of signals) process.on(signal, stop);
  try {
    print([`recording at ${url}`, ...(isClicking ? ["Use the application there, then press Enter or Ctrl-C."] : [])]);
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
    print(["", ...endings, length === 0 ? `no request reached ${url}` : `recorded ${counted(length, "request")}`]);
    print([...proxy.omissions.lines, ...notices, ...keptLines(flows)]);
    try {
      flowsIn(file);
    } catch (error) {
      // The existing flows file became unreadable during the recording. Save the recording under another name, so that
      // it is not lost.
      print([(error as Error).message]);
      file = path.join(path.dirname(file), `${process.pid}-${path.basename(file)}`);
    }
    const isWritten = update(file, flows, command, end, print);
    if (isWritten) print(keeper.save(flows));
    if (end !== 0 && endings.length === 0) return failed(end, isWritten, print);
    if (isWritten) print([`next: ${terminal.command(`try ${target.tryArguments} --flows ${shellPath(file)}`)}`]);
    return endings.length > 0 ? EXIT.unknown : isWritten ? EXIT.held : EXIT.nothingMatched;
  } finally {
    for (const signal of signals) process.off(signal, stop);
    if (isClicking) process.stdin.off("data", stop).off("error", stop).pause();
  }
}

/**
 * Returns the path of the flows file to write. Throws UsageError if its folder is missing or the file is malformed, so
 * that no recording is wasted.
 */
export function checkedFile(root: string, { out }: RecordArguments): string {
  const file = path.relative(".", out ?? path.join(root, `${projectNameOf(root)}.flows.json`));
  if (!fs.existsSync(path.dirname(file)))
    throw new UsageError(`--out: there is no folder ${quoted(path.dirname(file))}.`);
  flowsIn(file);
  return file;
}

/**
 * Saves `flows` in the file. They replace the unedited earlier recording of `command`, or are added if `command` is
 * null. Returns true if the file was written.
 */
function update(
  file: string,
  flows: readonly Flow[],
  command: string | null,
  end: Recording["end"],
  print: Print,
): boolean {
  const earlier = flowsIn(file);
  const others = earlier.filter((flow) => command === null || !isUneditedRecording(flow, command));
  // A test command that failed may have stopped early, so its flows never replace an earlier recording.
  const isWritten = flows.length > 0 && (end === 0 || others.length === earlier.length);
  if (isWritten) print(write(file, others, flows));
  else if (earlier.length > 0) print([`${file} is unchanged`]);
  return isWritten;
}

/**
 * Reports that the test command failed, and returns its exit code (128 plus the signal number if a signal ended it).
 */
function failed(end: Recording["end"], isWritten: boolean, print: Print): number {
  const how = typeof end === "number" ? `failed with exit code ${end}` : `was ended by ${end}`;
  print([`the command ${how}${isWritten ? ", so the recording may be incomplete" : ""}`]);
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

/**
 * Writes the new `flows` after `others`, the file's edited or unrelated flows, which are preserved. Returns the lines
 * to print.
 */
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
