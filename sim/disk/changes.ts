/** Records the operations that change a file system, so that replay.ts can rebuild its state at any point. */
import type { Flush } from "./flush.ts";
import type { Node } from "./names.ts";
import type { FileTimes } from "./system-calls.ts";

/**
 * One recorded change to a file system. `Ref` identifies a file or directory regardless of renames. `path` is the name
 * under which the file was opened, and `present` is its current name if it has been renamed since.
 */
export type Change<Ref = number> = {
  readonly path: string;
  readonly present?: string | undefined;
  readonly site?: string | undefined;
} & (
  | { readonly verb: "install" | "create" | "mkdir" | "unlink" | "rmdir" }
  | { readonly verb: "rename" | "link"; readonly to: string }
  | { readonly verb: "write"; readonly node: Ref; readonly offset: number; readonly bytes: Uint8Array }
  | { readonly verb: "truncate"; readonly node: Ref; readonly length: number }
  // A sync that did not cover everything has `flush` (the data that it did cover) or `later` (the number of later
  // directory operations that it did not cover).
  | { readonly verb: "sync" | "syncDir"; readonly node: Ref; readonly flush?: Flush; readonly later?: number }
  | { readonly verb: "touch"; readonly node: Ref; readonly times: FileTimes }
);

/**
 * A recorded read of a file. `bytes` is null if the file does not exist, or if the call read no data and is described
 * by `finding` instead.
 */
export type Read = Pick<Change, "path" | "site"> & {
  readonly verb: "read";
  readonly bytes: Uint8Array | null;
  /** On a shared machine, what a call has found out without reading or changing a file, such as "finds /tmp/lock". */
  readonly finding?: string;
};

/**
 * Reports each change to a file system to a listener. It identifies files and directories by numbers, assigned in order
 * of creation.
 */
export class ChangeRecorder {
  readonly #numbers: Map<Node, number>;
  readonly #listener: (change: Change) => void;
  readonly #callSite: (() => string | undefined) | null;
  /** The source location that requested the operation in progress. */
  #site: string | undefined;
  onRead: ((read: Read) => void) | undefined;
  /**
   * Called when a program starts an asynchronous disk call. The function that it returns is called when that call ends.
   */
  onCall: ((name: string, path: string) => () => void) | undefined;

  /** `nodes` lists the files and directories that already exist. */
  constructor(nodes: readonly Node[], listener: (change: Change) => void, callSite: (() => string | undefined) | null) {
    this.#numbers = new Map(nodes.map((node, number) => [node, number]));
    this.#listener = listener;
    this.#callSite = callSite;
  }

  /** Reports a change to the listener. `created` is the file or directory that the change creates, if any. */
  record(change: Change<Node>, created?: Node): void {
    if (created !== undefined) this.#numbers.set(created, this.#numbers.size);
    const site = this.#site;
    this.#listener("node" in change ? { ...change, node: this.#numbers.get(change.node)!, site } : { ...change, site });
  }

  read(path: string, bytes: Uint8Array | null): void {
    this.onRead?.({ verb: "read", path, bytes: bytes && new Uint8Array(bytes), site: this.#site });
  }

  found(path: string, finding: string): void {
    this.onRead?.({ verb: "read", path, bytes: null, finding, site: this.#site });
  }

  /** Records the current call site as the source location of the changes that follow. */
  locate(): void {
    this.#site = this.#callSite?.();
  }

  /**
   * Wraps the effect of an operation that is being queued, so that its changes are attributed to the current call site
   * when it runs later.
   */
  located<A, T>(effect: (argument: A) => T): (argument: A) => T {
    return this.#callSite === null ? effect : this.#at(this.#callSite(), effect);
  }

  /**
   * Wraps `effect`, which finishes the current operation later, so that its changes are attributed to that operation's
   * call site.
   */
  continued<A, T>(effect: (argument: A) => T): (argument: A) => T {
    return this.#at(this.#site, effect);
  }

  #at<A, T>(site: string | undefined, effect: (argument: A) => T): (argument: A) => T {
    return (argument) => {
      this.#site = site;
      return effect(argument);
    };
  }
}
