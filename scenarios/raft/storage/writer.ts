/**
 * A node that runs only Raft's storage layer. It performs the operations that a client requests. At each boot, it
 * checks that it recovers the state after either the last completed write or the interrupted write.
 */
import type { Host, Program } from "../../../sim/host.ts";
import { orExit, readFile } from "../../../systems/kit/files.ts";
import { openStorage, type Storage } from "../../../systems/raft/storage.ts";
import { runDrill } from "./drill.ts";
import {
  drawBatch,
  FIRST_STORED,
  lastIndexOf,
  type Stored,
  snapshotAt,
  termIn,
  textOf,
  withSnapshot,
} from "./model.ts";

export const WRITES = ["save", "confirm", "take-snapshot", "install-snapshot", "reopen", "drill"] as const;
export type Write = (typeof WRITES)[number];

const DIRECTORY = "/raft";

/**
 * The state that the storage should have, kept across restarts of the node. `underWay` is the state after the write in
 * progress, or null.
 */
type Expected = { written: Stored; underWay: Stored | null; isFormatted: boolean };

/**
 * Returns the program of the node. At each boot it opens the storage, and passes `serve` a function that performs one
 * operation. Calls of that function must not overlap.
 */
export function storageWriter(
  segmentBytes: number,
  serve: (host: Host, perform: (write: Write) => Promise<void>) => void,
): Program {
  const expected: Expected = { written: FIRST_STORED, underWay: null, isFormatted: false };
  return async (host) => {
    const writer = new Writer(host, expected, segmentBytes);
    const perform = (write: Write): Promise<void> => orExit(host, () => writer.perform(write));
    await perform("reopen");
    serve(host, perform);
  };
}

class Writer {
  readonly #host: Host;
  readonly #expected: Expected;
  readonly #segmentBytes: number;
  #storage!: Storage; // Set by the first operation, which is "reopen".
  #acknowledged: Stored = FIRST_STORED;
  #isMidWrite = false;

  constructor(host: Host, expected: Expected, segmentBytes: number) {
    this.#host = host;
    this.#expected = expected;
    this.#segmentBytes = segmentBytes;
  }

  async perform(write: Write): Promise<void> {
    if (write === "drill") return this.#drill();
    if (write === "save") await this.#save(drawBatch(this.#host.random, this.#expected.written));
    else if (write === "confirm") await this.#confirm();
    else if (write === "take-snapshot") await this.#takeSnapshot();
    else if (write === "install-snapshot") await this.#installSnapshot();
    else await this.#open();
    this.#isMidWrite = write === "save";
  }

  async #open(): Promise<void> {
    const host = this.#host;
    const expected = this.#expected;
    const init = { host, directory: DIRECTORY, nodeId: 1, segmentBytes: this.#segmentBytes };
    await this.#storage?.close();
    const opened = await openStorage({ ...init, isClusterFirst: !expected.isFormatted, first: FIRST_STORED.snapshot });
    const found = textOf(opened);
    const state = [expected.written, expected.underWay].find((each) => each !== null && textOf(each) === found);
    host.always(state !== undefined, "storage.keeps-acknowledged", () => ({
      found,
      expected: textOf(expected.written),
    }));
    Object.assign(expected, { written: state ?? expected.written, underWay: null, isFormatted: true });
    this.#storage = opened.storage;
    this.#acknowledged = expected.written;
  }

  async #write(next: Stored, write: () => Promise<void>): Promise<void> {
    this.#expected.underWay = next;
    await write();
    Object.assign(this.#expected, { written: next, underWay: null });
  }

  async #save({ next, added: entries }: ReturnType<typeof drawBatch>): Promise<void> {
    const { written } = this.#expected;
    const lastIndex = lastIndexOf(next);
    const unsaved = { ...next.hardState, sequence: 0, entries, lastIndex, lastTerm: termIn(next, lastIndex)! };
    await this.#write(next, () => this.#storage.save(unsaved));
    this.#acknowledged = written;
  }

  async #confirm(): Promise<void> {
    await this.#storage.confirm();
    this.#acknowledged = this.#expected.written;
  }

  /** Saves a local snapshot of the entries that are both committed and acknowledged. */
  async #takeSnapshot(): Promise<void> {
    const { written } = this.#expected;
    const acknowledged = this.#acknowledged;
    const index = acknowledged.hardState.commit;
    if (index === written.snapshot.index) return;
    const snapshot = snapshotAt(index, termIn(written, index)!);
    const next = withSnapshot(written, snapshot);
    await this.#write(next, () => this.#storage.saveSnapshot(snapshot));
    this.#acknowledged = acknowledged === written ? next : withSnapshot(acknowledged, snapshot);
  }

  /**
   * Installs a snapshot as if a leader had sent it. Its index is above the commit index, and the log either lacks that
   * entry or has another term there.
   */
  async #installSnapshot(): Promise<void> {
    await this.#confirm();
    const { written } = this.#expected;
    const { term, commit } = written.hardState;
    const index = this.#host.random.between(commit + 1, lastIndexOf(written) + 2);
    if (termIn(written, index) === term) return;
    // By log matching, the log equals that of this term's leader up to any entry of this term. Only a later leader can
    // send a conflicting snapshot, and the node saves that leader's term first.
    if (written.entries.some((entry) => entry.index > index && entry.term === term)) {
      await this.#save({ next: { ...written, hardState: { term: term + 1, vote: 0, commit } }, added: [] });
      await this.#confirm();
    }
    const before = this.#expected.written;
    const snapshot = snapshotAt(index, before.hardState.term);
    await this.#write(withSnapshot(before, snapshot), () =>
      this.#storage.saveSnapshot({ ...snapshot, isInstalled: true }),
    );
    this.#acknowledged = this.#expected.written;
  }

  async #drill(): Promise<void> {
    const host = this.#host;
    const files = new Map<string, Uint8Array>();
    for (const name of await host.disk.list(DIRECTORY))
      files.set(name, (await readFile(host, `${DIRECTORY}/${name}`))!);
    files.delete("identity");
    const { written } = this.#expected;
    await runDrill(host, { files, written, acknowledged: this.#acknowledged, isMidWrite: this.#isMidWrite });
  }
}
