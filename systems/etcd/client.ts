/**
 * The client of the etcd store: finds a member that can answer, and says honestly what it knows of a request's fate.
 *
 * As etcd's own clients do, it repeats what only reads, and what a member has refused without effect. A change whose
 * answer is lost may have happened, and is repeated only within a session (sessions.ts).
 * One request at a time, on one connection.
 */
import type { EtcdAttempt } from "../../checkers/etcd/record.ts";
import type { Address, Host } from "../../sim/host.ts";
import type { NodeId } from "../raft/message.ts";
import type { Bytes } from "./bytes.ts";
import { type EtcdError, refusalOf } from "./errors.ts";
import { METHODS, type Method, type RequestOf, type ResponseOf } from "./handler.ts";
import { Link, type WireResponse } from "./link.ts";
import { make, type Message } from "./messages.ts";
import { decodeBytes, encodeBytes } from "./protobuf.ts";
import type { Session } from "./sessions.ts";
import { STREAMS, type StreamMethod, type StreamRequest, type StreamResponse } from "./streams.ts";
import { isReadOnly } from "./txn.ts";

export type EtcdClientSettings = {
  /** A member that has not answered for this long is left for the next. */
  readonly attemptTimeoutUs: number;
  /** A request without an answer for this long is over. */
  readonly requestTimeoutUs: number;
  /** Pause before the next attempt: a random time up to this. */
  readonly backoffUsMax: number;
  /** Seconds that a session lives, more while commands are slow; the next one is opened as needed. Absent or 0: no sessions. */
  readonly sessionTtl?: number;
};

export type EtcdClientOptions = {
  readonly servers: readonly { readonly id: NodeId; readonly address: Address }[];
  readonly settings: EtcdClientSettings;
  /** Called after each attempt, for metrics and checks. */
  readonly onAttempt?: (attempt: EtcdAttempt) => void;
};

export type Outcome<T> =
  | { readonly kind: "answered"; readonly response: T }
  /** It had no effect, and never will. `error` is null where no member could be asked. */
  | { readonly kind: "refused"; readonly error: EtcdError | null }
  /** It may have happened, or may happen yet. */
  | { readonly kind: "unknown" };

/** Between its attempts a request keeps these. */
type Request = { readonly method: Method; readonly body: Bytes; readonly isRead: boolean; readonly deadlineUs: number };

const COMMANDS_PER_SESSION_MIN = 4;

/** Those that are one command each, and so can be part of a session. */
const COMMANDS: readonly Method[] = [
  "kv/put",
  "kv/deleterange",
  "kv/txn",
  "kv/compaction",
  "lease/grant",
  "lease/revoke",
];

const READS: readonly Method[] = [
  "kv/range",
  "lease/timetolive",
  "lease/leases",
  "lease/keepalive",
  "maintenance/hashkv",
  "maintenance/status",
  "maintenance/hash",
  "cluster/member/list",
];

export class EtcdClient {
  readonly #host: Host;
  readonly #options: EtcdClientOptions;
  /** Index of the member to ask next. */
  #target: number;
  /** Index of the member of the last watch or stream. */
  #streamTarget: number;
  #link: Link | null = null;
  #nextId = 1;
  /**
   * How long an attempt of a command that may be repeated is waited for. Each repetition is one more entry of the log, so
   * this outlives the request: clients that began each one afresh would keep a slow group overloaded.
   */
  #commandUs: number;
  /** With the sequence number of the last request. */
  #session: Session | null = null;

  constructor(host: Host, options: EtcdClientOptions) {
    this.#host = host;
    this.#options = options;
    this.#commandUs = options.settings.attemptTimeoutUs;
    this.#target = host.random.below(options.servers.length);
    this.#streamTarget = this.#target;
  }

  /** Never rejects. `server`: ask this member alone, by its place in the list. */
  async call<M extends Method>(
    method: M,
    fields: Partial<RequestOf<M>>,
    server?: number,
  ): Promise<Outcome<ResponseOf<M>>> {
    const { clock } = this.#host;
    const [asked, answered] = METHODS[method];
    const request = make(asked, fields as Partial<Message<typeof asked>>);
    const isRead = READS.includes(method) || (method === "kv/txn" && isReadOnly(request as Message<"TxnRequest">));
    const body = encodeBytes(asked, request);
    const deadlineUs = clock.monotonicUs() + this.#options.settings.requestTimeoutUs;
    const outcome = await this.#askInSession({ method, body, isRead, deadlineUs }, server);
    if (outcome.kind !== "answered") return outcome;
    return { kind: "answered", response: decodeBytes(answered, outcome.response) as ResponseOf<M> };
  }

  async #askInSession(request: Request, server: number | undefined): Promise<Outcome<Bytes>> {
    const { sessionTtl: TTL = 0 } = this.#options.settings;
    if (TTL === 0 || request.isRead || !COMMANDS.includes(request.method))
      return await this.#ask(request, null, server);
    for (;;) {
      const last = this.#session ?? (await this.#openSession(TTL, request.deadlineUs));
      // An alarm may refuse the lease, and allow the request. Without a session it is not repeated.
      this.#session = last === null ? null : { ...last, sequence: last.sequence + 1 };
      const outcome = await this.#ask(request, this.#session, server);
      if (outcome.kind !== "refused" || outcome.error?.reason !== "no-session") return outcome;
      this.#session = null;
    }
  }

  async #openSession(ttlMin: number, deadlineUs: number): Promise<Session | null> {
    // Each session costs the log a grant, a revocation and a refused command. Were it to end after one command or none, a
    // slow log would get slower, until it carried nothing else.
    const TTL = Math.max(ttlMin, Math.floor((COMMANDS_PER_SESSION_MIN * this.#commandUs) / 1_000_000));
    const body = encodeBytes("LeaseGrantRequest", { ID: "0", TTL });
    // Repeated as a read is: a lease that nobody has heard of ends by itself.
    const outcome = await this.#ask({ method: "lease/grant", body, isRead: true, deadlineUs }, null, undefined);
    if (outcome.kind !== "answered") return null;
    return { lease: decodeBytes("LeaseGrantResponse", outcome.response).ID, sequence: 0 };
  }

  async #ask(request: Request, session: Session | null, server: number | undefined): Promise<Outcome<Bytes>> {
    const { method, body, isRead, deadlineUs } = request;
    const { clock, timers, random } = this.#host;
    const { attemptTimeoutUs, requestTimeoutUs, backoffUsMax } = this.#options.settings;
    const isCommand = session !== null || method === "lease/grant";
    let refusal: EtcdError | null = null;
    let mayHaveHappened = false;
    while (clock.monotonicUs() < deadlineUs) {
      const link = await this.#connect(server);
      const attemptUs = isCommand ? this.#commandUs : attemptTimeoutUs;
      const patienceUs = isRead || session !== null ? attemptUs : requestTimeoutUs;
      const askedUs = clock.monotonicUs();
      const timeoutUs = Math.min(patienceUs, Math.max(1, deadlineUs - askedUs));
      const response = (await link?.ask({ id: this.#nextId++, method, body, session }, timeoutUs)) ?? null;
      this.#options.onAttempt?.({
        method,
        server: this.#target + 1,
        hasSession: session !== null,
        waitedUs: link === null ? null : clock.monotonicUs() - askedUs,
        error: response?.error ?? null,
        leader: response?.leader ?? 0,
      });
      if (isCommand && link !== null && (response === null || response.error === "")) {
        const neededUs = response === null ? this.#commandUs : clock.monotonicUs() - askedUs;
        this.#commandUs = Math.min(requestTimeoutUs, Math.max(attemptTimeoutUs, 2 * neededUs));
      }
      if (response?.error === "") return { kind: "answered", response: response.body };
      if (link !== null) {
        refusal = response === null ? null : refusalOf(response.error);
        if (refusal !== null) this.#host.mark(`etcd.refused.${refusal.reason}`);
        if (refusal !== null && !isRepeatable(refusal)) break;
        mayHaveHappened ||= !isRead && (refusal === null || refusal.reason === "timeout");
      }
      this.#leave(response);
      if (mayHaveHappened && session === null) break;
      await timers.sleep(random.between(1, backoffUsMax));
    }
    return mayHaveHappened ? { kind: "unknown" } : { kind: "refused", error: refusal };
  }

  /** On a connection of its own, to any member; null without one. A refusal closes it. */
  async stream<M extends StreamMethod>(
    method: M,
    request: StreamRequest<M>,
    onResponse: (response: StreamResponse<M>) => void,
    onClose: () => void,
  ): Promise<{ close(): void } | null> {
    const [asked, answered] = STREAMS[method];
    const link = await this.#openStream();
    if (link === null) return null;
    link.onPush = ({ body, error }) =>
      error === "" ? onResponse(decodeBytes(answered, body) as StreamResponse<M>) : link.close();
    link.onClose = onClose;
    link.send({ id: 0, method, body: encodeBytes(asked, request as Message<typeof asked>), session: null });
    return link;
  }

  /**
   * Watches on a connection of its own, to any member, until it breaks or is closed. Whoever goes on after that begins
   * at the revision after the last event: nothing is missed, and nothing comes twice.
   */
  async watch(
    create: Partial<Message<"WatchCreateRequest">>,
    onResponse: (response: Message<"WatchResponse">) => void,
    onClose: () => void,
  ): Promise<Watch | null> {
    const link = await this.#openStream();
    if (link === null) return null;
    let watch_id = 0;
    link.onPush = ({ body }) => {
      const response = decodeBytes("WatchResponse", body);
      if (response.created) ({ watch_id } = response);
      onResponse(response);
    };
    link.onClose = onClose;
    const send = (request: Partial<Message<"WatchRequest">>): void =>
      link.send({
        id: 0,
        method: "watch",
        body: encodeBytes("WatchRequest", make("WatchRequest", request)),
        session: null,
      });
    send({ create_request: make("WatchCreateRequest", create) });
    return {
      requestProgress: () => send({ progress_request: {} }),
      cancel: () => send({ cancel_request: { watch_id } }),
      close: () => link.close(),
    };
  }

  async #connect(server: number = this.#target): Promise<Link | null> {
    if (server !== this.#target) this.#leave(null);
    this.#target = server;
    if (this.#link !== null && !this.#link.isClosed) return this.#link;
    this.#link = await this.#open(server);
    return this.#link;
  }

  /** Members take turns: drawn each time, those that are cut off or removed might come up many times in a row. */
  #openStream(): Promise<Link | null> {
    this.#streamTarget = (this.#streamTarget + 1) % this.#options.servers.length;
    return this.#open(this.#streamTarget);
  }

  #open(server: number): Promise<Link | null> {
    const { servers, settings } = this.#options;
    return Link.open(this.#host, servers[server]!.address, settings.attemptTimeoutUs); // below the length
  }

  /** Turns to the leader that the member named, else to the next member. */
  #leave(response: WireResponse | null): void {
    const { servers } = this.#options;
    this.#link?.close();
    this.#link = null;
    const named = response === null ? -1 : servers.findIndex(({ id }) => id === response.leader);
    this.#target = named === -1 || named === this.#target ? (this.#target + 1) % servers.length : named;
  }
}

export type Watch = {
  requestProgress(): void;
  /** Once the member has answered (`canceled`), it sends nothing more. */
  cancel(): void;
  close(): void;
};

/** Another member, or the same a moment later, may answer. */
function isRepeatable({ reason }: EtcdError): boolean {
  return ["not-the-leader", "leader-changed", "timeout", "too-many-requests"].includes(reason);
}
