/**
 * The client of the etcd store. It finds a member that can serve a request, and reports whether the request succeeded,
 * was refused or has an unknown outcome.
 *
 * Like etcd's own clients, it retries reads, and requests that a member refused without effect. A write whose response
 * is lost may have taken effect, so it is retried only within a session (sessions.ts). The client sends one request at
 * a time, on one connection.
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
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
  /**
   * How long to wait for a member to connect or respond before trying the next one. A write without a session cannot be
   * retried, and waits until the request's deadline.
   */
  readonly attemptTimeoutUs: number;
  /** Total time allowed for a request, including all retries. */
  readonly requestTimeoutUs: number;
  /** Upper bound of the random pause before a retry. */
  readonly backoffUsMax: number;
  /**
   * Minimum time to live of a session, in seconds. It grows while commands are slow. The client opens a new session
   * when one expires. If absent or 0, the client uses no sessions.
   */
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
  /**
   * The request had no effect, and never will. `error` is null if the last attempt got no refusal, for example because
   * no member was reachable.
   */
  | { readonly kind: "refused"; readonly error: EtcdError | null }
  /** The request may have taken effect, or may still do so. */
  | { readonly kind: "unknown" };

/** The parts of a request that stay the same across its attempts. */
type Request = { readonly method: Method; readonly body: Bytes; readonly isRead: boolean; readonly deadlineUs: number };

const COMMANDS_PER_SESSION_MIN = 4;

/** The methods that produce exactly one log command, and can therefore be part of a session. */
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
  /** Index in `servers` of the member that gets the next request. */
  #target: number;
  /** Index in `servers` of the member used for the last watch or stream. */
  #streamTarget: number;
  #link: Link | null = null;
  #nextId = 1;
  /**
   * The adaptive timeout for one attempt of a command that may be retried. Each retry adds a log entry, so the value
   * carries over between requests. Resetting it for each request would keep a slow cluster overloaded.
   */
  #commandUs: number;
  /** The current session, with the sequence number of its last request. Null if none is open. */
  #session: Session | null = null;

  constructor(host: Host, options: EtcdClientOptions) {
    refuseUnknown("EtcdClient", options, { names: "servers settings onAttempt" });
    refuseUnknown("options.settings", options.settings, {
      names: "attemptTimeoutUs requestTimeoutUs backoffUsMax sessionTtl",
    });
    this.#host = host;
    this.#options = options;
    this.#commandUs = options.settings.attemptTimeoutUs;
    this.#target = host.random.below(options.servers.length);
    this.#streamTarget = this.#target;
  }

  /**
   * Sends a request, retrying where that is safe, and resolves with its outcome. Never rejects. If `server` is given,
   * only the member at that index in `servers` is used.
   */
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
      // An alarm may refuse the session's lease but allow the request. The request is then sent without a session, and
      // is not retried if its response is lost.
      this.#session = last === null ? null : { ...last, sequence: last.sequence + 1 };
      const outcome = await this.#ask(request, this.#session, server);
      if (outcome.kind !== "refused" || outcome.error?.reason !== "no-session") return outcome;
      this.#session = null;
    }
  }

  async #openSession(ttlMin: number, deadlineUs: number): Promise<Session | null> {
    // Make the session last for several commands. Each session adds a grant, a revocation and a refused command to the
    // log. If sessions expired after one command or none, this overhead would crowd out all other work in a slow
    // cluster.
    const TTL = Math.max(ttlMin, Math.floor((COMMANDS_PER_SESSION_MIN * this.#commandUs) / 1_000_000));
    const body = encodeBytes("LeaseGrantRequest", { ID: "0", TTL });
    // The grant is as safe to retry as a read, because a lease whose response was lost simply expires.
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

  /**
   * Opens a response stream on a new connection to any member. Resolves with null if it cannot connect. A refusal
   * closes the stream.
   */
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
   * Opens a watch on a new connection to any member, or resolves with null if it cannot connect. The watch lasts until
   * the connection fails or is closed. To resume without gaps or duplicates, start a new watch at the revision after
   * the last event.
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

  /**
   * Connects to the members in round-robin order. A random choice could pick partitioned or removed members many times
   * in a row.
   */
  #openStream(): Promise<Link | null> {
    this.#streamTarget = (this.#streamTarget + 1) % this.#options.servers.length;
    return this.#open(this.#streamTarget);
  }

  #open(server: number): Promise<Link | null> {
    const { servers, settings } = this.#options;
    return Link.open(this.#host, servers[server]!.address, settings.attemptTimeoutUs); // the index is below the length
  }

  /**
   * Closes the connection and selects the next member to try: the leader named in the response, or else the next in the
   * list.
   */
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
  /** Requests cancellation of the watch. The member sends nothing more after its response with `canceled`. */
  cancel(): void;
  close(): void;
};

/** True if the refusal is transient, so that a retry may succeed at another member or a moment later. */
function isRepeatable({ reason }: EtcdError): boolean {
  return ["not-the-leader", "leader-changed", "timeout", "too-many-requests"].includes(reason);
}
