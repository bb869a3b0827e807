/**
 * Keeps the SQS queues by name. A queue is created by CreateQueue or at its first use, and can be deleted or restored
 * from a snapshot.
 */
import { checkAttributes, checkQueueName, isFifo, type Json, objectIn } from "./sqs-checks.ts";
import { SqsError } from "./sqs-errors.ts";
import { arnOf, type Contents, nameIn, Queue } from "./sqs-queue.ts";
import { refuse } from "./wire.ts";

/** For each queue name, the attributes to pass to CreateQueue, such as `{ jobs: { VisibilityTimeout: 5 } }`. */
export type QueueAttributes = {
  readonly [queue: string]: { readonly [attribute: string]: string | number | boolean | object };
};

export type QueueState = { readonly contents: Contents; readonly isPolled: boolean };

/** For this long after a purge, a queue cannot be purged again. After a deletion, it cannot be created for as long. */
const BARRED_MS = 60_000;
/** The names of the Boolean attributes of a queue. Their values are case-insensitive in SQS, so "True" is accepted. */
const BOOLEAN_ATTRIBUTES = ["FifoQueue", "ContentBasedDeduplication", "SqsManagedSseEnabled"];

export class Queues {
  readonly #declared: QueueAttributes;
  readonly #queues: Map<string, Queue> = new Map();
  /** The deletion time of each deleted queue, by name. Using such a name does not create the queue implicitly. */
  readonly #deletedMs: Map<string, number> = new Map();
  readonly #purgedMs: Map<Queue, number> = new Map();

  constructor(declared: QueueAttributes) {
    this.#declared = declared;
  }

  /** Returns all queues, sorted by name. */
  all(nowMs: number): Queue[] {
    for (const name of Object.keys(this.#declared)) this.find(name, nowMs);
    return [...this.#queues.keys()].sort().map((name) => this.#queues.get(name)!);
  }

  /** True if no queue with this name exists, has been deleted, or is declared by the scenario. */
  isUnknown(name: string): boolean {
    return !this.#queues.has(name) && !this.#deletedMs.has(name) && !Object.hasOwn(this.#declared, name);
  }

  /** Returns a queue, and creates it at its first use. Returns undefined if it has been deleted. */
  find(name: string, nowMs: number): Queue | undefined {
    if (this.#queues.has(name) || this.#deletedMs.has(name)) return this.#queues.get(name);
    if (Object.hasOwn(this.#declared, name)) return this.#addDeclared(name, nowMs);
    const queue = this.#add(name, isFifo(name) ? { ContentBasedDeduplication: "true" } : {}, nowMs);
    queue.isImplied = true;
    return queue;
  }

  /** Serves CreateQueue. */
  create(name: string, given: Json, nowMs: number): Queue {
    const attributes = normalised(given);
    checkQueueName(name, attributes.FifoQueue === "true");
    checkAttributes(name, attributes);
    if (nowMs < (this.#deletedMs.get(name) ?? -Infinity) + BARRED_MS)
      throw new SqsError("QueueDeletedRecently", "You must wait 60 seconds after deleting a queue.");
    const queue = this.#queues.get(name);
    if (queue === undefined) return this.#add(name, attributes, nowMs);
    // The queue was created implicitly at its first use. On AWS, this call would have created it, so apply its
    // attributes.
    if (queue.isImplied) this.configure(queue, attributes, nowMs);
    for (const [attribute, value] of Object.entries(attributes))
      if (value !== (queue.attributes[attribute] ?? value))
        throw new SqsError(
          "QueueNameExists",
          `A queue already exists with the same name and a different value for attribute ${attribute}`,
        );
    this.configure(queue, attributes, nowMs);
    return queue;
  }

  /** Serves SetQueueAttributes. */
  configure(queue: Queue, given: Json, nowMs: number): void {
    const attributes = normalised(given);
    checkAttributes(queue.name, attributes, queue.attributes);
    queue.configure(attributes, nowMs);
    queue.isImplied = false;
    this.deadLetterQueueOf(queue, nowMs);
  }

  deadLetterQueueOf({ redrivePolicy }: Queue, nowMs: number): Queue | undefined {
    return redrivePolicy && this.find(nameIn(redrivePolicy.deadLetterTargetArn), nowMs);
  }

  /** Returns the queues whose dead letters go to `target`. */
  sourcesOf(target: Queue, nowMs: number): Queue[] {
    return this.all(nowMs).filter((queue) => this.deadLetterQueueOf(queue, nowMs) === target);
  }

  purge(queue: Queue, nowMs: number): void {
    if (nowMs < (this.#purgedMs.get(queue) ?? -Infinity) + BARRED_MS)
      throw new SqsError(
        "PurgeQueueInProgress",
        `Only one PurgeQueue operation on ${queue.name} is allowed every 60 seconds.`,
      );
    this.#purgedMs.set(queue, nowMs);
    queue.purge(nowMs);
  }

  delete(queue: Queue, nowMs: number): void {
    queue.purge(nowMs);
    this.#queues.delete(queue.name);
    this.#deletedMs.set(queue.name, nowMs);
  }

  read(): Map<string, QueueState> {
    return new Map(
      [...this.#queues].map(([name, queue]) => [name, { contents: queue.read(), isPolled: queue.isPolled }]),
    );
  }

  /** Restores the queues of a snapshot. Queues created since the snapshot remain, but empty. */
  restore(wanted: ReadonlyMap<string, QueueState>, nowMs: number): void {
    this.#deletedMs.clear();
    this.#purgedMs.clear();
    for (const name of wanted.keys()) this.find(name, nowMs);
    for (const [name, queue] of this.#queues)
      queue.restore(wanted.get(name)?.contents ?? { attributes: queue.attributes, messages: [] }, nowMs);
  }

  #addDeclared(name: string, nowMs: number): Queue {
    const attributes = normalised(this.#declared[name]);
    if (attributes.FifoQueue === "false" && !isFifo(name)) delete attributes.FifoQueue;
    try {
      checkAttributes(name, attributes);
    } catch (error) {
      if (!(error instanceof SqsError)) throw error;
      refuse(`the declared queue ${name}: ${error.message}`);
    }
    return this.#add(name, attributes, nowMs);
  }

  #add(name: string, attributes: Json, nowMs: number): Queue {
    const queue = new Queue(name, attributes, nowMs);
    this.#deletedMs.delete(name);
    this.#queues.set(name, queue);
    this.deadLetterQueueOf(queue, nowMs);
    return queue;
  }
}

/**
 * Converts queue attributes to strings in a canonical form, so that equivalent values, such as "True" and "true", are
 * equal.
 */
function normalised(given: Json): Json {
  const textOf = (value: unknown): string => (typeof value === "string" ? value : JSON.stringify(value));
  const attributes = Object.fromEntries(Object.entries(given ?? {}).map(([name, value]) => [name, textOf(value)]));
  for (const name of BOOLEAN_ATTRIBUTES)
    if (attributes[name] !== undefined) attributes[name] = attributes[name].toLowerCase();
  const { deadLetterTargetArn: arn, maxReceiveCount: count } = objectIn(attributes["RedrivePolicy"] ?? "") ?? {};
  if (!/^arn:[\w-]+:sqs:/.test(arn)) return attributes;
  const policy = { deadLetterTargetArn: arnOf(nameIn(arn)), maxReceiveCount: Number(count) };
  return { ...attributes, RedrivePolicy: JSON.stringify(policy) };
}
