/** Manages the replicas on one node: it starts, creates and destroys them. A node has at most one replica per range. */
import type { RangeReplicaRecord } from "../../checkers/ranges/record.ts";
import { orExit } from "../kit/files.ts";
import { makeFolders, removeTree } from "../kit/folders.ts";
import type { NodeContext } from "./context.ts";
import { type Descriptor, memberOf } from "./descriptor.ts";
import { removeOrphans, removeRange } from "./engine/layout.ts";
import type { LocalReplicas } from "./leader.ts";
import { FOLDER, type Holding, type Registry } from "./registry.ts";
import { FIRST_TERM, Replica } from "./replica.ts";
import type { Child } from "./state.ts";

/** Maximum number of replicas that replay their logs concurrently at boot, on a node with a storage engine. */
const STARTING_MAX = 32;

export class Store implements LocalReplicas {
  /**
   * This node's replicas, by range id. A damaged replica stays here, without a Raft node, until its range removes it.
   */
  readonly replicas: Map<number, Replica> = new Map();
  readonly #context: NodeContext;
  readonly #registry: Registry;
  /** Ranges whose replica is being started, created or destroyed. */
  readonly #busy: Set<number>;

  constructor(context: NodeContext, registry: Registry) {
    this.#context = context;
    this.#registry = registry;
    this.#busy = new Set(registry.holdings.keys());
  }

  /**
   * Deletes the files left by an interrupted creation or destruction of a replica, and starts the registered replicas.
   */
  async boot(): Promise<void> {
    const { host, engine } = this.#context;
    const holdings = [...this.#registry.holdings.values()];
    const kept = new Set(holdings.map((holding) => this.#folderOf(holding)));
    for (const name of await host.disk.list(FOLDER)) {
      if (!name.startsWith(`${this.#registry.store}-`) || kept.has(`${FOLDER}/${name}`)) continue;
      host.mark("ranges.orphan-removed");
      await removeTree(host, `${FOLDER}/${name}`);
    }
    if (engine !== null) await removeOrphans(engine, this.#registry.holdings);
    const count = engine === null ? Math.max(1, holdings.length) : STARTING_MAX;
    for (let at = 0; at < holdings.length; at += count)
      await Promise.all(holdings.slice(at, at + count).map((holding) => this.#restart(holding)));
  }

  /**
   * Creates this node's replica of a new range from its initial state, unless the node has or ever had a replica of
   * that range.
   */
  async found({ descriptor, state }: Child): Promise<void> {
    const { holdings, tombstones, store } = this.#registry;
    const { id: range, members } = descriptor;
    if (holdings.has(range) || tombstones.has(range) || this.#busy.has(range)) return;
    const member = members.find((one) => one.store === store && one.node === this.#context.name);
    if (member !== undefined)
      await this.#work(range, () => this.#create({ member: member.id, joined: descriptor }, state));
  }

  /**
   * Handles an invitation to be `member` of a range: creates an empty replica if that member has never existed here.
   * Returns false if the member is lost, destroyed or damaged, and so can never run again.
   */
  accept(descriptor: Descriptor, member: number): boolean {
    const { tombstones, store } = this.#registry;
    const { id: range } = descriptor;
    const replica = this.replicas.get(range);
    if (memberOf(descriptor, member)?.store !== store || member <= (tombstones.get(range) ?? 0)) return false;
    if (this.#busy.has(range)) return true;
    if (replica === undefined) void this.#work(range, () => this.#create({ member, joined: descriptor }, "empty"));
    // A range has at most one member per node, so a higher member id proves that the existing replica was removed.
    else if (replica.member < member) this.dismiss(range, replica.member, "removed");
    else return replica.member === member && replica.raft !== null;
    return true;
  }

  dismiss(range: number, member: number, fate: "removed" | "retired"): void {
    const replica = this.replicas.get(range);
    if (replica?.member === member && !this.#busy.has(range))
      void this.#work(range, () => this.#destroy(replica, fate));
  }

  isFounded(range: number): boolean {
    return this.#registry.tombstones.has(range) || (this.replicas.get(range)?.raft?.appliedTerm ?? 0) > FIRST_TERM;
  }

  #folderOf({ joined, member }: Holding): string {
    return `${FOLDER}/${this.#registry.store}-${joined.id}-${member}`;
  }

  async #work(range: number, work: () => Promise<void>): Promise<void> {
    this.#busy.add(range);
    await orExit(this.#context.host, work);
    this.#busy.delete(range);
  }

  async #restart(holding: Holding): Promise<void> {
    const replica = new Replica(this.#context, holding, this.#folderOf(holding), this);
    if (!(await replica.start("existing", async () => undefined))) {
      await replica.stop();
      this.#report("damaged", replica);
    }
    this.replicas.set(replica.range, replica);
    this.#busy.delete(replica.range);
  }

  async #create(holding: Holding, files: "empty" | Uint8Array): Promise<void> {
    const folder = this.#folderOf(holding);
    await makeFolders(this.#context.host, folder);
    const replica = new Replica(this.#context, holding, folder, this);
    const record = async (): Promise<void> => {
      this.#context.host.mark("ranges.replica-unrecorded");
      this.#registry.holdings.set(replica.range, holding);
      await this.#registry.save();
      this.#report(files === "empty" ? "invited" : "founded", replica);
    };
    if (await replica.start(files, record)) this.replicas.set(replica.range, replica);
    else this.#context.host.exit(`${folder} cannot be created.`);
  }

  async #destroy(replica: Replica, fate: "removed" | "retired"): Promise<void> {
    const { range, member, folder } = replica;
    this.replicas.delete(range);
    this.#context.servedSpans.forget(range);
    await replica.stop();
    this.#registry.holdings.delete(range);
    this.#registry.tombstones.set(range, member);
    await this.#registry.save();
    this.#report(fate, replica);
    await removeTree(this.#context.host, folder);
    if (this.#context.engine !== null) await removeRange(this.#context.engine, range);
  }

  #report(kind: RangeReplicaRecord["kind"], { member, state, joined }: Replica): void {
    const { host } = this.#context;
    const { store } = this.#registry;
    const descriptor = state !== null && state.descriptor.revision > joined.revision ? state.descriptor : joined;
    host.mark(`ranges.replica-${kind}`);
    host.observe("ranges.replica", (): RangeReplicaRecord => ({ kind, host: host.name, store, member, descriptor }));
  }
}
