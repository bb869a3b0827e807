/** What a script can do. docs/guide/scripts.md introduces it. */
import type { PlainJson } from "../../checkers/history.ts";
import type { CommonFields, Fault } from "../../nemesis/plan.ts";
import type { Host } from "../../sim/host.ts";
import type { HeldMessage, OfferedMessage } from "../../sim/net/held.ts";
import type { Settings } from "../settings.ts";

type Untimed<F> = F extends unknown ? Omit<F, keyof CommonFields> : never;

/**
 * The argument of a script. `Handles` has, by node, what its program returns. Time passes only while the script waits.
 * An unknown host, an operation that a ready workload lacks, a `peek` at a program that returned nothing, a call on a
 * host that is down, a fault that cannot be injected, a wait beyond `withinUs` and a step that is never awaited fail
 * the run, and the script cannot catch that.
 */
export type Script<Handles = Record<string, unknown>> = {
  /** The names of the nodes. */
  readonly nodes: readonly (keyof Handles & string)[];
  /** The names of the clients' hosts. A `cluster` has c1, for `fetch`. */
  readonly clients: readonly string[];
  /** The settings of this run. */
  readonly settings: Settings;
  /** True time since the start of the run. The script begins at 250 ms. */
  readonly nowUs: number;
  /** Lets true time pass. */
  sleep(delayUs: number): Promise<void>;
  /** Calls `probe` every 10 ms, and resolves to its first truthy result. `what` names that result in a failure. */
  until<R>(what: string, probe: () => R, withinUs?: number): Promise<Exclude<Awaited<R>, false | null | undefined>>;
  /**
   * Runs `task` on a host, once its handle is ready. That of a guest or participant is its exports, or undefined if it
   * has not started after 10 s. Rejects if the task does, or if the host goes down meanwhile.
   */
  on<N extends keyof Handles & string, R>(node: N, task: (handle: Handles[N], host: Host) => R): Promise<Awaited<R>>;
  /** A node's handle, or undefined while the node is down or starting. Whatever uses the node's `Host` needs `on`. */
  peek<N extends keyof Handles & string>(node: N): Handles[N] | undefined;
  /** The hosts that now match one of the scenario's own targets, such as "leader". */
  target(name: string): readonly string[];
  /**
   * Lets a client of the scenario perform an operation, which enters the history. Calls may overlap, also on one client.
   * Resolves to the `result` or else the `value` of an `ok`. Otherwise it rejects, with "fail" or "info" as `type`.
   */
  invoke(client: string, operation: { f: string; key?: string; value?: PlainJson }): Promise<PlainJson>;
  /**
   * Calls Node's `fetch` on the host `from`, by default the first client. A node's name is its name in the URL. It keeps
   * connections alive, so a call right after a restart can fail on a dead one: sleep first.
   */
  fetch(
    url: string,
    options?: { method?: string; headers?: Record<string, string>; body?: string; from?: string },
  ): Promise<ScriptResponse>;
  /** Injects a fault of docs/simulation/faults.md, without a time or trigger. Returns the function that ends it. */
  fault(fault: Untimed<Fault>): () => void;
  /** Cuts these hosts off from all others, clients too. Returns the function that reconnects them. */
  isolate(...hosts: string[]): () => void;
  /** Kills the processes, which stay down until `restart` or `heal`. What they wrote survives. */
  kill(...hosts: string[]): void;
  /** Like `kill`, but unsynced writes may be lost, and peers are not notified. */
  powerLoss(...hosts: string[]): void;
  /** Ends the faults that keep these hosts down. A running host is killed first. */
  restart(...hosts: string[]): void;
  /** Ends all faults and holds of the script. */
  heal(): void;
  /** From now on, stops the matching messages as they arrive. Default: all messages between hosts. */
  hold(matches?: (message: OfferedMessage) => boolean): Hold;
};

/** The messages that `hold` has stopped. */
export type Hold = {
  /** Those that are neither delivered nor dropped, oldest first. */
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
  /** By name in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** The next part of the body, or null at its end. TCP may split or join what the server wrote. */
  read(): Promise<string | null>;
  /** The rest of the body. */
  text(): Promise<string>;
};
