/** A record of the operations that change a file system, from which replay.ts rebuilds it at any point. */
import type { Flush } from "./flush.ts";
import type { Node } from "./names.ts";
import type { FileTimes } from "./system-calls.ts";

/** `Ref` identifies a file or directory regardless of renames. `path` is the name under which it was opened. */
export type Change<Ref = number> = { readonly path: string; readonly site?: string | undefined } & (
  | { readonly verb: "install" | "create" | "mkdir" | "unlink" | "rmdir" }
  | { readonly verb: "rename"; readonly to: string }
  | { readonly verb: "write"; readonly node: Ref; readonly offset: number; readonly bytes: Uint8Array }
  | { readonly verb: "truncate"; readonly node: Ref; readonly length: number }
  // `flush` and `later` are present if the sync left something out: its own part, or the number of later name changes.
  | { readonly verb: "sync" | "syncDir"; readonly node: Ref; readonly flush?: Flush; readonly later?: number }
  | { readonly verb: "touch"; readonly node: Ref; readonly times: FileTimes }
);

/** `bytes` is null if the file is missing. */
export type Read = Pick<Change, "path" | "site"> & { readonly verb: "read"; readonly bytes: Uint8Array | null };

/** Numbers files and directories in the order in which they appear. */
export class ChangeRecorder {
  readonly #numbers: Map<Node, number>;
  readonly #listener: (change: Change) => void;
  readonly #callSite: (() => string | undefined) | null;
  /** The source location that requested the operation in progress. */
  #site: string | undefined;
  onRead: ((read: Read) => void) | undefined;
  /** A program begins an asynchronous call. The result is called at its end. */
  onCall: ((name: string, path: string) => () => void) | undefined;

  /** `nodes` are those that exist already. */
  constructor(nodes: readonly Node[], listener: (change: Change) => void, callSite: (() => string | undefined) | null) {
    this.#numbers = new Map(nodes.map((node, number) => [node, number]));
    this.#listener = listener;
    this.#callSite = callSite;
  }

  /** `created` is the node that the change adds. */
  record(change: Change<Node>, created?: Node): void {
    if (created !== undefined) this.#numbers.set(created, this.#numbers.size);
    const site = this.#site;
    this.#listener("node" in change ? { ...change, node: this.#numbers.get(change.node)!, site } : { ...change, site });
  }

  read(path: string, bytes: Uint8Array | null): void {
    this.onRead?.({ verb: "read", path, bytes: bytes && new Uint8Array(bytes), site: this.#site });
  }

  /** Attributes the following changes to the code that is running. */
  locate(): void {
    this.#site = this.#callSite?.();
  }

  /** Attributes the changes of a queued operation to the code that is running, which submits it. */
  located<A, T>(effect: (argument: A) => T): (argument: A) => T {
    return this.#callSite === null ? effect : this.#at(this.#callSite(), effect);
  }

  /** Attributes the changes of `effect` to the operation in progress, which it completes later. */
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
