/**
 * `seedbed try`: tests a service that has no scenario yet. Probes the service, generates a scenario and a client, runs a
 * campaign and explains the first failure.
 */
import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as path from "node:path";
import type { ShrunkFailure } from "../../campaign/shrink/failures.ts";
import { writeWhole } from "../../campaign/store.ts";
import type { Retention } from "../../runtime/guests/look/looked.ts";
import { progressReporter, type Reporter, type Terminal } from "../report/reporters.ts";
import { counted } from "../report/style.ts";
import { quoted, UsageError } from "../../runtime/errors.ts";
import { pairs, wholeNumber } from "../arguments.ts";
import { shellPath } from "../../runtime/shell.ts";
import { makeTerminal } from "../terminal.ts";
import { isUnedited } from "../try/earlier-files.ts";
import { type Asked, clientText, scenarioText } from "../try/files.ts";
import { foundLines, likeliest, memoryLines, operationsOf, remembersOf } from "../try/found.ts";
import { lookAt } from "../try/look.ts";
import { campaignWithShrinking } from "./campaign.ts";
import { explainCommand } from "./explain.ts";

export type TryArguments = {
  readonly service: string;
  readonly client?: string | undefined;
  readonly replicas?: string | undefined;
  readonly env: readonly string[];
  readonly durable: boolean;
  readonly seeds?: string | undefined;
  readonly base?: string | undefined;
  readonly workers?: string | undefined;
  readonly color?: boolean | undefined;
};

const SEEDS = "30";
/** The first failures say enough; what is found after them is for a campaign. */
const FAILURES_MAX = "2";
const REPLICAS_MAX = 9;
/** What a client of the user's is asked when it does not say what it can do. */
const ANYTHING: readonly Asked[] = [{ f: "call" }];

export async function tryCommand(args: TryArguments): Promise<number> {
  const terminal = makeTerminal(args);
  const { scenario, retention } = writeScenario(args, terminal);
  const { workers, base, color, seeds = SEEDS } = args;
  terminal.err("injecting network, process, disk and clock faults …\n");
  const flags = { bail: false, lastFailed: false, json: false, quiet: true, verbose: false, verifyDeterminism: false };
  const more = { seed: [], set: [], maxFailures: FAILURES_MAX, shrink: true, monitors: true, all: false };
  const campaign = { ...flags, ...more, scenarios: [scenario], seeds, base, workers, color };
  const { exitCode, shrunk } = await campaignWithShrinking(campaign, [briefly(terminal)]);
  for (const line of memoryLines(retention)) terminal.out(`${line}\n`);
  await explainFirst(shrunk, args, terminal);
  const go = terminal.command(`campaign ${shellPath(scenario)} --seeds 200`);
  terminal.out(`\nnext: add your own checks to ${scenario}, then run\n  ${go}\n`);
  return exitCode;
}

/** `scenario` is a path, relative to the working folder. */
type Prepared = { readonly scenario: string; readonly retention: readonly Retention[] };

function writeScenario(args: TryArguments, terminal: Terminal): Prepared {
  const entry = fileOf(args.service);
  const client = args.client === undefined ? null : fileOf(args.client);
  const replicas = args.replicas === undefined ? 1 : wholeNumber("--replicas", args.replicas, 1);
  if (replicas > REPLICAS_MAX) throw new UsageError(`--replicas: at most ${REPLICAS_MAX}, found ${replicas}.`);
  if (args.durable && client !== null)
    throw new UsageError("--durable cannot be combined with --client: it checks only requests that `try` discovers.");
  const env = pairs("--env", args.env);
  terminal.err(`probing ${args.service} without faults …\n`);
  const looked = lookAt({ entry, env, replicas, client });
  const { port, spoken } = likeliest(looked);
  if (client === null) for (const line of foundLines(port, spoken)) terminal.out(`${line}\n`);
  if (spoken?.speaks === "websocket") requireWs(entry);

  const folder = path.dirname(entry);
  const file = path.basename(entry);
  const stem = file.replace(/\.[cm]?[jt]s$/, "");
  const own = `${stem}.client.mjs`;
  const scenario = scenarioText({
    ...{ env, replicas, name: nameOf(stem), service: `./${file}` },
    client: client === null ? `./${own}` : relative(folder, client),
    operations: client === null ? operationsOf(spoken, file) : ((looked.operations as Asked[] | null) ?? ANYTHING),
    remembers: args.durable ? remembersOf(spoken, file) : null,
  });
  const texts = {
    [path.join(folder, `${stem}.scenario.mjs`)]: scenario,
    ...(client === null && spoken !== null ? { [path.join(folder, own)]: clientText(file, port, spoken) } : {}),
  };
  const [written] = write(texts);
  for (const each of Object.keys(texts)) terminal.out(`wrote ${path.relative(process.cwd(), each)}\n`);
  return { scenario: written!, retention: looked.retention };
}

function requireWs(entry: string): void {
  const folders = createRequire(entry).resolve.paths("ws") ?? [];
  if (!folders.some((folder) => fs.existsSync(path.join(folder, "ws"))))
    throw new UsageError("The generated WebSocket client needs the ws package: npm install --save-dev ws");
}

function fileOf(text: string): string {
  const file = path.resolve(text);
  if (fs.existsSync(file) && fs.statSync(file).isFile()) return file;
  throw new UsageError(`There is no file ${quoted(text)}. Pass the entry file that you would run with node.`);
}

/** The name of a scenario: lower-case words joined by "-". */
function nameOf(stem: string): string {
  const words = stem.toLowerCase().match(/[a-z0-9]+/g) ?? ["service"];
  return words.join("-");
}

function relative(folder: string, file: string): string {
  const text = path.relative(folder, file).split(path.sep).join("/");
  return text.startsWith("../") ? text : `./${text}`;
}

/** Returns the paths, relative to the working folder. What is there already may have been changed by a person. */
function write(texts: { readonly [file: string]: string }): readonly string[] {
  const isSame = (file: string): boolean => isUnedited(fs.readFileSync(file, "utf8"), texts[file]!);
  const names = Object.keys(texts).map((file) => path.relative(process.cwd(), file));
  const changed = names.filter((file) => fs.existsSync(file) && !isSame(path.resolve(file)));
  if (changed.length > 0) {
    const run = `npx seedbed campaign ${shellPath(names[0]!)}`;
    const found = `${changed.join(" and ")} already ${changed.length === 1 ? "exists" : "exist"} with different content`;
    throw new UsageError(`${found}, and try never overwrites files. Run \`${run}\`, or delete the generated files.`);
  }
  for (const [file, text] of Object.entries(texts)) if (!fs.existsSync(file)) writeWhole(file, text);
  return names;
}

/** Progress, and one line at the end: the failure that follows says more than a table. */
function briefly(terminal: Terminal): Reporter {
  const progress = progressReporter({ ...terminal, out: () => {} });
  return {
    onEvent: (event) => {
      if (event.type !== "failure") progress.onEvent(event);
    },
    onEnd: (report) => {
      progress.onEnd(report);
      const { runs, failed, unknown } = report.totals;
      const found = failed === 0 ? "none failed" : `${failed} failed`;
      terminal.out(`${counted(runs, "run")}: ${found}${unknown === 0 ? "" : `, ${unknown} unknown`}\n`);
    },
  };
}

async function explainFirst(shrunk: readonly ShrunkFailure[], args: TryArguments, terminal: Terminal): Promise<void> {
  const [first, ...others] = shrunk;
  if (first === undefined) return;
  const target = path.relative(process.cwd(), first.file);
  terminal.err("explaining the first failure …\n");
  terminal.out("\n");
  await explainCommand({ target, workers: args.workers, json: false, color: args.color });
  terminal.out(`replay: ${terminal.command(`replay ${shellPath(target)}`)}\n`);
  terminal.out(`view:   ${terminal.command(`show ${shellPath(target)}`)}\n`);
  for (const { file, signature } of others) {
    const command = terminal.command(`explain ${shellPath(path.relative(process.cwd(), file))}`);
    terminal.out(`\nanother failure: ${signature}\n  ${command}\n`);
  }
}
