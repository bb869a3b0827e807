/**
 * A store: one replica of one CRDT, served to clients. Updates and reads are local; replicas tell each other in the
 * background.
 *
 * Every answer names the update that was made and says what the replica held. A request is done at most once: it names
 * the boot that it means, and within a boot each client's requests count up.
 */
import { decodeState } from "../crdt/crdt.ts";
import { type Clock, CrdtError, type UpdateId } from "../crdt/index.ts";
import { countsOf } from "../crdt/replication/observation.ts";
import type { Address, DatagramSocket, Host } from "../../sim/host.ts";
import type { Backend, PreparedUpdate, Outcomes, ReplicationOptions } from "./backend.ts";
import { openLarge } from "../kit/large-datagrams.ts";
import type { StoreCall } from "./kind.ts";
import { nameOfCommand, storeCodec, type StoreMessage, type StoreReply, type StoreRequest } from "./protocol.ts";

export type StoreOptions = ReplicationOptions & {
  readonly clientPort: number;
  /** A state continues from its decoded encoding after this many changes. Absent: never. */
  readonly decodePeriod?: number;
  /** Logical clocks start at this value, as after a long life. Default: 0. */
  readonly clockStart?: number;
  /** Called when the replica runs, before any client is served. */
  readonly onStart?: (backend: Backend) => void;
};

/** Observed as "crdt-store": every step that says what is held, what was promised and what was shown. */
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
      /** The request that asked for it. */
      readonly command: string;
      readonly call: StoreCall;
      readonly told: unknown;
      /** What the context of the call had seen: the update takes away nothing else. Null: all that was held. */
      readonly observed: unknown;
      /** Before the update. */
      readonly held: Clock;
      readonly copies: number;
    }
  /** No update was made: there was nothing to do, or the call was refused. */
  | {
      readonly kind: "declined";
      readonly actor: string;
      readonly call: StoreCall;
      readonly observed: unknown;
      readonly held: Clock;
      readonly error: string | null;
    }
  /** Durable here and at as many other replicas as the call asked for. */
  | { readonly kind: "acknowledged"; readonly id: UpdateId }
  | {
      readonly kind: "read";
      readonly held: Clock;
      readonly value: unknown;
      readonly state: string;
      readonly trimmed: string;
      /** The whole state, for who asks at once. */
      readonly encoded: Backend["encoded"];
    };

type Answer = (reply: Omit<StoreReply, "request" | "boot" | "client">) => void;

/** Serves what a backend holds to clients. */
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
  /** The last update request of each boot of a client: what comes again is dropped. */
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
    return this.#host.boot.incarnation;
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
    const { told, held } = made as unknown as PreparedUpdate; // it has an id, so the update was made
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
