/**
 * The KV store's client. It finds the leader, retries, and reports each operation as `ok`, `fail` or `info` (unknown).
 *
 * A write keeps its session and sequence number across attempts, so it takes effect at most once. It is `fail` only if
 * no attempt was sent, because the network may duplicate even a refused attempt and deliver it to a leader later. A
 * read without a reply is `fail`, since it has no effect. A client runs one operation at a time, like a process in
 * Jepsen.
 */
import type { Address, DatagramSocket, Host, HostRandom, Timer } from "../../sim/host.ts";
import type { NodeId } from "../raft/message.ts";
import type { Write } from "./command.ts";
import { type KvOperation, type Outcome, refuseOperation } from "./operation.ts";
import type { KvClientSettings } from "./options.ts";
import { type KvMessage, type KvReply, type KvRequest, kvCodec, subjectKey, subjectOf } from "./protocol.ts";
import { datagrams, type KvTransport } from "./transport.ts";

/** Name of the property that is violated if a server replies to one command with the result of another. */
export const ANSWER_PROPERTY = "kv.answer-names-its-command" as const;

/** The options of `createKvClient`. */
export type KvClientOptions = {
  /** The servers of the store, each with its member id and the address of its client port. */
  readonly servers: readonly { readonly id: NodeId; readonly address: Address }[];
  /** The client's timeouts and retries. Start from `KV_CLIENT_DEFAULTS`. */
  readonly settings: KvClientSettings;
  /** The random stream that chooses the first server to try and the backoff times. Default: `host.random`. */
  readonly random?: HostRandom;
  /** How the client reaches the servers. Default: datagrams. */
  readonly transport?: KvTransport;
};

/** A client of the KV store. It finds the leader, and retries each operation until it succeeds or times out. */
export type KvClient = {
  /**
   * Performs one operation, and reports failures in its outcome. Rejects only with RangeError, if another operation is
   * in progress.
   */
  invoke(operation: KvOperation): Promise<Outcome>;
  /**
   * Asks the leader to transfer its leadership to the member `to`. Rejects only with RangeError, if another operation
   * is in progress.
   */
  transferLeadership(to: NodeId): Promise<TransferOutcome>;
  /** Closes the client's port, and ends an operation in progress. Later operations fail. */
  close(): void;
};

/**
 * The result of a request for a leadership transfer. `started`: the leader has begun the transfer. `leads-already`: the
 * target is the leader. `no-answer`: no leader accepted the request in time.
 */
export type TransferOutcome = "started" | "leads-already" | "no-answer";

/** Creates a client of the KV store, which opens its own port on the host. */
export function createKvClient(host: Host, options: KvClientOptions): KvClient {
  return new Client(host, options);
}

/**
 * Size of the range of request numbers that each boot of a host gets. Boots use different ranges, because a reply can
 * arrive after a restart.
 */
const REQUESTS_MAX = 0x1_0000_0000;
const BOOTS_MAX = 0x1_0000;

/**
 * The key under which a closed client stores its next request number on `host.net`. A later client continues from
 * there, because it may get the same port and receive late replies.
 */
const FIRST_UNUSED = Symbol.for("seedbed.kv.first-unused");
const firstUnusedOn = ({ net }: Host): number => Reflect.get(net, FIRST_UNUSED) ?? 0;

type Waiting = { readonly request: KvRequest; readonly answer: (reply: KvReply | null) => void; readonly timer: Timer };

/** The deadline of one operation, and the number of attempts that it has left. */
type Budget = { readonly deadlineUs: number; attemptsLeft: number };

class Client implements KvClient {
  readonly #host: Host;
  readonly #options: KvClientOptions;
  readonly #random: HostRandom;
  readonly #socket: DatagramSocket<KvMessage>;
  #nextRequest: number;
  #waiting: Waiting | null = null;
  #isBusy = false;
  #isClosed = false;
  /** The index of the server to try next, which is the presumed leader. */
  #target: number;
  /** The number of consecutive attempts to which the current server has not replied. */
  #timeouts = 0;
  /** The id of the client's session, or 0 if it has none yet or the session has expired. */
  #session = 0;
  #sequence = 0;

  constructor(host: Host, options: KvClientOptions) {
    this.#host = host;
    this.#options = options;
    this.#random = options.random ?? host.random;
    this.#nextRequest = Math.max((host.boot.incarnation % BOOTS_MAX) * REQUESTS_MAX + 1, firstUnusedOn(host));
    this.#target = this.#random.below(options.servers.length);
    this.#socket = (options.transport ?? datagrams)(host, {
      port: 0,
      codec: kvCodec,
      onMessage: (message) => this.#onMessage(message),
    });
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#socket.close();
    this.#endAttempt(null);
    const host = this.#host;
    Reflect.set(host.net, FIRST_UNUSED, Math.max(this.#nextRequest, firstUnusedOn(host)));
  }

  async invoke(operation: KvOperation): Promise<Outcome> {
    const budget = this.#begin();
    const outcome = operation.f === "get" ? await this.#get(operation, budget) : await this.#write(operation, budget);
    this.#isBusy = false;
    return this.#isClosed && outcome.type !== "ok" ? { type: outcome.type, error: "the client is closed" } : outcome;
  }

  async transferLeadership(to: NodeId): Promise<TransferOutcome> {
    const budget = this.#begin();
    let outcome: TransferOutcome = "no-answer";
    while (outcome === "no-answer" && this.#hasBudget(budget)) {
      const reply = await this.#sendAttempt({ kind: "transfer", request: this.#nextRequest++, to }, budget);
      if (reply?.status === "ok") outcome = "started";
      else if (reply?.status === "not-leader" && reply.leader === to) outcome = "leads-already";
      else await this.#prepareRetry(reply);
    }
    this.#isBusy = false;
    return outcome;
  }

  #begin(): Budget {
    if (this.#isBusy)
      throw new RangeError(
        "The client already has an operation in progress. Give each concurrent caller its own client.",
      );
    this.#isBusy = true;
    const { operationTimeoutUs, attemptsMax } = this.#options.settings;
    return { deadlineUs: this.#host.clock.monotonicUs() + operationTimeoutUs, attemptsLeft: attemptsMax };
  }

  async #get(operation: KvOperation & { readonly f: "get" }, budget: Budget): Promise<Outcome> {
    const { key, isStaleOk = false } = operation;
    const isAnyServer = isStaleOk || this.#options.settings.readsFromAnyServer;
    while (this.#hasBudget(budget)) {
      const target = isAnyServer ? this.#random.below(this.#options.servers.length) : this.#target;
      // Each attempt has a new request number, and the server obtains a new read index for it.
      const reply = await this.#sendAttempt(
        { kind: "get", request: this.#nextRequest++, key, isStaleOk },
        budget,
        target,
      );
      if (reply?.status === "ok") return { type: "ok", value: reply.value };
      if (!isAnyServer) await this.#prepareRetry(reply);
      else if (reply !== null) await this.#pause();
    }
    return { type: "fail", error: "no answer in time" };
  }

  async #write(write: Write, budget: Budget): Promise<Outcome> {
    if (this.#session === 0 && !(await this.#register(budget)))
      return { type: "fail", error: "no session: nothing was sent" };
    const session = this.#session;
    this.#sequence += 1;
    const sequence = this.#sequence;
    let wasSent = false;
    while (this.#hasBudget(budget)) {
      const request = this.#nextRequest++;
      if (wasSent) this.#host.mark("kv.write-retried");
      wasSent = true;
      const reply = await this.#sendAttempt({ kind: "write", request, session, sequence, write }, budget);
      if (reply?.status === "ok") return okOfWrite(write, reply);
      if (reply?.status === "unknown-session") {
        this.#session = 0;
        return { type: "info", error: "the session expired" };
      }
      if (reply?.status === "stale-sequence")
        return { type: "info", error: "a later command of the session was applied" };
      await this.#prepareRetry(reply);
    }
    return wasSent ? { type: "info", error: "no answer in time" } : { type: "fail", error: "no time left to send it" };
  }

  async #register(budget: Budget): Promise<boolean> {
    const registration = this.#nextRequest;
    while (this.#hasBudget(budget)) {
      const reply = await this.#sendAttempt({ kind: "register", request: this.#nextRequest++, registration }, budget);
      if (reply?.status === "ok") {
        this.#session = reply.session;
        this.#sequence = 0;
        return true;
      }
      await this.#prepareRetry(reply);
    }
    return false;
  }

  #hasBudget(budget: Budget): boolean {
    return !this.#isClosed && budget.attemptsLeft > 0 && this.#host.clock.monotonicUs() < budget.deadlineUs;
  }

  /** Sends one attempt, and resolves with the reply, or with null after a timeout. */
  #sendAttempt(request: KvRequest, budget: Budget, target: number = this.#target): Promise<KvReply | null> {
    budget.attemptsLeft -= 1;
    const leftUs = budget.deadlineUs - this.#host.clock.monotonicUs();
    const timeoutUs = Math.max(1, Math.min(this.#options.settings.attemptTimeoutUs, leftUs));
    const server = this.#options.servers[target]!; // `target` is always a valid index.
    return new Promise((answer) => {
      const timer = this.#host.timers.after(timeoutUs, () => this.#endAttempt(null));
      this.#waiting = { request, answer, timer };
      this.#socket.send(server.address, request);
    });
  }

  #onMessage(message: KvMessage): void {
    if (message.kind !== "reply" || this.#waiting === null) return;
    const { request } = this.#waiting;
    if (message.request === request.request && this.#isResultOf(request, message)) this.#endAttempt(message);
  }

  /**
   * Returns true if the reply is for the command in `request`. A matching request number is not enough: a reply with
   * the result of another command violates `ANSWER_PROPERTY`, and is ignored.
   */
  #isResultOf(request: KvRequest, { status, subject }: KvReply): boolean {
    if (status === "not-leader" || status === "retry") return true;
    const asked = subjectKey(subjectOf(request, this.#socket.address));
    const answered = subject === null ? "nothing" : subjectKey(subject);
    this.#host.always(answered === asked, ANSWER_PROPERTY, () => ({ asked, answered, status }));
    return answered === asked;
  }

  #endAttempt(reply: KvReply | null): void {
    const waiting = this.#waiting;
    this.#waiting = null;
    if (reply !== null) this.#timeouts = 0;
    waiting?.timer.cancel();
    waiting?.answer(reply);
  }

  /**
   * Chooses the server for the next attempt. It follows the reply's hint about the leader, and otherwise moves to the
   * next server, except after "retry" or within `patienceUs`. It backs off after a reply that names no other leader.
   */
  async #prepareRetry(reply: KvReply | null): Promise<void> {
    const { servers, settings } = this.#options;
    if (reply === null && ++this.#timeouts * settings.attemptTimeoutUs < settings.patienceUs) return;
    this.#timeouts = 0;
    const named = reply === null ? -1 : servers.findIndex(({ id }) => id === reply.leader);
    if (named !== -1 && named !== this.#target) {
      this.#target = named;
      return;
    }
    if (reply?.status !== "retry") this.#target = (this.#target + 1) % servers.length;
    if (reply !== null) await this.#pause();
  }

  #pause(): Promise<void> {
    return this.#host.timers.sleep(this.#random.between(1, this.#options.settings.backoffUsMax));
  }
}

function okOfWrite(write: Write, reply: KvReply): Outcome {
  if (write.f === "put" || write.f === "delete") return { type: "ok", value: null };
  return write.f === "cas"
    ? { type: "ok", value: null, result: reply.isSwapped }
    : refuseOperation(write, "the client");
}
