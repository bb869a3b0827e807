/**
 * A CRDT store: one replica, served to clients. Updates and reads are local, and replicas synchronize in the
 * background.
 *
 * A reply reports the id of the update that was made, and which updates the replica held. A request is executed at most
 * once, because it names the store's boot, and within a boot the store accepts only increasing request numbers from
 * each client.
 */
import { decodeState } from "../crdt/crdt.ts";
import { type Clock, CrdtError, type UpdateId } from "../crdt/index.ts";
import { countsOf } from "../crdt/replication/observation.ts";
import type { Address, DatagramSocket, Host } from "../../sim/host.ts";
import type { Backend, PreparedUpdate, Outcomes, ReplicationOptions } from "./backend.ts";
import { bootIdOf } from "../kit/boot-ids.ts";
import { openLarge } from "../kit/large-datagrams.ts";
import type { StoreCall } from "./kind.ts";
import { nameOfCommand, storeCodec, type StoreMessage, type StoreReply, type StoreRequest } from "./protocol.ts";

export type StoreOptions = ReplicationOptions & {
  readonly clientPort: number;
  /** If set, the store replaces its state by the result of encoding and decoding it, after every this many changes. */
  readonly decodePeriod?: number;
  /** The initial value of the logical clocks, to simulate a long-lived system. Default: 0. */
  readonly clockStart?: number;
  /** Called once the replica has started, before the store serves any client. */
  readonly onStart?: (backend: Backend) => void;
};

/**
 * A record that a store publishes as the observation "crdt-store", for each boot, update, declined call,
 * acknowledgement and read.
 */
export type StoreRecord =
  | {
      readonly kind: "boot";
      readonly held: Clock;
      readonly join: Backend["join"];
      readonly decode: (state: Uint8Array) => unknown;
    }
  | {
      readonly kind: "update";
      readonly id: UpdateId;
      /** The id of the client request that caused the update. */
      readonly command: string;
      readonly call: StoreCall;
      readonly told: unknown;
      /**
       * The updates that the call's read context had seen. The update removes only those. Null if the call had no
       * context, so that it applies to all updates in `held`.
       */
      readonly observed: unknown;
      /** The version vector of the object just before the update. */
      readonly held: Clock;
      readonly copies: number;
    }
  /** A call that made no update, because it was a no-op or was refused. */
  | {
      readonly kind: "declined";
      readonly actor: string;
      readonly call: StoreCall;
      readonly observed: unknown;
      readonly held: Clock;
      readonly error: string | null;
    }
  /** The store has acknowledged an update, which is now durable locally and on as many peers as the call required. */
  | { readonly kind: "acknowledged"; readonly id: UpdateId }
  | {
      readonly kind: "read";
      readonly held: Clock;
      readonly value: unknown;
      readonly state: string;
      readonly trimmed: string;
      /** Returns the encoded state. It reads the current state, so a listener must call it immediately. */
      readonly encoded: Backend["encoded"];
    };

type Answer = (reply: Omit<StoreReply, "request" | "boot" | "client">) => void;

/** Opens the client port, and serves updates and reads from `backend`. */
export function serveStore(host: Host, backend: Backend, { clientPort, onStart }: StoreOptions): void {
  onStart?.(backend);
  const decode = (state: Uint8Array): unknown => decodeState(backend.service.type, state);
  observe(host, () => ({ kind: "boot", held: backend.held(), join: backend.join, decode }));
  new Store(host, backend, clientPort);
}

class Store {
  readonly #host: Host;
  readonly #backend: Backend;
  readonly #socket: DatagramSocket<StoreMessage>;
  /**
   * The number of the last update request from each client boot. An update request whose number is not higher is
   * dropped as a duplicate.
   */
  readonly #started: Map<string, number> = new Map();

  constructor(host: Host, backend: Backend, clientPort: number) {
    this.#host = host;
    this.#backend = backend;
    this.#socket = openLarge(host, {
      port: clientPort,
      codec: storeCodec,
      onMessage: (message, from) => this.#serve(message as StoreRequest, from),
    });
  }

  get #boot(): number {
    return bootIdOf(this.#host);
  }

  async #serve(message: StoreRequest, from: Address): Promise<void> {
    const { request, client } = message;
    const answer: Answer = (reply) => this.#socket.send(from, { ...reply, request, client, boot: this.#boot });
    const command = nameOfCommand(message);
    if (message.boot !== this.#boot) answer({ type: "moved", command });
    else if (message.type === "update") await this.#update(message, answer);
    else answer({ ...this.#read(message.type === "read"), command });
  }

  async #update(request: StoreRequest, answer: Answer): Promise<void> {
    if (request.request <= (this.#started.get(request.client) ?? 0)) return;
    this.#started.set(request.client, request.request);
    const { call, copies = 0 } = request;
    if (call === undefined) return;
    const command = nameOfCommand(request);
    let made: PreparedUpdate | null = null;
    const observed = call.context?.held ?? null;
    const outcomes: Outcomes = {
      made: (update) => {
        made = update;
        observe(this.#host, () => ({ kind: "update", ...update, command, call, observed, copies }));
      },
      declined: (declined) => observe(this.#host, () => ({ kind: "declined", ...declined, call, observed })),
    };
    let id: UpdateId | null;
    try {
      id = await this.#backend.update(call, copies, outcomes);
    } catch (error) {
      if (!(error instanceof CrdtError)) throw error;
      return answer({ type: "refused", command, error: error.code });
    }
    if (id === null) return answer({ type: "nothing", command, id: null });
    const { told, held } = made as unknown as PreparedUpdate; // `id` is not null, so `outcomes.made` was called.
    observe(this.#host, () => ({ kind: "acknowledged", id }));
    answer({ type: "done", id: [id.actor, id.sequence], command, told, held: countsOf(held) });
  }

  #read(isWhole: boolean): Omit<StoreReply, "request" | "boot" | "client" | "command"> {
    const held = this.#backend.held();
    if (!isWhole) return { type: "done", held: countsOf(held) };
    const value = this.#backend.show();
    const state = this.#backend.digest();
    const trimmed = this.#backend.trimmed();
    const { encoded } = this.#backend;
    const context = this.#backend.context();
    observe(this.#host, () => ({ kind: "read", held, value, state, trimmed, encoded }));
    const found = { held: countsOf(held), value, state, trimmed };
    return { type: "done", ...found, ...(context === null ? {} : { context }) };
  }
}

function observe(host: Host, record: () => StoreRecord): void {
  host.observe("crdt-store", record);
}
