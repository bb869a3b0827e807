/** The types through which child processes and worker threads take part in the boot of a guest. */
import type { Host } from "../../../sim/host.ts";
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";
import type { MachineProcess } from "../machines/process.ts";
import type { Main } from "../modules/loader.ts";
import type { Stdio } from "./stdio.ts";
import type { ThreadStart } from "./threads.ts";

/**
 * One running instance of a guest program that may start children: its boot, its process, its globals and its copy of
 * Node's library.
 */
export type Realm = {
  readonly boot: Boot;
  readonly self: MachineProcess;
  /** The guest's `process` object. */
  readonly process: Internal;
  readonly globals: Internal;
  /** Returns the guest's instance of a module of Node's library. */
  load(id: string): Internal;
  /** Returns the guest's instance of one of Node's bindings. */
  binding(name: string): Internal;
  /** Boots another instance of this guest's project, with the same files and packages, on the given host. */
  start(host: Host, options: Boot["options"]): void;
};

/** What the boot of a child process or a thread gets from its parent. */
export type Child = {
  /** Connects the child to its parent, once Node's library has loaded. Returns the code to run. */
  prepare(realm: Realm): Main;
  /** Reports an uncaught error as Node does. The child exits afterwards. */
  report(error: unknown): void;
  /** The descriptors that the child's process was started with. */
  readonly stdio: Stdio;
  readonly thread?: ThreadStart;
  readonly isClusterWorker?: boolean;
};

/**
 * A wrapper of a host through which a workload observes a guest program. Its optional members let the workload observe
 * the program's children too.
 */
export type WatchedHost = Host & {
  /** Wraps the host of a child process or thread, so that the child is observed like its parent. */
  readonly viewOfChild?: (child: Host) => WatchedHost;
  /** Called with the uncaught error of a worker of node:cluster. Returns true if the error fails the run. */
  readonly failsByCrash?: (error: unknown) => boolean;
};
