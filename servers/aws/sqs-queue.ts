/**
 * One queue of SQS: its messages, their visibility, and their receipt handles. Wherever the API reference leaves a
 * choice to the service, the seed decides.
 */
import type { Host, HostRandom } from "../../sim/host.ts";
import { inAnyOrder } from "../kit/fidelity.ts";
import { checkMessage, isFifo, type Json, MESSAGE_BYTES_MAX, objectIn, VISIBILITY_SECONDS_MAX } from "./sqs-checks.ts";
import { invalid, missing, SqsError } from "./sqs-errors.ts";
import { ACCOUNT, hashOf, type Message, newId, type Receipt, sentReply } from "./sqs-messages.ts";

/** The contents of a queue at one time. */
export type Contents = { readonly attributes: Json; readonly messages: readonly Message[] };

const DEFAULTS = {
  VisibilityTimeout: "30",
  DelaySeconds: "0",
  MaximumMessageSize: String(MESSAGE_BYTES_MAX),
  MessageRetentionPeriod: "345600",
  ReceiveMessageWaitTimeSeconds: "0",
  SqsManagedSseEnabled: "true",
};
const FIFO_DEFAULTS = {
  FifoQueue: "true",
  ContentBasedDeduplication: "false",
  DeduplicationScope: "queue",
  FifoThroughputLimit: "perQueue",
};
/** How long a FIFO queue remembers a deduplication id, and a ReceiveRequestAttemptId. */
const DEDUPLICATION_MS = 300_000;
/**
 * The approximate message counts that GetQueueAttributes returns may be up to `ageMsMax` old. They are sampled at most
 * once per `intervalMs`.
 */
const COUNTS = { ageMsMax: 60_000, intervalMs: 1_000 };
/** The chance that a short poll returns nothing although messages are available, and the most such polls in a row. */
const MISSES = { perMillion: 250_000, inRowMax: 2 };
const HALF = 500_000;

export const nowMsOf = (host: Host): number => Math.floor(host.clock.wallUs() / 1000);
export const arnOf = (name: string): string => `arn:aws:sqs:us-east-1:${ACCOUNT}:${name}`;
/**
 * Returns the queue's name from its URL or ARN. The region and the account are ignored, so the name alone identifies
 * it.
 */
export const nameIn = (address: unknown): string => /([^/:]*)\/?$/.exec(String(address))![1]!;

export class Queue {
  readonly name: string;
  readonly tags: Map<string, string> = new Map();
  /** Callbacks that wake the long polls waiting on this queue. */
  readonly waiting: Set<() => void> = new Set();
  /** True if the queue was created at its first use, and neither a client nor the scenario has configured it. */
  isImplied = false;
  /** True once a consumer has called ReceiveMessage on the queue. */
  isPolled = false;
  /** The pending duplicate deliveries that the fault `sqs-duplicate` has scheduled. */
  copies: { readonly atMs: number; readonly receipt: Receipt }[] = [];
  #attributes: Json;
  readonly #createdMs: number;
  #modifiedMs: number;
  /** The messages, in the order of their arrival. */
  #messages: Set<Message> = new Set();
  readonly #receipts: Map<string, Receipt> = new Map();
  /**
   * For each deduplication id of a FIFO queue, the latest message with that id. It is kept after the message is
   * deleted.
   */
  readonly #originals: Map<string, Message> = new Map();
  /** The receipts that ReceiveMessage has returned for each ReceiveRequestAttemptId, so that a retry gets them too. */
  readonly #attempts: Map<string, readonly Receipt[]> = new Map();
  /** Message counts sampled during the last minute. GetQueueAttributes sometimes returns these stale counts. */
  #samples: { readonly atMs: number; readonly counts: Json }[] = [];
  /** Caches the snapshot that `read` returns. It is reset to undefined whenever the queue changes. */
  #contents: Contents | undefined;
  #sentCount = 0;
  #missCount = 0;

  constructor(name: string, attributes: Json, nowMs: number) {
    this.name = name;
    this.#attributes = { ...DEFAULTS, ...(isFifo(name) && FIFO_DEFAULTS) };
    this.#createdMs = this.#modifiedMs = nowMs;
    this.configure(attributes, nowMs);
  }

  get attributes(): Json {
    return this.#attributes;
  }

  get redrivePolicy(): { readonly deadLetterTargetArn: string; readonly maxReceiveCount: number } | undefined {
    return objectIn(this.#attributes.RedrivePolicy ?? "");
  }

  /** Sets attributes of the queue. An empty string as a value removes that attribute. */
  configure(given: Json, nowMs: number): void {
    const all = { ...this.#attributes, ...(given.KmsMasterKeyId && { SqsManagedSseEnabled: "false" }), ...given };
    this.#attributes = Object.fromEntries(Object.entries(all).filter(([, value]) => value !== ""));
    this.#modifiedMs = nowMs;
    this.#contents = undefined;
  }

  /** Returns all attributes for GetQueueAttributes. In about half of the replies, the counts are outdated. */
  describe(host: Host): Json {
    const nowMs = nowMsOf(host);
    this.#expire(nowMs);
    const isLagging = this.#samples.length > 0 && host.random.chance(HALF);
    return {
      QueueArn: arnOf(this.name),
      ...(isLagging ? host.random.pick(this.#samples).counts : this.#counts(nowMs)),
      CreatedTimestamp: String(Math.floor(this.#createdMs / 1000)),
      LastModifiedTimestamp: String(Math.floor(this.#modifiedMs / 1000)),
      ...this.#attributes,
    };
  }

  /** Serves SendMessage, or an entry of its batch, and returns the reply. */
  send(input: Json, host: Host): Json {
    checkMessage(input, this.#attributes);
    const nowMs = nowMsOf(host);
    const isOrdered = isFifo(this.name);
    const deduplicationId = isOrdered
      ? (input.MessageDeduplicationId ?? hashOf("sha256", input.MessageBody))
      : undefined;
    const key = `${this.#attributes.DeduplicationScope === "messageGroup" ? input.MessageGroupId : ""} ${deduplicationId}`;
    const original = this.#originals.get(key);
    if (original !== undefined && nowMs - original.sentMs < DEDUPLICATION_MS) return sentReply(input, original);
    const delaySeconds = (isOrdered ? undefined : input.DelaySeconds) ?? this.#attributes.DelaySeconds;
    const message: Message = {
      id: newId(host.random),
      body: input.MessageBody,
      attributes: input.MessageAttributes ?? {},
      group: input.MessageGroupId,
      deduplicationId,
      sequenceNumber: isOrdered ? `1${String(++this.#sentCount).padStart(19, "0")}` : undefined,
      traceHeader: input.MessageSystemAttributes?.AWSTraceHeader?.StringValue,
      sentMs: nowMs,
      visibleMs: nowMs + 1000 * delaySeconds,
      receiveCount: 0,
    };
    if (isOrdered) this.#originals.set(key, message);
    this.add(message, nowMs);
    return sentReply(input, message);
  }

  add(message: Message, nowMs: number): void {
    this.#beforeChange(nowMs);
    this.#messages.add(message);
  }

  /** Removes and returns the visible messages for which `test` is true. */
  take(test: (message: Message) => boolean, nowMs: number): Message[] {
    this.#expire(nowMs);
    const taken = this.#available(nowMs).flat().filter(test);
    if (taken.length > 0) this.#beforeChange(nowMs);
    for (const message of taken) this.#messages.delete(message);
    return taken;
  }

  /**
   * Serves a receive: makes some of the available messages invisible, and returns their receipts. A short poll may
   * return none although messages are available.
   */
  receive(input: Json, isShortPoll: boolean, host: Host): readonly Receipt[] {
    const nowMs = nowMsOf(host);
    const attempt = isFifo(this.name) ? input.ReceiveRequestAttemptId : undefined;
    const retried = (this.#attempts.get(attempt) ?? []).filter(
      (receipt) => nowMs - receipt.atMs < DEDUPLICATION_MS && this.#isHeld(receipt, nowMs),
    );
    this.#expire(nowMs);
    const chosen = retried.length > 0 ? [] : this.#choose(this.#available(nowMs), isShortPoll, host.random);
    if (retried.length + chosen.length === 0) return [];
    this.#beforeChange(nowMs);
    const fresh = chosen.slice(0, input.MaxNumberOfMessages ?? 1).map((message) => {
      message.receiveCount++;
      message.firstReceiveMs ??= nowMs;
      message.receipt = this.newReceipt(message, nowMs, host.random);
      return message.receipt;
    });
    const receipts = [...retried, ...fresh];
    const seconds = input.VisibilityTimeout ?? this.#attributes.VisibilityTimeout;
    for (const { message } of receipts) message.visibleMs = nowMs + 1000 * seconds;
    if (attempt !== undefined) this.#attempts.set(attempt, receipts);
    return receipts;
  }

  newReceipt(message: Message, atMs: number, random: HostRandom): Receipt {
    const receipt = { message, handle: Buffer.from(newId(random)).toString("base64"), atMs };
    this.#receipts.set(receipt.handle, receipt);
    return receipt;
  }

  /** Serves DeleteMessage. If the receipt handle is from an older delivery, a standard queue may keep the message. */
  delete(input: Json, host: Host): void {
    const nowMs = nowMsOf(host);
    const receipt = this.#receiptOf(input, nowMs);
    const { message } = receipt;
    if (!this.#messages.has(message) || (message.receipt !== receipt && host.random.chance(HALF))) return;
    this.#beforeChange(nowMs);
    this.#messages.delete(message);
  }

  /** Serves ChangeMessageVisibility. It has no effect on a message of a standard queue that is visible again. */
  changeVisibility(input: Json, isInBatch: boolean, host: Host): void {
    const nowMs = nowMsOf(host);
    const { message, handle, atMs } = this.#receiptOf(input, nowMs);
    const seconds = input.VisibilityTimeout;
    if (seconds === undefined) throw missing("VisibilityTimeout");
    if (!this.#messages.has(message)) {
      const reason = "Message does not exist or is not available for visibility timeout change";
      throw isInBatch ? new SqsError("ReceiptHandleIsInvalid", reason) : invalid("ReceiptHandle", handle, reason);
    }
    // Count at least 1 ms since the receive, because on AWS some time always passes between two requests.
    if (Math.max(1, nowMs - atMs) + 1000 * seconds > 1000 * VISIBILITY_SECONDS_MAX) {
      const reason = `Total VisibilityTimeout for the message is beyond the limit [${VISIBILITY_SECONDS_MAX} seconds]`;
      throw invalid("VisibilityTimeout", seconds, reason);
    }
    if (message.visibleMs <= nowMs) return;
    this.#beforeChange(nowMs);
    message.visibleMs = nowMs + 1000 * seconds;
  }

  /** Removes all messages, and forgets their deduplication ids. */
  purge(nowMs: number): void {
    this.#beforeChange(nowMs);
    this.#messages.clear();
    this.#originals.clear();
    this.copies = [];
  }

  /** Returns the next time at which a message or a duplicate becomes visible, or Infinity. */
  nextDueMs(nowMs: number): number {
    const times = [...[...this.#messages].map(({ visibleMs }) => visibleMs), ...this.copies.map(({ atMs }) => atMs)];
    return times.reduce((first, ms) => (ms > nowMs ? Math.min(first, ms) : first), Infinity);
  }

  /** Returns a snapshot of the queue, in which messages that were received but not deleted are visible again. */
  read(): Contents {
    const released = (message: Message): Message => ({
      ...message,
      ...(message.receipt && { receipt: undefined, visibleMs: 0 }),
    });
    this.#contents ??= { attributes: this.#attributes, messages: [...this.#messages].map(released) };
    return this.#contents;
  }

  /** Restores a snapshot. If the queue has changed since, its messages count as newly sent. */
  restore(contents: Contents, nowMs: number): void {
    if (contents === this.#contents) return;
    this.purge(nowMs);
    this.#messages = new Set(contents.messages.map((message) => ({ ...message, sentMs: nowMs, receiveCount: 0 })));
    this.#attributes = contents.attributes;
    this.#samples = [];
    this.#contents = contents;
  }

  /**
   * Returns the messages that can be received, grouped into lists whose order must be kept. In a FIFO queue, a list has
   * the messages of one group up to its first invisible message. In a standard queue, each list has a single message.
   */
  #available(nowMs: number): Message[][] {
    const runs = new Map<unknown, Message[]>();
    const blocked = new Set<unknown>();
    for (const message of this.#messages) {
      const key = isFifo(this.name) ? message.group : message;
      if (message.visibleMs > nowMs) blocked.add(key);
      else if (!blocked.has(key)) (runs.get(key) ?? runs.set(key, []).get(key)!).push(message);
    }
    return [...runs.values()];
  }

  /**
   * Picks the messages for one ReceiveMessage from the lists that `#available` returns, taking the lists in random
   * order. About half of the replies use only some of the lists, as when SQS samples only some of its servers.
   */
  #choose(runs: readonly Message[][], isShortPoll: boolean, random: HostRandom): Message[] {
    if (runs.length === 0) return [];
    const isMiss = isShortPoll && this.#missCount < MISSES.inRowMax && random.chance(MISSES.perMillion);
    this.#missCount = isMiss ? this.#missCount + 1 : 0;
    if (isMiss) return [];
    const count = random.chance(HALF) ? runs.length : random.between(1, Math.min(runs.length, 10));
    return inAnyOrder(random, runs).slice(0, count).flat();
  }

  /** Returns the receipt of a request's handle. In a FIFO queue, a handle expires with its visibility timeout. */
  #receiptOf({ ReceiptHandle: handle }: Json, nowMs: number): Receipt {
    if (!handle) throw missing("ReceiptHandle");
    const receipt = this.#receipts.get(handle);
    if (receipt === undefined)
      throw new SqsError(
        "ReceiptHandleIsInvalid",
        `The input receipt handle "${handle}" is not a valid receipt handle.`,
      );
    if (isFifo(this.name) && !this.#isLatest(receipt, nowMs))
      throw invalid("ReceiptHandle", handle, "The receipt handle has expired");
    return receipt;
  }

  /** True if `receipt` is from the message's latest delivery, and that delivery's visibility timeout has not ended. */
  #isLatest(receipt: Receipt, nowMs: number): boolean {
    return receipt.message.receipt === receipt && receipt.message.visibleMs > nowMs;
  }

  #isHeld(receipt: Receipt, nowMs: number): boolean {
    return this.#messages.has(receipt.message) && this.#isLatest(receipt, nowMs);
  }

  #counts(nowMs: number): Json {
    const hidden = [...this.#messages].filter(({ visibleMs }) => visibleMs > nowMs);
    const inFlight = hidden.filter(({ receipt }) => receipt !== undefined).length;
    return {
      ApproximateNumberOfMessages: String(this.#messages.size - hidden.length),
      ApproximateNumberOfMessagesNotVisible: String(inFlight),
      ApproximateNumberOfMessagesDelayed: String(hidden.length - inFlight),
    };
  }

  /** Drops the messages that are older than the retention period, and the sampled message counts that are too old. */
  #expire(nowMs: number): void {
    this.#samples = this.#samples.filter(({ atMs }) => nowMs - atMs < COUNTS.ageMsMax);
    for (const message of this.#messages)
      if (nowMs - message.sentMs > 1000 * this.#attributes.MessageRetentionPeriod) {
        this.#messages.delete(message);
        this.#contents = undefined;
      }
  }

  /**
   * Call this before each change. It samples the message counts, and wakes the long polls, which continue after the
   * current request has been served.
   */
  #beforeChange(nowMs: number): void {
    if (nowMs - (this.#samples.at(-1)?.atMs ?? -Infinity) >= COUNTS.intervalMs)
      this.#samples.push({ atMs: nowMs, counts: this.#counts(nowMs) });
    this.#contents = undefined;
    for (const wake of this.waiting) wake();
  }
}
