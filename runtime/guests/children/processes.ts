/**
 * Implements Node's `process_wrap` binding. Each child is a guest on a host of its own, on the machine of its parent.
 * Node's own `child_process` and `cluster` run above the binding, in the parent and in the child.
 */
import * as path from "node:path";
import { bindContext } from "../../guards/contexts.ts";
import { Handle } from "../bindings/handle.ts";
import type { Boot } from "../boot.ts";
import { refusedCall } from "../errors.ts";
import type { Internal } from "../internals.ts";
import { type LocalEnd, localStream } from "../machines/local-stream.ts";
import type { MachineProcess } from "../machines/process.ts";
import type { Main } from "../modules/loader.ts";
import { osConstants } from "../platform/constants.ts";
import { type Flags, mainOf, parseFlags, requireNode } from "./command-line.ts";
import { launch } from "./launch.ts";
import { connectStdio, openStdio, type Stdio, type StdioRequest } from "./stdio.ts";
import type { Realm } from "./types.ts";

type SpawnOptions = {
  readonly file: string;
  readonly args?: readonly string[] | undefined;
  readonly cwd?: string | undefined;
  readonly envPairs?: readonly string[] | undefined;
  readonly stdio: readonly StdioRequest[];
  readonly detached?: unknown;
  readonly uid?: number | undefined;
  readonly gid?: number | undefined;
};

type Command = { readonly env: Internal; readonly cwd: string; readonly argv0: string; readonly flags: Flags };

export function makeProcesses(realm: Realm): Internal {
  const { boot, self, process } = realm;
  const real = boot.internals.internalBinding("process_wrap");

  // A guest ignores the NODE_OPTIONS that the test has given it, and so do its children.
  const rootOptions = boot.options.child === undefined ? (boot.options.env?.["NODE_OPTIONS"] ?? "") : "";

  class Process extends Handle {
    pid: number | undefined;
    onexit: ((code: number, signal: string) => void) | undefined;

    constructor() {
      super(boot);
    }

    /** Node 20 passes one object, and later versions pass its fields as arguments. */
    spawn(first: SpawnOptions | string, ...more: unknown[]): number {
      const [args, cwd, envPairs, stdio, flags, uid, gid] = more;
      const detached = Number(flags) & real["constants"]?.["kProcessFlagDetached"];
      const options =
        typeof first === "string" ? { file: first, args, cwd, envPairs, stdio, detached, uid, gid } : first;
      return this.#spawn(options as SpawnOptions);
    }

    kill(signal: number): number {
      const name = Object.entries(osConstants.signals).find(([, number]) => number === signal)?.[0];
      if (this.pid === undefined) return boot.errno("ESRCH");
      // A child that has ended stays a zombie until its parent has seen the exit, so the call succeeds either way.
      self.kill(this.pid, name ?? 0);
      return 0;
    }

    protected get isActive(): boolean {
      return this.pid !== undefined;
    }

    protected release(): void {}

    #spawn({ file, args = [], cwd: given, envPairs = [], stdio: requests, detached, uid, gid }: SpawnOptions): number {
      requireNode(file, args);
      if (uid || gid) throw refusedCall("A child with another user or group", "remove the options uid and gid.");
      const env = Object.fromEntries(envPairs.map((pair) => pair.split(/=(.*)/s, 2)));
      const flags = parseFlags(args.slice(1), env["NODE_OPTIONS"]?.replace(rootOptions, ""));
      if (flags.code === undefined && (flags.rest[0] ?? "-") === "-")
        throw refusedCall("Node without a script", "pass the child a file, or its code after -e.");
      const cwd = path.posix.resolve(process["cwd"](), given || ".");
      const connect = connectStdio(realm, requests);
      if (given && realm.binding("fs")["internalModuleStat"](cwd) !== 1) {
        for (const { type, handle } of requests) if (type === "pipe") handle!["adopt"](closedStream(self));
        return boot.errno("ENOENT");
      }
      const own = { env, cwd, argv0: args[0] ?? "node", flags };
      const child = launch(realm, { isDetached: Boolean(detached) }, (child) => childOptions(connect(child), own));
      const exited = bindContext(() => this.#exited(child));
      child.onEnd(() => child.post(self, exited));
      this.pid = child.pid;
      return 0;
    }

    #exited({ status: { code, signal } }: MachineProcess): void {
      this.onexit?.((code ?? 0) & 0xff, signal ?? "");
    }
  }

  return { ...real, Process };
}

/** Returns the options with which a child process boots. */
function childOptions(stdio: Stdio, { env, cwd, argv0, flags }: Command): Boot["options"] {
  const streams = openStdio(stdio);
  let stderr: Internal | undefined;
  let inspect: (value: unknown) => string;
  const prepare = (realm: Realm): Main => {
    const { process, load } = realm;
    const [script = "", ...rest] = flags.rest;
    const argv = flags.code === undefined ? [path.posix.resolve(process["cwd"](), script), ...rest] : flags.rest;
    const abort = (): void => process["kill"](process["pid"], "SIGABRT");
    Object.assign(process, { argv: [process["execPath"], ...argv], argv0, abort });
    ({ stderr } = process);
    ({ inspect } = load("util"));
    streams.prepare(realm);
    joinParent(realm);
    return mainOf(realm, flags, script, "[eval]");
  };
  const report = (error: unknown): void =>
    stderr?.["write"](`${typeof error === "string" ? error : inspect(error)}\n\nNode.js ${process.version}\n`);
  return { env, cwd, ...streams.options, child: { prepare, report, stdio, isClusterWorker: "NODE_UNIQUE_ID" in env } };
}

/** Returns a stream whose other end has closed, for the pipes of a child that could not be started. */
function closedStream(self: MachineProcess): LocalEnd {
  const [own, other] = localStream(self, self);
  other.close();
  return own;
}

/** Opens the IPC channel and joins the cluster, as Node's lib/internal/process/pre_execution.js does. */
function joinParent({ process, load }: Realm): void {
  const { env, argv } = process;
  const { NODE_CHANNEL_FD: descriptor, NODE_CHANNEL_SERIALIZATION_MODE: mode = "json" } = env;
  if (descriptor) {
    delete env["NODE_CHANNEL_FD"];
    delete env["NODE_CHANNEL_SERIALIZATION_MODE"];
    load("child_process")["_forkChild"](Number(descriptor), mode);
  }
  if (argv[1] && env["NODE_UNIQUE_ID"]) {
    load("cluster")["_setupWorker"]();
    delete env["NODE_UNIQUE_ID"];
  }
}
