/**
 * The registry: a node's durable list of its replicas, kept in one file that is replaced atomically.
 *
 * A member of a Raft group must never start twice with empty files, since it would forget its votes. So a replica is
 * registered before it sends any message, and leaves a tombstone when it is destroyed. A node that loses this file
 * takes a new store id.
 */
import type { Host } from "../../sim/host.ts";
import { CHECKSUM_BYTES } from "../kit/checksum.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { orExit, readFile, replaceFile } from "../kit/files.ts";
import { makeFolders } from "../kit/folders.ts";
import { seal, unseal, VersionError, withVersion } from "../kit/sealed.ts";
import { FLAG, listOf, type Shape, struct, UINT } from "../kit/shape.ts";
import { DESCRIPTOR, type Descriptor, memberOf, NODE_NAME } from "./descriptor.ts";
import { breakInvariant } from "./invariants.ts";
import { versioned } from "./version.ts";

/**
 * A registered replica on this node: its Raft member id, and the range's descriptor from when the replica was created.
 */
export type Holding = { readonly member: number; readonly joined: Descriptor };
type Tombstone = { readonly range: number; readonly member: number };

type Content = {
  readonly name: string;
  readonly store: number;
  readonly isFounding: boolean;
  readonly holdings: readonly Holding[];
  readonly tombstones: readonly Tombstone[];
  readonly peers: readonly string[];
};

export const FOLDER = "/ranges";
const NAME = "registry";
export const REGISTRY_PATH: string = `${FOLDER}/${NAME}`;
/** Lower bound of randomly drawn store ids. The founding nodes' first stores are numbered from 1 instead. */
const DRAWN_STORE_MIN = 0x1_0000_0000;

const CONTENT: Shape<Content> = struct<Content>({
  name: NODE_NAME,
  store: UINT,
  isFounding: FLAG,
  holdings: listOf(struct<Holding>({ member: UINT, joined: DESCRIPTOR })),
  tombstones: listOf(struct<Tombstone>({ range: UINT, member: UINT })),
  peers: listOf(NODE_NAME),
});
/**
 * The registry's format version on a node with a storage engine. A node started without an engine must reject it, or it
 * would treat all its replicas as damaged.
 */
const ENGINE_VERSION = 2;
const IN_MEMORY: Shape<Content> = versioned(CONTENT);
export const WITH_ENGINE: Shape<Content> = withVersion(ENGINE_VERSION, CONTENT);

type Kind = { readonly isSole?: boolean; readonly hasEngine?: boolean };

export class Registry {
  readonly store: number;
  /**
   * This node's replicas, by range id. Invariant: each is a member on this store, with a member id above its range's
   * tombstone.
   */
  readonly holdings: Map<number, Holding>;
  /** For each range, the highest member id whose replica was destroyed on this node. */
  readonly tombstones: Map<number, number>;
  /** True until this node has created its replicas of the cluster's initial ranges. */
  isFounding: boolean;
  /** The last known nodes of the cluster, through which a restarted node finds the metadata range. */
  peers: readonly string[];
  readonly #host: Host;
  readonly #name: string;
  readonly #shape: Shape<Content>;
  #last: Promise<void> = Promise.resolve();
  /**
   * A queued write of the registry that has not started, or null. Further saves can share it, since it will include
   * their changes.
   */
  #next: Promise<void> | null = null;

  private constructor(host: Host, content: Content, shape: Shape<Content>) {
    this.#host = host;
    this.#shape = shape;
    this.#name = content.name;
    this.store = content.store;
    this.holdings = new Map(content.holdings.map((holding) => [holding.joined.id, holding]));
    this.tombstones = new Map(content.tombstones.map(({ range, member }) => [range, member]));
    this.isFounding = content.isFounding;
    this.peers = content.peers;
  }

  /**
   * Loads or creates the node's registry. `founder` is the node's position (from 1) among the founding nodes at the
   * cluster's first boot, and otherwise 0. Rejects with DiskError, or with RangeError for data of another node or
   * version, or damaged data in a single-node cluster.
   */
  static async open(host: Host, name: string, founder: number, kind: Kind = {}): Promise<Registry> {
    const { isSole = false, hasEngine = false } = kind;
    await makeFolders(host, FOLDER);
    const bytes = await readFile(host, `${FOLDER}/${NAME}`);
    const content = bytes === null ? null : contentOf(host, bytes, kind);
    if (content !== null && content.name !== name)
      throw new RangeError(`The data belongs to the node ${content.name}; this one is named ${name}.`);
    const isEmpty = (await host.disk.list(FOLDER)).every((file) => file === `${NAME}.tmp`);
    if (isSole && content === null && !isEmpty) throw new RangeError(`${REGISTRY_PATH} is missing or damaged.`);
    const isFounding = isEmpty && founder !== 0;
    const store = isFounding ? founder : drawStore(host);
    const registry = new Registry(
      host,
      content ?? { name, store, isFounding, holdings: [], tombstones: [], peers: [] },
      hasEngine ? WITH_ENGINE : IN_MEMORY,
    );
    // Save at once, because the file that was just read may not be durable yet.
    await registry.save();
    return registry;
  }

  /** Replaces this registry with an empty registry that has a new store id and the same peers. */
  async beginAgain(): Promise<Registry> {
    const content = { name: this.#name, store: drawStore(this.#host), peers: this.peers };
    const next = new Registry(this.#host, { ...content, isFounding: false, holdings: [], tombstones: [] }, this.#shape);
    await next.save();
    return next;
  }

  /** Resolves once all changes to the registry so far are durable. After a disk error the node exits. */
  save(): Promise<void> {
    const flaw = this.#flaw();
    if (flaw !== null) {
      breakInvariant(this.#host, flaw);
      return new Promise(() => undefined);
    }
    if (this.#next !== null) return this.#next;
    this.#next = this.#last.then(() => {
      this.#next = null;
      return orExit(this.#host, () => replaceFile(this.#host, { folder: FOLDER, name: NAME }, this.#encode()));
    });
    this.#last = this.#next;
    return this.#next;
  }

  #flaw(): string | null {
    for (const [range, { member, joined }] of this.holdings) {
      if (memberOf(joined, member)?.store !== this.store)
        return `Member ${member} of range ${range} is another store's.`;
      if (member <= (this.tombstones.get(range) ?? 0))
        return `Member ${member} of range ${range} was destroyed before.`;
    }
    return null;
  }

  #encode(): Uint8Array {
    const { store, isFounding, peers } = this;
    const tombstones = [...this.tombstones].map(([range, member]) => ({ range, member }));
    return seal(this.#shape, {
      name: this.#name,
      store,
      isFounding,
      holdings: [...this.holdings.values()],
      tombstones,
      peers,
    });
  }
}

function drawStore({ random }: Host): number {
  return DRAWN_STORE_MIN * random.between(1, 0xf_ffff) + random.uint32();
}

function contentOf(host: Host, bytes: Uint8Array, { isSole = false, hasEngine = false }: Kind): Content | null {
  try {
    if (bytes[CHECKSUM_BYTES] !== ENGINE_VERSION) return unseal(IN_MEMORY, bytes);
    const content = unseal(WITH_ENGINE, bytes);
    if (!hasEngine) throw new RangeError(`${FOLDER} has its rows in an engine, so the node needs the option engine.`);
    return content;
  } catch (error) {
    if (error instanceof VersionError) throw new RangeError(`${FOLDER}/${NAME} cannot be read: ${error.message}`);
    if (!(error instanceof DecodeError)) throw error;
    if (isSole) return null;
    host.mark("ranges.registry-damaged");
    host.log(
      `${FOLDER}/${NAME} is damaged, so the node joins as a new store and leaves the old folders: ${error.message}`,
    );
    return null;
  }
}
