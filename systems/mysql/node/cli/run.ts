/** Implements `seedbed mysql`: runs the manager, and turns its results and errors into output and exit codes. */
import * as fs from "node:fs";
import * as path from "node:path";
import { EXIT, UsageError } from "../../../../runtime/command/errors.ts";
import { escapeCommands, printable } from "../../../../runtime/text/printable.ts";
import { StartError } from "../../../../runtime/real/errors.ts";
import { type Driver, ServerError } from "../../driver.ts";
import { ManagerError } from "../../errors.ts";
import { TopologyRepository } from "../../topology-repository.ts";
import type { Report } from "../../manager.ts";
import { shardsOf } from "../../routing.ts";
import { allServersOf, type Request } from "../../topology.ts";
import { type Access, accessOf } from "../access.ts";
import { fileStore, routingFile, versionIn } from "../file-store.ts";
import { type OpenManager, openManager } from "../open.ts";
import { checkLayout } from "../preflight.ts";
import { type Config, passwordIn, readConfig, readLayout } from "./files.ts";
import { type Probe, problemsOf, reportLines, topologyLines } from "./print.ts";
import { type RequestArguments, requestOf } from "./requests.ts";

type Common = { readonly config: string | undefined; readonly json: boolean };
export type OperationArguments = Common & RequestArguments & { readonly dryRun: boolean };

type Output = { readonly document: object; readonly lines: readonly string[]; readonly exitCode?: number };

export function initCommand(args: Common & { readonly layout: string; readonly dryRun: boolean }): Promise<number> {
  const layout = readLayout(args.layout);
  return withManager(args, "init", async (manager, access) => {
    if (!args.dryRun) return outputOf(await manager.init(layout));
    await checkLayout(manager.driver, access, layout);
    const steps = layout.pools.map(
      ({ name, primary }) => `point the replicas of ${name} at ${primary}, and open it for writes`,
    );
    return planOf(["store the topology", ...steps]);
  });
}

export function operationCommand(kind: Request["kind"], args: OperationArguments): Promise<number> {
  const request = requestOf(kind, args);
  return withManager(args, "change", async (manager) =>
    args.dryRun ? planOf(await manager.plan(request)) : outputOf([await manager.run(request)]),
  );
}

export function resumeCommand(args: Common & { readonly pool: string | undefined }): Promise<number> {
  return withManager(args, "change", async (manager) => outputOf(await manager.resume(args.pool)));
}

export function showCommand(args: Common): Promise<number> {
  return withManager(args, "read", async ({ driver, topology: read }, access) => {
    const topology = await read();
    const names = allServersOf(topology);
    const servers = Object.fromEntries(
      await Promise.all(names.map(async (name) => [name, await probe(driver, access, name)])),
    );
    const problems = problemsOf(topology, servers);
    return {
      document: { topology, servers, problems },
      lines: [...topologyLines(topology, servers), ...problems],
      exitCode: problems.length === 0 ? EXIT.held : EXIT.failed,
    };
  });
}

/** Writes and prints the routing configuration from the stored topology. It needs no server and no password. */
export async function routingCommand(args: Pick<Common, "config">): Promise<number> {
  const config = readConfig(args.config);
  await checkFiles(config, "change");
  const { version, topology } = await new TopologyRepository(fileStore(config.store)).read().catch(rethrow);
  const routing = { version, shards: shardsOf(topology) };
  await routingFile(config.routing, config.store)(routing);
  process.stdout.write(escapeCommands(`${JSON.stringify(routing, null, 2)}\n`));
  return EXIT.held;
}

async function probe(driver: Driver, access: Access, server: string): Promise<Probe> {
  try {
    const status = await driver.status(server);
    const cause = status.replication?.isReceiving ? await access.connectError(server) : null;
    return { status, error: cause === null ? null : `${server} cannot connect to its source: ${cause}` };
  } catch (error) {
    if (error instanceof ServerError) return { status: null, error: error.message };
    throw error;
  }
}

function outputOf(reports: readonly Report[]): Output {
  return {
    document: { reports },
    lines: reports.length === 0 ? ["No operation is unfinished."] : reports.flatMap(reportLines),
  };
}

function planOf(steps: readonly string[]): Output {
  return { document: { steps }, lines: [...steps.map((text, i) => `${i + 1}. ${text}`), "Nothing was changed."] };
}

type Use = "init" | "change" | "read";

async function checkFiles({ store, routing }: Config, use: Use): Promise<void> {
  // Read the routing file before the store, so that a concurrent manager cannot make it look newer than the store.
  const published = use === "read" ? 0 : versionIn(routing);
  const version = (await fileStore(store).read())?.version ?? 0;
  if (use === "init" && version > 0) throw new UsageError(`${store} already holds a topology.`);
  if (use !== "init" && version === 0)
    throw new UsageError(`${store} holds no topology. Run seedbed mysql init first.`);
  if (published > version)
    throw new StartError(
      "foreign",
      `${routing} is newer than the topology in ${store}. Remove it if it belongs to another one.`,
    );
  if (use !== "read" && !fs.existsSync(path.dirname(routing)))
    throw new UsageError(`The directory of ${routing} does not exist.`);
}

async function withManager(
  args: Common,
  use: Use,
  work: (manager: OpenManager, access: Access) => Promise<Output>,
): Promise<number> {
  const { user, replicationUser, ...config } = readConfig(args.config);
  await checkFiles({ user, replicationUser, ...config }, use);
  let hasBegun = false;
  const options = {
    ...config,
    account: { user, password: passwordIn("SEEDBED_MYSQL_PASSWORD", user) },
    replicationAccount: {
      user: replicationUser,
      password: use === "read" ? "" : passwordIn("SEEDBED_MYSQL_REPLICATION_PASSWORD", replicationUser),
    },
  };
  const manager = await openManager({
    ...options,
    onStep: (text, index, count) => {
      hasBegun = true;
      process.stderr.write(printable(`[${index + 1}/${count}] ${text}\n`));
    },
  }).catch((error) => Promise.reject(error instanceof RangeError ? new UsageError(error.message) : error));
  const versionOf = async (): Promise<number | undefined> => (await fileStore(config.store).read())?.version;
  const before = await versionOf();
  try {
    const { document, lines, exitCode = EXIT.held } = await work(manager, await accessOf(options));
    if (args.json) process.stdout.write(escapeCommands(`${JSON.stringify(document)}\n`));
    else process.stdout.write(printable(`${lines.join("\n")}\n`));
    return exitCode;
  } catch (error) {
    if (!(error instanceof ManagerError || error instanceof ServerError || error instanceof StartError)) throw error;
    // The store may have changed before the first step, if the routing file could not be written.
    hasBegun ||= error instanceof StartError && (await versionOf()) !== before;
    if (!hasBegun) return rethrow(error);
    const isTaken = error.code === "superseded" || error.code === "fenced";
    const advice = isTaken ? "See seedbed mysql show." : "Remove the cause, and run seedbed mysql resume.";
    process.stderr.write(printable(`seedbed: ${error.message}\nThe operation is unfinished. ${advice}\n`));
    return EXIT.failed;
  } finally {
    await manager.close();
  }
}

/** Converts an error that occurred before any change to one that sets the exit code. */
function rethrow(error: unknown): never {
  if (error instanceof ManagerError && error.code === "refused") throw new UsageError(error.message);
  if (error instanceof ManagerError) throw new StartError("damaged", error.message);
  throw error instanceof ServerError ? new StartError("port", error.message) : error;
}
