/**
 * Serves SQS requests by forwarding them to the emulator fauxqs. It creates queues at their first use, implements long
 * polling, and injects faults.
 */
import { current } from "../../runtime/guards/kit.ts";
import type { Faults } from "../kit/faults.ts";
import type { Fauxqs } from "./fauxqs.ts";
import { type Request, type Response, refuse } from "./wire.ts";

/** For each queue name, the attributes to pass to CreateQueue, such as `{ jobs: { VisibilityTimeout: 5 } }`. */
export type QueueAttributes = {
  readonly [queue: string]: { readonly [attribute: string]: string | number | boolean | object };
};

// biome-ignore lint/suspicious/noExplicitAny: the JSON of SQS, which fauxqs validates.
type Json = any;

/** An SQS message, as the inspection endpoint of fauxqs returns it. */
export type Stored = {
  readonly body: string;
  readonly messageAttributes: Json;
  readonly messageGroupId?: string;
  readonly messageDeduplicationId?: string;
  readonly delayUntil?: number;
  readonly visibilityDeadline?: number;
};

export type QueueState = {
  readonly attributes: Json;
  /** True once a consumer has called ReceiveMessage on the queue. */
  readonly isPolled: boolean;
  /** The sequence number of the queue's latest change. A restore skips a queue whose version is unchanged. */
  readonly version: number;
  readonly messages: readonly Stored[];
};

type Queue = { -readonly [field in Exclude<keyof QueueState, "messages">]: QueueState[field] } & {
  /** True if the queue was created at its first use, and neither a client nor the scenario has configured it. */
  isImplied: boolean;
  /** The pending duplicate deliveries that the fault `sqs-duplicate` has scheduled. */
  copies: { readonly atMs: number; readonly message: Json }[];
  /** Callbacks that wake the long polls waiting on this queue. */
  readonly waiting: Set<() => void>;
};

const ACCOUNT = "000000000000";
/** The suffix that marks the receipt handle of a duplicate delivery. */
const COPY = "Copy";
const COPY_DELAY_MS_MAX = 3_000;
const WAIT_SECONDS_MAX = 20;
const NO_GROUP_BATCHES = "several messages of one FIFO group in a batch (fauxqs returns only the first)";
const CONTENT_TYPE = { "content-type": "application/x-amz-json-1.0" };

export class Sqs {
  readonly #fauxqs: Fauxqs;
  readonly #declared: QueueAttributes;
  readonly #queues: Map<string, Queue> = new Map();
  readonly #deleted: Set<string> = new Set();
  #changes = 0;

  constructor(fauxqs: Fauxqs, declared: QueueAttributes) {
    this.#fauxqs = fauxqs;
    this.#declared = declared;
  }

  /**
   * Serves one SQS request. `origin` is the scheme and host that the client used. `isGone` returns true once the client
   * has disconnected.
   */
  async serve(request: Request, faults: Faults, origin: string, isGone: () => boolean): Promise<Response> {
    const action = request.headers["x-amz-target"]?.replace("AmazonSQS.", "") ?? refuse("the Query protocol of SQS");
    const input = inputOf(request.body.toString());
    if (input === undefined) return json({ __type: "com.amazon.coral.service#SerializationException" }, 400);
    const name = String(input.QueueName ?? input.QueueUrl ?? "")
      .replace(/\/$/, "")
      .split("/")
      .at(-1)!;
    if (input.QueueUrl !== undefined) input.QueueUrl = urlOf(name);
    const refused = await this.#fauxqs.enqueue(() => this.#prepare(action, name, input));
    if (refused !== undefined) return refused;
    if (action === "ReceiveMessage" && this.#queues.has(name)) return this.#poll(name, input, faults, isGone);
    const response = await this.#fauxqs.enqueue(() => this.#execute(action, name, input, faults));
    if (!/Queue/.test(action)) return response;
    const text = response.body.toString().replace(/"http:\/\/sqs\.[\w-]+\.localhost/g, () => `"${origin}`);
    return { ...response, body: Buffer.from(text) };
  }

  /** Returns a snapshot of all queues. Call it only inside a queued task of `Fauxqs`. */
  async read(): Promise<Map<string, QueueState>> {
    const all = new Map<string, QueueState>();
    for (const [name, { attributes, isPolled, version }] of this.#queues)
      all.set(name, { attributes, isPolled, version, messages: await this.#messagesOf(name) });
    return all;
  }

  /**
   * Restores the queues of a snapshot. A changed queue is recreated, so it also loses its deduplication ids. Call it
   * only inside a queued task of `Fauxqs`.
   */
  async restore(wanted: ReadonlyMap<string, QueueState>, nowMs: number): Promise<void> {
    this.#deleted.clear();
    for (const name of wanted.keys()) await this.#open(name);
    for (const [name, queue] of this.#queues) {
      const { attributes = queue.attributes, version = 0, messages = [] } = wanted.get(name) ?? {};
      if (version === queue.version) continue;
      await this.#call("DeleteQueue", { QueueUrl: urlOf(name) });
      await this.#call("CreateQueue", { QueueName: name, Attributes: attributes });
      for (const { body, messageAttributes, messageGroupId, messageDeduplicationId, delayUntil = 0 } of messages)
        await this.#call("SendMessage", {
          ...{ QueueUrl: urlOf(name), MessageBody: body, MessageAttributes: messageAttributes },
          ...{ MessageGroupId: messageGroupId, MessageDeduplicationId: messageDeduplicationId },
          DelaySeconds: isFifo(name) ? 0 : Math.max(0, Math.ceil((delayUntil - nowMs) / 1000)),
        });
      this.#changed(queue);
      Object.assign(queue, { attributes, version, copies: [] });
    }
  }

  /** Creates the queues that the request names. Returns an error response if that fails. */
  async #prepare(action: string, name: string, input: Json): Promise<Response | undefined> {
    if (action === "ListQueues") for (const each of Object.keys(this.#declared)) await this.#open(each);
    if (input.Attributes !== undefined) input.Attributes = await this.#attributesOf(input.Attributes);
    if (action !== "CreateQueue") return name === "" ? undefined : this.#open(name);
    this.#deleted.delete(name);
    if (!this.#queues.has(name)) return this.#create(name, input.Attributes ?? {});
    // If the queue was created implicitly, apply the attributes now: on real AWS the program would have found the queue
    // missing, and created it with them.
    const { FifoQueue: _, ...Attributes } = input.Attributes ?? {};
    if (this.#queues.get(name)!.isImplied)
      await this.#call("SetQueueAttributes", { QueueUrl: urlOf(name), Attributes });
    return undefined;
  }

  async #open(name: string): Promise<Response | undefined> {
    if (this.#queues.has(name) || this.#deleted.has(name)) return undefined;
    const isDeclared = Object.hasOwn(this.#declared, name);
    const given = isDeclared ? this.#declared[name]! : isFifo(name) ? { ContentBasedDeduplication: true } : {};
    // Mark the queue as deleted while its attributes are resolved. This stops the recursion if its dead-letter queue
    // refers back to it.
    this.#deleted.add(name);
    const attributes = await this.#attributesOf(given);
    this.#deleted.delete(name);
    const refused = await this.#create(name, attributes);
    if (refused !== undefined && isDeclared) refuse(`the declared queue ${name}: ${refused.body}`);
    if (refused === undefined) this.#queues.get(name)!.isImplied = !isDeclared;
    return refused;
  }

  async #create(name: string, attributes: Json): Promise<Response | undefined> {
    const response = await this.#call("CreateQueue", { QueueName: name, Attributes: attributes });
    if (response.status !== 200) return response;
    this.#queues.set(name, {
      attributes,
      isPolled: false,
      version: 0,
      isImplied: false,
      copies: [],
      waiting: new Set(),
    });
    return undefined;
  }

  /**
   * Converts queue attributes to strings. Creates the dead-letter queue that they name, if any, and rewrites its ARN to
   * the single region and account of fauxqs.
   */
  async #attributesOf(given: QueueAttributes[string]): Promise<Json> {
    const textOf = (value: unknown): string => (typeof value === "string" ? value : JSON.stringify(value));
    const attributes = Object.fromEntries(Object.entries(given ?? {}).map(([name, value]) => [name, textOf(value)]));
    const [arn, target] = /arn:[\w-]+:sqs:[\w-]*:\d*:([\w.-]+)/.exec(attributes["RedrivePolicy"] ?? "") ?? [];
    if (arn === undefined) return attributes;
    await this.#open(target!);
    const RedrivePolicy = attributes["RedrivePolicy"]!.replace(arn, `arn:aws:sqs:us-east-1:${ACCOUNT}:${target}`);
    return { ...attributes, RedrivePolicy };
  }

  async #execute(action: string, name: string, input: Json, faults: Faults): Promise<Response> {
    const entries: Json[] = Array.isArray(input.Entries) ? input.Entries.map(Object) : [];
    for (const each of [input, ...entries])
      if (String(each.ReceiptHandle).endsWith(COPY)) each.ReceiptHandle = each.ReceiptHandle.slice(0, -COPY.length);
    const queue = this.#queues.get(name);
    const failing = queue && entries.length <= 10 ? faults.failingAmong("aws-batch-entry", entries) : undefined;
    const Entries = entries.filter((each) => each !== failing);
    const rest = failing === undefined ? input : { ...input, Entries };
    const response = failing && Entries.length === 0 ? json({ Successful: [] }) : await this.#call(action, rest);
    if (response.body.includes("#InvalidAction")) refuse(`the action ${action} of SQS`);
    if (response.status !== 200) return response;
    if (!/^(?:Get|List)/.test(action)) for (const each of queue ? [queue] : this.#queues.values()) this.#changed(each);
    if (queue && /^(?:CreateQueue|SetQueueAttributes)$/.test(action))
      Object.assign(queue, { attributes: { ...queue.attributes, ...input.Attributes }, isImplied: false });
    if (queue && action === "PurgeQueue") queue.copies = [];
    if (action === "DeleteQueue" && this.#queues.delete(name)) this.#deleted.add(name);
    if (failing === undefined) return response;
    const output = JSON.parse(response.body.toString());
    const failure = {
      Id: failing.Id,
      SenderFault: false,
      Code: "InternalError",
      Message: "An internal error occurred.",
    };
    return json({ ...output, Failed: [...(output.Failed ?? []), failure] });
  }

  /**
   * Serves ReceiveMessage with long polling. It sleeps until the queue changes or a message is due, whereas fauxqs
   * would wake every 20 ms.
   */
  async #poll(name: string, input: Json, faults: Faults, isGone: () => boolean): Promise<Response> {
    const { clock, timers } = faults.host;
    const queue = Object.assign(this.#queues.get(name)!, { isPolled: true });
    const seconds = Number(input.WaitTimeSeconds ?? queue.attributes.ReceiveMessageWaitTimeSeconds ?? 0);
    if (!(seconds >= 0 && seconds <= WAIT_SECONDS_MAX))
      return this.#fauxqs.enqueue(() => this.#call("ReceiveMessage", input));
    const endUs = clock.monotonicUs() + seconds * 1_000_000;
    for (;;) {
      const outcome = await this.#fauxqs.enqueue(async () => {
        const response = isGone() ? json({}) : await this.#receive(name, queue, input, faults);
        const isOver = isGone() || clock.monotonicUs() >= endUs || !response.body.equals(json({}).body);
        if (isOver) return response;
        const nowMs = clock.wallUs() / 1000;
        const duesMs = [
          ...(await this.#messagesOf(name)).map((each) => each.visibilityDeadline ?? each.delayUntil ?? 0),
          ...queue.copies.map(({ atMs }) => atMs),
        ].filter((ms) => ms > nowMs);
        const untilDueUs = duesMs.reduce((us, ms) => Math.min(us, (ms - nowMs) * 1000), endUs - clock.monotonicUs());
        const woken = new Promise<void>((wake) => {
          const timer = timers.after(Math.max(0, Math.ceil(untilDueUs)), wake);
          queue.waiting.add(() => wake(void timer.cancel()));
        });
        return { woken };
      });
      if (!("woken" in outcome)) return outcome;
      await outcome.woken;
    }
  }

  async #receive(name: string, queue: Queue, input: Json, faults: Faults): Promise<Response> {
    const nowMs = faults.host.clock.wallUs() / 1000;
    const due = queue.copies.findIndex(({ atMs }) => atMs <= nowMs);
    if (due >= 0) return json({ Messages: [queue.copies.splice(due, 1)[0]!.message] });
    const response = await this.#call("ReceiveMessage", { ...input, WaitTimeSeconds: 0 });
    const { Messages } = JSON.parse(response.body.toString());
    if (Messages === undefined) return response;
    if (isFifo(name) && input.MaxNumberOfMessages > 1) current()?.leaveOut?.(NO_GROUP_BATCHES);
    for (const message of Messages) {
      // Remove the message attributes if the client requested none. Unlike SQS, fauxqs returns them anyway.
      if (!input.MessageAttributeNames?.length) message.MessageAttributes = message.MD5OfMessageAttributes = undefined;
      if (isFifo(name) || !faults.fires("sqs-duplicate")) continue;
      const atMs = nowMs + faults.host.random.below(COPY_DELAY_MS_MAX);
      queue.copies.push({ atMs, message: { ...message, ReceiptHandle: message.ReceiptHandle + COPY } });
    }
    this.#changed(queue);
    return json({ Messages });
  }

  #changed(queue: Queue): void {
    queue.version = ++this.#changes;
    // Also mark the queue's dead-letter queue as changed, because a message may have moved there.
    const policy = String(queue.attributes.RedrivePolicy);
    const targets = [...this.#queues].flatMap(([name, other]) => (policy.includes(`:${name}"`) ? other : []));
    for (const other of targets) other.version = this.#changes;
    for (const { waiting } of [queue, ...targets]) {
      for (const wake of waiting) wake();
      waiting.clear();
    }
  }

  /**
   * Returns all messages of a queue. In-flight messages are listed first, because in a FIFO queue they are the oldest.
   */
  async #messagesOf(name: string): Promise<Stored[]> {
    const { body } = await this.#fauxqs.ask("GET", `/_fauxqs/queues/${encodeURIComponent(name)}`);
    const { inflight = [], ready = [], delayed = [] } = JSON.parse(body.toString()).messages ?? {};
    const invisible = inflight.map(({ message, visibilityDeadline }: Json) => ({ ...message, visibilityDeadline }));
    return [...invisible, ...ready, ...delayed];
  }

  #call(action: string, input: Json): Promise<Response> {
    const headers = { ...CONTENT_TYPE, "x-amz-target": `AmazonSQS.${action}` };
    return this.#fauxqs.ask("POST", "/", { headers, body: Buffer.from(JSON.stringify(input)) });
  }
}

const urlOf = (name: string): string => `http://aws/${ACCOUNT}/${name}`;
const isFifo = (name: string): boolean => name.endsWith(".fifo");

function inputOf(text: string): Json {
  try {
    return Object(JSON.parse(text));
  } catch {
    return undefined;
  }
}

export function json(value: unknown, status = 200): Response {
  return { status, headers: CONTENT_TYPE, body: Buffer.from(JSON.stringify(value)) };
}
