/**
 * Performs the operations of a KV client, one at a time. A requester finds the leader, retries, and reports each
 * operation as `ok`, `fail` or `info` (unknown).
 *
 * A write keeps its session and sequence number across attempts, so it takes effect at most once. It is `fail` only if
 * no attempt was sent, because the network may duplicate even a refused attempt and deliver it to a leader later. A
 * read without a reply is `fail`, since it has no effect.
 */
import type { Host, Timer } from "../../sim/host.ts";
import { type Attempt, AttemptTimeout } from "./attempt-timeout.ts";
import { sizeOfWrite, type Write, withValues } from "./command.ts";
import type { KvOperation, Outcome } from "./operation.ts";
import type { KvSettings } from "./options.ts";
import type { KvMessage, KvReply, KvRequest } from "./protocol.ts";
import { CHEAP_REQUEST_BYTES, type Channel, dialStreams, sendDatagrams } from "./transport.ts";
import { textOfValue, valueOfText } from "./value.ts";

/** The position in `members` of the presumed leader, which is tried next. A client's requesters share one target. */
export type Target = { position: number };

/** The end of an attempt: a reply, no reply in time, or a failed connection. */
type Answer = KvReply | "silence" | "disconnected";
type Waiting = {
  readonly request: number;
  readonly attempt: Attempt;
  readonly answer: (answer: Answer) => void;
  readonly timer: Timer;
};

/** Maximum of the random pause before a retry when no leader is known. */
const BACKOFF_US_MAX = 50_000;
/** A requester's first request number is a random 32-bit number times this factor, so it has up to 47 bits. */
const REQUEST_STRIDE = 0x8000;

export class Requester {
  readonly #host: Host;
  readonly #settings: KvSettings;
  readonly #target: Target;
  readonly #channel: Channel;
  /** Adapts the timeout of each attempt. Null if the options give a fixed timeout. */
  readonly #timeout: AttemptTimeout | null;
  /**
   * The number of the next request. The first number is random, because a reply to an earlier user of the same port may
   * still arrive.
   */
  #nextRequest: number;
  #waiting: Waiting | null = null;
  #deadlineUs = 0;
  /**
   * Limits how often "not-leader" replies cause a reconnect. Before this time, such a reply is no reason to reconnect,
   * unless it names the addressed server as the leader.
   */
  #reconnectUs = 0;
  #isClosed = false;
  /** The leader's position in `members` according to the latest reply, or -1 if the latest attempt did not succeed. */
  #leaderPosition = -1;
  /** The id of the session, or 0 if there is none yet or the session has expired. */
  #session = 0;
  #sequence = 0;

  constructor(host: Host, settings: KvSettings, target: Target) {
    this.#host = host;
    this.#settings = settings;
    this.#target = target;
    this.#timeout = settings.isAttemptTimeoutFixed ? null : new AttemptTimeout(settings.attemptTimeoutUs);
    this.#nextRequest = host.random.uint32() * REQUEST_STRIDE;
    const open = settings.raft.transport === "datagrams" ? sendDatagrams : dialStreams;
    this.#channel = open(host, (message) => this.#onMessage(message));
  }

  close(): void {
    this.#isClosed = true;
    this.#channel.close();
    this.#endAttempt("silence");
  }

  /** Tries an operation until the monotonic time `deadlineUs`. The previous operation must have ended. */
  perform(operation: KvOperation, deadlineUs: number): Promise<Outcome> {
    this.#deadlineUs = deadlineUs;
    this.#timeout?.beginOperation();
    return operation.f === "get" ? this.#get(operation) : this.#write(withValues(operation, valueOfText));
  }

  async #get({ key, isStaleOk = false }: KvOperation & { readonly f: "get" }): Promise<Outcome> {
    while (this.#hasTime()) {
      // Give each attempt a new request number. The server confirms each attempt as a separate read.
      const request: KvRequest = { kind: "get", request: this.#nextRequest++, key, isStaleOk };
      const reply = await (isStaleOk ? this.#attemptAtAny(request) : this.#attempt(request));
      if (reply?.status === "ok") return { type: "ok", value: reply.value && textOfValue(reply.value) };
    }
    return { type: "fail", error: "no answer in time" };
  }

  async #write(write: Write): Promise<Outcome> {
    if (this.#session === 0 && !(await this.#register()))
      return { type: "fail", error: "no session: nothing was sent" };
    const session = this.#session;
    const sequence = ++this.#sequence;
    let wasSent = false;
    while (this.#hasTime()) {
      // Find the leader before sending a large write, because sending it to the wrong server would waste bandwidth.
      const isGuess = this.#target.position !== this.#leaderPosition;
      if (isGuess && sizeOfWrite(write) > CHEAP_REQUEST_BYTES.value && (await this.#findLeader()) === null) break;
      if (wasSent) this.#host.mark("kv.write-retried");
      wasSent = true;
      const reply = await this.#attempt({ kind: "write", request: this.#nextRequest++, session, sequence, write });
      if (reply?.status === "ok")
        return { type: "ok", value: null, ...(write.f === "cas" && { result: reply.isSwapped }) };
      if (reply?.status === "unknown-session") {
        this.#session = 0;
        return { type: "info", error: "the session expired" };
      }
    }
    return wasSent ? { type: "info", error: "no answer in time" } : { type: "fail", error: "no time left to send it" };
  }

  async #register(): Promise<boolean> {
    const reply = await this.#findLeader();
    if (reply === null) return false;
    this.#session = reply.session;
    this.#sequence = Number(textOfValue(reply.value ?? ""));
    return true;
  }

  /**
   * Asks for a session until the leader replies, and resolves with that reply, or with null if the time is up. The
   * request is small and changes nothing, because a session is created only by its first write.
   */
  async #findLeader(): Promise<KvReply | null> {
    const registration = this.#nextRequest;
    while (this.#hasTime()) {
      const reply = await this.#attempt({ kind: "register", request: this.#nextRequest++, registration });
      if (reply?.status === "ok") return reply;
    }
    return null;
  }

  #hasTime(): boolean {
    return !this.#isClosed && this.#host.clock.monotonicUs() < this.#deadlineUs;
  }

  /**
   * Sends one attempt to the presumed leader, and resolves with the reply or null. If the reply names another leader,
   * the next attempt goes there. After any other failure it goes to the next server, or to the same server if the reply
   * is "retry". The requester then backs off, unless the attempt has timed out.
   */
  async #attempt(request: KvRequest): Promise<KvReply | null> {
    const target = this.#target;
    const { position } = target;
    const count = this.#settings.members.length;
    const answer = await this.#send(request, position);
    this.#reviewConnections(answer, position);
    const reply = typeof answer === "string" ? null : answer;
    this.#leaderPosition = reply?.status === "ok" ? reply.leader - 1 : -1;
    const named = (reply?.leader ?? 0) - 1;
    if (named >= 0 && named < count && named !== position) target.position = named;
    else if (reply?.status !== "ok") {
      // Move on to the next server, unless another requester that shares the target has already changed it.
      if (reply?.status !== "retry" && target.position === position) target.position = (position + 1) % count;
      if (answer !== "silence") await this.#pause();
    }
    return reply;
  }

  async #attemptAtAny(request: KvRequest): Promise<KvReply | null> {
    const count = this.#settings.members.length;
    const drawn = this.#host.random.below(count);
    const position = drawn === this.#timeout?.silentPosition ? (drawn + 1) % count : drawn;
    const answer = await this.#send(request, position);
    this.#reviewConnections(answer, position);
    if (typeof answer !== "string" && answer.status === "ok") return answer;
    if (answer !== "silence") await this.#pause();
    return null;
  }

  /**
   * Closes the connections if reconnecting may help. That is so after a timeout, because the connection may be broken.
   * It is also so after "not-leader", because a proxy chooses its backend once per connection. If that reply names the
   * addressed server as the leader, there must be a proxy, and the requester reconnects at once. Otherwise it
   * reconnects at most once per attempt timeout.
   */
  #reviewConnections(answer: Answer, position: number): void {
    const { members, attemptTimeoutUs } = this.#settings;
    if (answer === "disconnected") return;
    // With only one server, keep the connection after a timeout. It may still be sending a large request.
    if (answer === "silence" ? members.length === 1 : answer.status !== "not-leader") return;
    const nowUs = this.#host.clock.monotonicUs();
    if (answer !== "silence" && answer.leader !== position + 1 && nowUs < this.#reconnectUs) return;
    this.#reconnectUs = nowUs + attemptTimeoutUs;
    this.#channel.disconnect?.();
  }

  #send(request: KvRequest, position: number): Promise<Answer> {
    const { members, clientPort: port, attemptTimeoutUs } = this.#settings;
    const attempt = { kind: request.kind, position, sentUs: this.#host.clock.monotonicUs() };
    const leftUs = this.#deadlineUs - attempt.sentUs;
    const timeoutUs = Math.max(1, Math.min(this.#timeout?.of(attempt) ?? attemptTimeoutUs, leftUs));
    return new Promise((answer) => {
      const timer = this.#host.timers.after(timeoutUs, () => this.#endAttempt("silence"));
      this.#waiting = { request: request.request, attempt, answer, timer };
      this.#channel.send({ host: members[position]!, port }, request);
    });
  }

  #onMessage(message: KvMessage | null): void {
    if (message === null) this.#endAttempt("disconnected");
    else if (message.kind === "reply" && message.request === this.#waiting?.request) this.#endAttempt(message);
  }

  #endAttempt(answer: Answer): void {
    const waiting = this.#waiting;
    if (waiting === null) return;
    this.#waiting = null;
    waiting.timer.cancel();
    const { clock } = this.#host;
    if (answer === "silence") this.#timeout?.onSilence(waiting.attempt, clock.monotonicUs());
    else if (answer !== "disconnected" && answer.status === "ok")
      this.#timeout?.onSuccess(waiting.attempt, clock.monotonicUs());
    waiting.answer(answer);
  }

  #pause(): Promise<void> {
    return this.#host.timers.sleep(this.#host.random.between(1, BACKOFF_US_MAX));
  }
}
