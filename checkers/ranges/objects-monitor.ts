/**
 * Checks the object collection: an object becomes visible only with all its chunks, and garbage collection deletes only
 * the chunks of replaced versions and abandoned uploads.
 */
import {
  chunkKey,
  type ObjectCommand,
  type ObjectResponse,
  type ObjectRow,
  type Version,
} from "../../systems/ranges/collections/object-rows.ts";
import type { ObjectServiceOptions } from "../../systems/ranges/collections/object-service.ts";
import type { Monitor } from "../monitor.ts";
import { type Applied, type AppliedRecords, onceApplied } from "./applied-rows.ts";
import { Findings } from "./records.ts";

type Record = Applied<ObjectRow, ObjectResponse, ObjectCommand>;
type Life = { state: "open" | "visible" | "released"; due: number };

const idOf = (chunk: string): string => chunk.slice(1, -6);

export class ObjectsMonitor extends Findings implements Monitor<AppliedRecords<Record>> {
  readonly name = "objects-chunks";
  readonly listens: Monitor<AppliedRecords<Record>>["listens"] = onceApplied((record: Record) => this.#apply(record));
  readonly #options: Required<ObjectServiceOptions>;
  readonly #lives: Map<string, Life> = new Map();
  /** The visible version of each object, by the key of the object's head (metadata) row. */
  readonly #visible: Map<string, Version> = new Map();
  readonly #chunks: Set<string> = new Set();

  constructor(options: Required<ObjectServiceOptions>) {
    super();
    this.#options = options;
  }

  #apply({ command: { key, change }, response, timestamp, changes }: Record): void {
    const isDone = response.kind === "done";
    if (response.kind === "begun") {
      this.require(!this.#lives.has(response.id), () => "two uploads have the same id.");
      this.#lives.set(response.id, { state: "open", due: timestamp + this.#options.uploadUs });
    } else if (change.kind === "begin") {
      this.require(false, () => "an upload was refused, although the object has few versions.");
    } else if (change.kind === "commit") {
      this.#commit(key, change.version, isDone, timestamp);
    } else if (change.kind === "abandon" && isDone) {
      const life = this.#lives.get(change.id)!;
      this.require(life.state === "open" && timestamp > life.due, () => "a live upload was abandoned.");
      life.state = "released";
    } else if (change.kind === "store") {
      const life = this.#lives.get(idOf(key))!;
      this.require(isDone || timestamp > life.due, () => "a chunk was refused before its upload's deadline.");
      this.require(!isDone || timestamp <= life.due, () => "a chunk was stored after its upload's deadline.");
    }
    for (const [changed, row] of changes) {
      if (row?.kind === "chunk") this.#chunks.add(changed);
      if (row !== null || !this.#chunks.delete(changed)) continue;
      const { state, due } = this.#lives.get(idOf(changed))!;
      this.require(state === "released" && timestamp > due, () => `a chunk was collected too early: it was ${state}.`);
    }
  }

  #commit(head: string, version: Version | null, isDone: boolean, timestamp: number): void {
    const life = version === null ? undefined : this.#lives.get(version.id);
    const isAllowed = version === null || life?.state === "open";
    this.require(
      isDone === isAllowed,
      () => `a version that is ${life?.state} was ${isDone ? "committed" : "refused"}.`,
    );
    if (!isDone) return;
    const old = this.#visible.get(head);
    if (old !== undefined) this.#lives.set(old.id, { state: "released", due: timestamp + this.#options.keepUs });
    if (version === null || life === undefined) return void this.#visible.delete(head);
    life.state = "visible";
    this.#visible.set(head, version);
    for (let i = 0; i < version.chunks; i++)
      this.require(this.#chunks.has(chunkKey(version.id, i)), () => "an object became visible without all its chunks.");
  }
}

/**
 * Checks the rows of the object collection after garbage collection should have finished. Returns a description of the
 * first problem, or null.
 */
export function objectRowsProblem(rows: ReadonlyMap<string, ObjectRow>): string | null {
  const needed = new Set<string>();
  for (const [key, row] of rows) {
    if (row.kind !== "head") continue;
    if (row.visible === null || row.hidden.length > 0) return `the object ${key.slice(1)} has leftovers in its head`;
    for (let i = 0; i < row.visible.chunks; i++) needed.add(chunkKey(row.visible.id, i));
  }
  for (const [key, row] of rows) if (row.kind === "chunk" && !needed.delete(key)) return "a chunk belongs to no object";
  return needed.size === 0 ? null : "a visible object lacks a chunk";
}
