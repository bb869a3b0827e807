/** The API that a script uses. docs/guide/scripts.md introduces it. */
import type { PlainJson } from "../../checkers/history.ts";
import type { CommonFields, Fault } from "../../nemesis/plan.ts";
import type { Host } from "../../sim/host.ts";
import type { HeldMessage, OfferedMessage } from "../../sim/net/held.ts";
import type { Settings } from "../settings.ts";

type Untimed<F> = F extends unknown ? Omit<F, keyof CommonFields> : never;

/**
 * The argument of a script. `Handles` maps each node's name to its handle: the value that its program returns. Time
 * passes only while the script waits.
 *
 * These mistakes fail the run, and the script cannot catch them: an unknown host, an operation that a ready workload
 * lacks, a `peek` at a program that returned nothing, a call on a host that is down, a fault that cannot be injected, a
 * wait beyond `withinUs`, and a step that is never awaited.
 */
export type Script<Handles = Record<string, unknown>> = {
  /** The names of the nodes. */
  readonly nodes: readonly (keyof Handles & string)[];
  /** The names of the client hosts. A `cluster` has only c1, from which `fetch` is called. */
  readonly clients: readonly string[];
  /** The settings of this run. */
  readonly settings: Settings;
  /** The simulated time since the start of the run, in microseconds. The script begins at 250 ms. */
  readonly nowUs: number;
  /** Waits for `delayUs` microseconds of simulated time. */
  sleep(delayUs: number): Promise<void>;
  /** Calls `probe` every 10 ms, and resolves to its first truthy result. `what` names that result in a failure. */
  until<R>(what: string, probe: () => R, withinUs?: number): Promise<Exclude<Awaited<R>, false | null | undefined>>;
  /**
   * Runs `task` on a host, once the host's handle is ready. The handle of a guest or participant is its exports, or
   * undefined if it has not started after 10 s. Rejects if the task does, or if the host goes down meanwhile.
   */
  on<N extends keyof Handles & string, R>(node: N, task: (handle: Handles[N], host: Host) => R): Promise<Awaited<R>>;
  /**
   * Returns a node's handle, or undefined while the node is down or starting. Use it only to read state: code that uses
   * the node's `Host` must run through `on`.
   */
  peek<N extends keyof Handles & string>(node: N): Handles[N] | undefined;
  /** Returns the hosts that now match one of the scenario's own fault targets, such as "leader". */
  target(name: string): readonly string[];
  /**
   * Makes a client of the scenario perform an operation, which is recorded in the history. Calls may overlap, even on
   * one client. If the outcome is `ok`, resolves to its `result`, or else its `value`. Otherwise rejects with an error
   * whose `type` is "fail" or "info".
   */
  invoke(client: string, operation: { f: string; key?: string; value?: PlainJson }): Promise<PlainJson>;
  /**
   * Calls Node's `fetch` on the host `from`, by default the first client. Use a node's name as the host name in the
   * URL. Connections are kept alive, so a call right after a restart can fail on a dead one: sleep first.
   */
  fetch(
    url: string,
    options?: { method?: string; headers?: Record<string, string>; body?: string; from?: string },
  ): Promise<ScriptResponse>;
  /**
   * Injects a fault now. It is written as in docs/simulation/faults.md, without a time or trigger. Returns a function
   * that ends the fault.
   */
  fault(fault: Untimed<Fault>): () => void;
  /** Cuts these hosts off from all others, clients too. Returns the function that reconnects them. */
  isolate(...hosts: string[]): () => void;
  /**
   * Kills the hosts' processes, which stay down until `restart` or `heal`. Data that they wrote survives, even if
   * unsynced.
   */
  kill(...hosts: string[]): void;
  /** Like `kill`, but unsynced writes may be lost, and peers are not notified. */
  powerLoss(...hosts: string[]): void;
  /** Restarts these hosts, by ending the faults that keep them down. A running host is killed first. */
  restart(...hosts: string[]): void;
  /** Ends all faults and holds of the script. */
  heal(): void;
  /**
   * From now on, holds back each matching message as it arrives, until the script delivers or drops it. Default: all
   * messages between hosts.
   */
  hold(matches?: (message: OfferedMessage) => boolean): Hold;
};

/** Gives a script control over the messages that `hold` has held back. */
export type Hold = {
  /** The held messages that are neither delivered nor dropped yet, oldest first. */
  readonly messages: readonly HeldMessage[];
  /** Waits for a matching message that `next` has not returned before, and resolves as soon as it is held. */
  next(matches?: (message: OfferedMessage) => boolean): Promise<HeldMessage>;
  /** Delivers the remaining messages, and ends the hold. */
  release(): void;
};

/** An HTTP response whose headers have arrived. Reading its body rejects if the connection breaks. */
export type ScriptResponse = {
  /** The status code. */
  readonly status: number;
  /** The response headers, keyed by lower-case name. */
  readonly headers: Readonly<Record<string, string>>;
  /** Resolves to the next chunk of the body, or null at its end. TCP may split or join what the server wrote. */
  read(): Promise<string | null>;
  /** Resolves to the rest of the body. */
  text(): Promise<string>;
};
