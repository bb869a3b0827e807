/** Checks the input of SQS requests. Each function throws SqsError for a value that SQS rejects. */
import { leaveOut } from "../kit/fidelity.ts";
import { ACCESS_CONTROL } from "./s3-checks.ts";
import { invalid, missing, SqsError } from "./sqs-errors.ts";
import { refuse } from "./wire.ts";

// biome-ignore lint/suspicious/noExplicitAny: the JSON of SQS, which these checks validate.
export type Json = any;
type Range = readonly [min: number, max: number];

export const VISIBILITY_SECONDS_MAX = 43_200;
export const MESSAGE_BYTES_MAX = 1_048_576;
const ATTRIBUTES_MAX = 10;
const ENTRIES_MAX = 10;
/** The allowed range of each integer parameter of an SQS request or batch entry. */
const PARAMETER_RANGES = {
  DelaySeconds: [0, 900],
  MaxNumberOfMessages: [1, 10],
  MaxResults: [1, 1_000],
  VisibilityTimeout: [0, VISIBILITY_SECONDS_MAX],
  WaitTimeSeconds: [0, 20],
} as const;
const ATTRIBUTE_RANGES: { readonly [name: string]: Range } = {
  DelaySeconds: PARAMETER_RANGES.DelaySeconds,
  KmsDataKeyReusePeriodSeconds: [60, 86_400],
  MaximumMessageSize: [1_024, MESSAGE_BYTES_MAX],
  MessageRetentionPeriod: [60, 1_209_600],
  ReceiveMessageWaitTimeSeconds: PARAMETER_RANGES.WaitTimeSeconds,
  VisibilityTimeout: PARAMETER_RANGES.VisibilityTimeout,
};
/** Matches a valid MessageGroupId, MessageDeduplicationId or ReceiveRequestAttemptId. */
const ID = /^[!-~]{1,128}$/;
/** Matches the name of a message attribute. SQS also accepts letters outside of ASCII, although it does not say so. */
const ATTRIBUTE_NAME = /^(?!aws\.|amazon\.|\.|.*\.\.|.*\.$)[\p{L}\p{N}_.-]{1,256}$/iu;
/** Matches a character that SQS rejects in a body. */
const INVALID_CHARACTER = /[^\t\n\r -\uD7FF\uE000-\uFFFD\u{10000}-\u{10FFFF}]/u;
/** The attributes that only FIFO queues have, each with its allowed values. */
const OF_FIFO: { readonly [name: string]: readonly string[] } = {
  FifoQueue: ["true"],
  ContentBasedDeduplication: ["true", "false"],
  DeduplicationScope: ["queue", "messageGroup"],
  FifoThroughputLimit: ["perQueue", "perMessageGroupId"],
};
const SETTABLE = [
  ...["RedrivePolicy", "RedriveAllowPolicy", "Policy", "KmsMasterKeyId", "SqsManagedSseEnabled"],
  ...Object.keys({ ...ATTRIBUTE_RANGES, ...OF_FIFO }),
];
const READ_ONLY =
  /^(?:All|QueueArn|ApproximateNumberOfMessages(?:NotVisible|Delayed)?|(?:Created|LastModified)Timestamp)$/;

export const isFifo = (name: string): boolean => name.endsWith(".fifo");

const isIn = (value: number, [min, max]: Range): boolean => Number.isInteger(value) && value >= min && value <= max;

/**
 * Checks the numbers and ids of a request, or of an entry of a batch. Throws ServerError for an option that is not
 * simulated.
 */
export function checkParameters(input: Json): void {
  if (input.MaxNumberOfMessagesPerSecond !== undefined) refuse("MaxNumberOfMessagesPerSecond of SQS");
  for (const [name, range] of Object.entries(PARAMETER_RANGES))
    if (!isIn(input[name] ?? range[0], range))
      throw invalid(name, input[name], `Must be between ${range.join(" and ")}, if provided`);
  for (const name of ["MessageGroupId", "MessageDeduplicationId", "ReceiveRequestAttemptId"])
    if (!ID.test(input[name] ?? "-"))
      throw invalid(name, input[name], "It must have 1 to 128 alphanumeric and punctuation characters");
}

export function checkQueueName(name: string, hasFifoAttribute: boolean): void {
  if (name.length > 80 || !/^[\w-]+(?:\.fifo)?$/.test(name))
    throw invalid("QueueName", name, "It can only include 1 to 80 alphanumeric characters, hyphens, or underscores");
  if (isFifo(name) !== hasFifoAttribute)
    throw invalid("QueueName", name, "The suffix .fifo and the attribute FifoQueue require each other");
}

/** Checks the names that GetQueueAttributes asks for. */
export function checkAttributeNames(names: readonly string[]): void {
  for (const name of names) if (!SETTABLE.includes(name) && !READ_ONLY.test(name)) throw unknownAttribute(name);
}

/** Checks new attributes of the queue `name`, which already has the attributes `current`. */
export function checkAttributes(name: string, given: Json, current: Json = {}): void {
  const wrong = (attribute: string, reason: string): SqsError =>
    new SqsError("InvalidAttributeValue", `Invalid value for the parameter ${attribute}. Reason: ${reason}.`);
  if (given.Policy || given.RedriveAllowPolicy) leaveOut(ACCESS_CONTROL);
  for (const [attribute, value] of Object.entries<string>(given)) {
    const values = OF_FIFO[attribute];
    const range = ATTRIBUTE_RANGES[attribute];
    if (!SETTABLE.includes(attribute) || (values && !isFifo(name))) throw unknownAttribute(attribute);
    if (values?.includes(value) === false) throw wrong(attribute, `It must be ${values.join(" or ")}`);
    if (range && !isIn(Number(value), range)) throw wrong(attribute, `It must be from ${range.join(" to ")}`);
  }
  const { FifoThroughputLimit, DeduplicationScope } = { ...current, ...given };
  if (FifoThroughputLimit === "perMessageGroupId" && DeduplicationScope !== "messageGroup")
    throw wrong("FifoThroughputLimit", "perMessageGroupId needs the DeduplicationScope messageGroup");
  if (given.KmsMasterKeyId && given.SqsManagedSseEnabled === "true")
    throw new SqsError("InvalidAttributeName", "You can use one type of server-side encryption (SSE) at one time.");
  if (!given.RedrivePolicy) return;
  const { deadLetterTargetArn: target, maxReceiveCount: count } = objectIn(given.RedrivePolicy) ?? {};
  if (!/^arn:[\w-]+:sqs:/.test(target) || !isIn(Number(count), [1, 1_000]))
    throw invalid(
      "RedrivePolicy",
      given.RedrivePolicy,
      "It needs a deadLetterTargetArn, and a maxReceiveCount from 1 to 1000",
    );
  if (isFifo(target) !== isFifo(name))
    throw invalid("RedrivePolicy", given.RedrivePolicy, "The dead-letter queue must be of the same type as the source");
}

/** Checks the size and the ids of a batch. */
export function checkBatch(entries: readonly Json[]): void {
  if (entries.length === 0)
    throw new SqsError("EmptyBatchRequest", "There should be at least one entry in the request.");
  if (entries.length > ENTRIES_MAX)
    throw new SqsError(
      "TooManyEntriesInBatchRequest",
      `Maximum number of entries per request are ${ENTRIES_MAX}. You have sent ${entries.length}.`,
    );
  if (!entries.every(({ Id }) => /^[\w-]{1,80}$/.test(Id ?? "")))
    throw new SqsError(
      "InvalidBatchEntryId",
      "A batch entry id must have 1 to 80 letters, digits, hyphens or underscores.",
    );
  if (new Set(entries.map(({ Id }) => Id)).size < entries.length)
    throw new SqsError("BatchEntryIdsNotDistinct", "Two or more batch entries in the request have the same Id.");
}

/**
 * Checks a SendMessageBatch for the errors that fail the whole request, and not just one entry. `queue` holds the
 * attributes of the target queue.
 */
export function checkSentBatch(entries: readonly Json[], queue: Json): void {
  const bytes = entries.reduce((sum: number, entry) => sum + bytesOf(entry), 0);
  if (bytes > MESSAGE_BYTES_MAX)
    throw new SqsError(
      "BatchRequestTooLong",
      `Batch requests cannot be longer than ${MESSAGE_BYTES_MAX} bytes. You have sent ${bytes} bytes.`,
    );
  for (const entry of entries) checkFifoIds(entry, queue, "InvalidParameterValue");
}

function checkFifoIds(message: Json, queue: Json, codeWithoutGroup: string): void {
  if (!queue.FifoQueue) return;
  if (message.MessageGroupId === undefined) throw missing("MessageGroupId", codeWithoutGroup);
  if (message.MessageDeduplicationId === undefined && queue.ContentBasedDeduplication !== "true")
    throw new SqsError(
      "InvalidParameterValue",
      "The queue should either have ContentBasedDeduplication enabled or MessageDeduplicationId provided explicitly",
    );
}

/** Checks the input of SendMessage, or an entry of SendMessageBatch, for a queue with these attributes. */
export function checkMessage(message: Json, queue: Json): void {
  const { MessageBody, MessageAttributes, MessageSystemAttributes } = message;
  if (!MessageBody || typeof MessageBody !== "string") throw missing("MessageBody");
  if (INVALID_CHARACTER.test(MessageBody))
    throw new SqsError("InvalidMessageContents", "The message contains characters outside the allowed set.");
  checkFifoIds(message, queue, "MissingParameter");
  const foreign = queue.FifoQueue ? "DelaySeconds" : "MessageDeduplicationId";
  if (message[foreign]) throw invalid(foreign, message[foreign], "It is not valid for this queue type");
  for (const name of Object.keys(MessageSystemAttributes ?? {}))
    if (name !== "AWSTraceHeader")
      throw invalid("MessageSystemAttributes", name, "The only system attribute is AWSTraceHeader");
  const attributes = Object.entries<Json>(MessageAttributes ?? {});
  for (const [i, [name, content]] of attributes.entries()) {
    const wrong = (reason: string): SqsError => invalid("MessageAttributes", name, reason);
    const type = /^(String|Number|Binary)(?:\..{1,249})?$/.exec(content?.DataType)?.[1];
    const value = type === "Binary" ? content.BinaryValue : content?.StringValue;
    if (i === ATTRIBUTES_MAX) throw wrong(`At most ${ATTRIBUTES_MAX} attributes are allowed`);
    if (!ATTRIBUTE_NAME.test(name)) throw wrong("The name is reserved or malformed");
    if (type === undefined) throw wrong("Its DataType must be String, Number or Binary");
    if (!value) throw wrong(`It must contain a non-empty value of type ${type}`);
    if (type === "Number" && !/^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i.test(value))
      throw wrong("It must be a number");
  }
  if (bytesOf(message) > Number(queue.MaximumMessageSize))
    throw new SqsError(
      "InvalidParameterValue",
      `One or more parameters are invalid. Reason: Message must be shorter than ${queue.MaximumMessageSize} bytes.`,
    );
}

/** Returns the size of a message: its body, and the name, type and value of each attribute. */
function bytesOf({ MessageBody = "", MessageAttributes }: Json): number {
  return Object.entries<Json>(MessageAttributes ?? {}).reduce(
    (sum, [name, content]) => sum + Buffer.byteLength(name + content?.DataType) + attributeBytes(content).length,
    Buffer.byteLength(String(MessageBody)),
  );
}

/** Returns the bytes of a message attribute's value. */
export function attributeBytes(content: Json): Buffer {
  return /^Binary/.test(content?.DataType)
    ? Buffer.from(String(content.BinaryValue ?? ""), "base64")
    : Buffer.from(String(content?.StringValue ?? ""));
}

/** Parses JSON into an object. Returns undefined if the text is not JSON. */
export function objectIn(text: string): Json {
  try {
    return Object(JSON.parse(text));
  } catch {
    return undefined;
  }
}

function unknownAttribute(name: string): SqsError {
  return new SqsError("InvalidAttributeName", `Unknown Attribute ${name}.`);
}
