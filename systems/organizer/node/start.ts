/** The commands that keep a directory open: the full-screen program, and sync without a screen. */
import { setFlagsFromString } from "node:v8";
import { UsageError } from "../../../runtime/command/errors.ts";
import { printable } from "../../../runtime/text/printable.ts";
import { StartError } from "../../../runtime/real/errors.ts";
import { addressText } from "../../kit/single-port.ts";
import type { Sync } from "../sync.ts";
import { serveRequests } from "./control.ts";
import { type DirectoryArguments, directoryOf, exitCodeOf, whenUnlocked } from "./directory.ts";
import { type Network, type NetworkArguments, type NetworkOptions, readNetwork, startNetwork } from "./network.ts";
import { type OpenNotebook, open } from "./open.ts";
import { Folds } from "./screen/folds.ts";
import { Session } from "./screen/session.ts";
import { showScreen } from "./screen/terminal.ts";

type ScreenArguments = DirectoryArguments &
  NetworkArguments & { readonly directory: string | undefined; readonly color: boolean | undefined };

/** Time to wait for the directory's lock: long enough for a non-interactive command to finish. */
const WAIT_MS = 3_000;
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

export function screenCommand(args: ScreenArguments): Promise<number> {
  if (args.directory !== undefined && args.dataDir !== undefined)
    throw new UsageError("The directory is given twice: as an argument, and with --data-dir.");
  const options = readNetwork(args);
  const { stdin, stdout, env } = process;
  if (stdin.isTTY !== true || stdout.isTTY !== true || env["TERM"] === "dumb")
    throw new UsageError("organize needs a terminal. In a script, use organize add, list, done, import or export.");
  // Delay V8's optimizer on Node 20: the log is replayed only once, so optimizing that code costs more than it saves.
  if (process.versions.node.startsWith("20.")) setFlagsFromString("--interrupt-budget=600000");
  let session: Session | null = null;
  const warn = (message: string): void => session?.report(message);
  const directory = directoryOf({ dataDir: args.directory ?? args.dataDir });
  return whileOpen(directory, options, warn, async ({ notebook, store }, sync, stop) => {
    session = new Session(notebook, await Folds.load(store), sync);
    await showScreen(session, args.color ?? !env["NO_COLOR"], stop);
  });
}

export function syncCommand(args: DirectoryArguments & NetworkArguments): Promise<number> {
  const options = readNetwork(args);
  if (options === null) throw new UsageError("sync needs --peer or --listen.");
  const print = (message: string): void => void process.stderr.write(printable(`${message}\n`));
  return whileOpen(directoryOf(args), options, print, async ({ notebook: { log } }, sync, stop) => {
    const { peers, listeners } = sync!;
    if (options.listen !== undefined) print(`Listening on ${addressText(options.listen)}.`);
    const isOver = (): boolean =>
      options.listen === undefined && peers.every(({ link, problem }) => problem !== null || link?.isSynced);
    await new Promise<void>((resolve) => {
      const check = (): void => void ((stop.aborted || log.failure !== null || isOver()) && resolve());
      for (const set of [listeners, log.listeners]) set.add(check);
      stop.addEventListener("abort", check);
      check();
    });
    await log.saved();
    if (options.listen !== undefined) return;
    const problems = peers.flatMap(({ address, link, problem }) =>
      link?.isSynced ? [] : `Cannot sync with ${addressText(address)}: ${problem ?? "interrupted"}.`,
    );
    if (problems.length > 0) throw new StartError("port", problems.join(" "));
    print(`Synced with ${options.peers.map(addressText).join(", ")}.`);
  });
}

/**
 * Opens the directory, serves script requests and sync while `work` runs, and returns the exit code. The first
 * termination signal aborts `stop`. A repeated SIGINT or SIGTERM ends the process at once.
 */
function whileOpen(
  directory: string,
  options: NetworkOptions | null,
  warn: (message: string) => void,
  work: (opened: OpenNotebook, sync: Sync | null, stop: AbortSignal) => Promise<void>,
): Promise<number> {
  return exitCodeOf(async () => {
    const opened = await whenUnlocked(WAIT_MS, () => open(directory));
    const { log } = opened.notebook;
    const stopping = new AbortController();
    const stop = (signal: string): void => {
      // Keep handling SIGHUP, because a closing terminal sends it more than once.
      if (signal !== "SIGHUP") process.off(signal, stop);
      stopping.abort();
    };
    for (const signal of SIGNALS) process.on(signal, stop);
    const stopServing = await serveRequests(directory, opened.notebook);
    let network: Network | null = null;
    try {
      network = options && (await startNetwork(options, log, warn));
      await work(opened, network?.sync ?? null, stopping.signal);
    } finally {
      await network?.close();
      await stopServing();
      await opened.close().catch(() => undefined);
    }
    if (log.failure !== null) throw new StartError("disk", `The last changes were not saved: ${log.failure.message}`);
  });
}
