/**
 * The Raft state machine of a replica that keeps its rows in the node's storage engine.
 *
 * Applying a command changes only memory. A save writes the changed rows and the replica's header as one atomic batch.
 * Raft compacts its log after a save, and a restart replays only the entries after the last save.
 */
import { never } from "../../kit/nested-life.ts";
import { decode, encode } from "../../kit/shape.ts";
import type { Snapshot } from "../../lsm/types.ts";
import type { DurableMachine, IncomingImage, StoredImage } from "../../raft/durable-machine.ts";
import type { Entry } from "../../raft/message.ts";
import type { NodeContext } from "../context.ts";
import type { RangeMachine } from "../machine.ts";
import { FRONT, frontOf, stateOf } from "../state.ts";
import { OVERHEAD_BYTES, type Saver } from "./budgets.ts";
import { CheckedRows } from "./checked-rows.ts";
import type { Engine } from "./engine.ts";
import { ImageParser, readImage } from "./images.ts";
import { headWrite, readHead, removeRange, type StoredHead, spaceDeletes } from "./layout.ts";
import { StoredRows } from "./stored-rows.ts";

export type Owner = Saver & { readonly range: number; readonly member: number };

export class StoredMachine implements DurableMachine {
  readonly #context: NodeContext;
  readonly #engine: Engine;
  readonly #machine: RangeMachine;
  readonly #owner: Owner;
  /** The engine snapshots that are pinned by open Raft snapshot transfers. */
  readonly #snapshots: Set<Snapshot> = new Set();
  #rows: StoredRows | null = null;
  /** Estimated memory of the Raft log entries applied since the last save, which Raft must keep until the next save. */
  #logBytes = 0;
  #isClosed = false;

  constructor(context: NodeContext, engine: Engine, machine: RangeMachine, owner: Owner) {
    this.#context = context;
    this.#engine = engine;
    this.#machine = machine;
    this.#owner = owner;
  }

  open(): Promise<Uint8Array | null> {
    return this.#engine.guard(() => {
      const head = readHead(this.#engine, this.#owner.range);
      if (head !== null) this.#load(head);
      return head?.position ?? null;
    });
  }

  async clear(): Promise<void> {
    if (this.#rows === null) return;
    this.#rows = this.#machine.state = null;
    await removeRange(this.#engine, this.#owner.range);
  }

  apply(entry: Entry): number | Promise<number> {
    try {
      this.#engine.checkHealthy();
      const hash = this.#machine.apply(entry);
      this.#logBytes += entry.data.length + OVERHEAD_BYTES;
      this.#engine.unsaved.set(this.#owner, this.#logBytes + this.#rows!.unsavedBytes);
      return hash;
    } catch (error) {
      if (!this.#engine.hasFailed) throw error;
      return never();
    }
  }

  hasRoom(): boolean {
    return this.#engine.hasRoomFor(this.#rows?.unsavedBytes ?? 0);
  }

  save(position: Uint8Array): Promise<void> {
    const { range, member } = this.#owner;
    // `#rows` is set: every Raft group starts from a snapshot, which is loaded before any entry is applied.
    const rows = this.#rows!;
    const front = encode(FRONT, frontOf(this.#machine.state!, rows.count));
    this.#forgetUnsaved();
    return rows.save(headWrite(range, { member, side: rows.space.side, bytes: rows.bytes, position, front }));
  }

  openImage(): StoredImage {
    const { space } = this.#rows!;
    const snapshot = this.#engine.snapshot();
    this.#snapshots.add(snapshot);
    return {
      read: () => readImage(this.#engine, space, snapshot),
      close: () => void (this.#snapshots.delete(snapshot) && snapshot.release()),
    };
  }

  receive(): IncomingImage {
    const engine = this.#engine;
    const { range, member } = this.#owner;
    const old = this.#rows?.space;
    const space = { range, side: old === undefined ? 0 : 1 - old.side };
    this.#context.host.observe("ranges.receiving", () => space);
    const parser = new ImageParser(this.#context, engine, space);
    return {
      write: (bytes) =>
        this.#whileOpen(async () => {
          const writes = parser.add(bytes);
          if (writes.length > 0) await engine.write(writes, { sync: false });
        }),
      install: (position) =>
        this.#whileOpen(async () => {
          const { writes, front, bytes } = parser.finish();
          const head = { member, side: space.side, bytes, position, front };
          const deletes = old === undefined ? [] : spaceDeletes(engine, old);
          this.#rows?.retire();
          await engine.write([...writes, headWrite(range, head), ...deletes], { sync: true });
          if (!this.#isClosed) this.#load(head);
        }),
      discard: () => this.#whileOpen(() => engine.write(spaceDeletes(engine, space), { sync: false })),
    };
  }

  /**
   * Called when the replica stops. Releases its engine snapshots, and prevents further writes of an incoming snapshot.
   */
  close(): void {
    this.#isClosed = true;
    this.#rows?.retire();
    this.#forgetUnsaved();
    for (const snapshot of this.#snapshots) snapshot.release();
    this.#snapshots.clear();
  }

  #whileOpen(work: () => Promise<void>): Promise<void> {
    return this.#isClosed ? never() : this.#engine.guard(work);
  }

  #load({ side, bytes, front: encoded }: StoredHead): void {
    const { host, services } = this.#context;
    const front = decode(FRONT, encoded);
    const rows = new StoredRows(
      this.#engine,
      services,
      { range: this.#owner.range, side },
      { count: front.rowCount, bytes },
    );
    this.#rows = rows;
    this.#forgetUnsaved();
    this.#machine.replace(
      stateOf(front, this.#engine.settings.isChecked ? new CheckedRows(host, services, rows) : rows),
    );
  }

  #forgetUnsaved(): void {
    this.#logBytes = 0;
    this.#engine.unsaved.set(this.#owner, 0);
  }
}
