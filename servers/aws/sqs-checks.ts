/** Checks the input of an SQS request for the values that SQS rejects and fauxqs accepts. */
import { leaveOut } from "../kit/fidelity.ts";
import { ACCESS_CONTROL } from "./s3-checks.ts";
import { refuse } from "./wire.ts";

// biome-ignore lint/suspicious/noExplicitAny: the JSON of SQS, which these checks and fauxqs validate.
export type Json = any;

export type Rejection = { readonly Code: string; readonly Message: string };

const DELAY_SECONDS_MAX = 900;
const ATTRIBUTES_MAX = 10;
/** Matches a valid MessageGroupId, MessageDeduplicationId or ReceiveRequestAttemptId. */
const ID = /^[!-~]{1,128}$/;
/** Matches the name of a message attribute. SQS also accepts letters outside of ASCII, although it does not say so. */
const ATTRIBUTE_NAME = /^(?!aws\.|amazon\.|\.|.*\.\.|.*\.$)[\p{L}\p{N}_.-]{1,256}$/iu;
/** The attributes that only FIFO queues have, each with its allowed values. */
const OF_FIFO: { readonly [name: string]: readonly string[] } = {
  ContentBasedDeduplication: ["true", "false"],
  DeduplicationScope: ["queue", "messageGroup"],
  FifoThroughputLimit: ["perQueue", "perMessageGroupId"],
};
const SETTABLE = [
  ...["VisibilityTimeout", "DelaySeconds", "MaximumMessageSize", "MessageRetentionPeriod", "RedrivePolicy"],
  ...["ReceiveMessageWaitTimeSeconds", "RedriveAllowPolicy", "Policy", "KmsMasterKeyId", "FifoQueue"],
  ...["KmsDataKeyReusePeriodSeconds", "SqsManagedSseEnabled", ...Object.keys(OF_FIFO)],
];
const READ_ONLY =
  /^(?:All|QueueArn|ApproximateNumberOfMessages(?:NotVisible|Delayed)?|(?:Created|LastModified)Timestamp)$/;

export const isFifo = (name: string): boolean => name.endsWith(".fifo");

const invalid = (parameter: string, reason: string, Code = "InvalidParameterValue"): Rejection => ({
  Code,
  Message: `The value of the parameter ${parameter} is invalid. Reason: ${reason}.`,
});

/**
 * Returns why SQS rejects a request to the queue `name`, apart from its messages and receipt handles. `current` has the
 * queue's attributes. Throws ServerError for an option that would be ignored, if the server is strict.
 */
export function requestRejection(action: string, name: string, input: Json, current: Json): Rejection | undefined {
  if (input.MaxNumberOfMessagesPerSecond !== undefined) refuse("MaxNumberOfMessagesPerSecond of SQS");
  if (input.MaxResults < 1 || input.MaxResults > 1_000) return invalid("MaxResults", "It must be from 1 to 1000");
  if (!ID.test(input.ReceiveRequestAttemptId ?? "-")) return invalid("ReceiveRequestAttemptId", `It must match ${ID}`);
  if (Array.isArray(input.Entries) && input.Entries.some((entry: Json) => entry?.Id?.length > 80))
    return invalid("Id", "It can be at most 80 letters long", "InvalidBatchEntryId");
  if (action === "CreateQueue" && (name.length > 80 || !/^[\w-]+(?:\.fifo)?$/.test(input.QueueName)))
    return invalid("QueueName", "It can only include 1 to 80 alphanumeric characters, hyphens, or underscores");
  if (action === "CreateQueue" && isFifo(name) && input.Attributes?.FifoQueue !== "true")
    return invalid("QueueName", "Only a queue with the attribute FifoQueue can have the suffix .fifo");
  for (const each of action === "GetQueueAttributes" ? [input.AttributeNames ?? []].flat() : [])
    if (!SETTABLE.includes(each) && !READ_ONLY.test(each)) return unknownAttribute(each);
  return input.Attributes && attributesRejection(name, input.Attributes, current);
}

/** Returns why SQS rejects these attributes of the queue `name`, which already has the attributes `current`. */
export function attributesRejection(name: string, given: Json, current: Json = {}): Rejection | undefined {
  const wrong = (attribute: string, reason: string): Rejection => invalid(attribute, reason, "InvalidAttributeValue");
  if (given.Policy || given.RedriveAllowPolicy) leaveOut(ACCESS_CONTROL);
  for (const [attribute, value] of Object.entries<string>(given)) {
    const values = OF_FIFO[attribute];
    if (!SETTABLE.includes(attribute) || (values && !isFifo(name))) return unknownAttribute(attribute);
    if (values?.includes(value) === false) return wrong(attribute, `It must be ${values.join(" or ")}`);
  }
  const { FifoThroughputLimit, DeduplicationScope, KmsDataKeyReusePeriodSeconds = 60 } = { ...current, ...given };
  if (FifoThroughputLimit === "perMessageGroupId" && DeduplicationScope !== "messageGroup")
    return wrong("FifoThroughputLimit", "perMessageGroupId needs the DeduplicationScope messageGroup");
  if (!(KmsDataKeyReusePeriodSeconds >= 60 && KmsDataKeyReusePeriodSeconds <= 86_400))
    return wrong("KmsDataKeyReusePeriodSeconds", "It must be from 60 to 86400");
  if (!given.RedrivePolicy) return undefined;
  const { deadLetterTargetArn: target, maxReceiveCount: count } = objectIn(given.RedrivePolicy) ?? {};
  if (!/^arn:[\w-]+:sqs:/.test(target) || !(count >= 1 && count <= 1_000))
    return invalid("RedrivePolicy", "It needs a deadLetterTargetArn, and a maxReceiveCount from 1 to 1000");
  if (isFifo(target) === isFifo(name)) return undefined;
  return invalid("RedrivePolicy", "The dead-letter queue must be of the same type as the source");
}

/** Returns why SQS rejects the input of SendMessage, or an entry of SendMessageBatch. */
export function messageRejection(name: string, message: Json): Rejection | undefined {
  const { MessageBody, DelaySeconds = 0, MessageAttributes, MessageSystemAttributes } = message;
  if (!MessageBody) return invalid("MessageBody", "It must not be empty", "MissingParameter");
  if (!Number.isInteger(DelaySeconds) || DelaySeconds < 0 || DelaySeconds > DELAY_SECONDS_MAX)
    return invalid("DelaySeconds", `It must be from 0 to ${DELAY_SECONDS_MAX}`);
  for (const id of ["MessageGroupId", "MessageDeduplicationId"])
    if (!ID.test(message[id] ?? "-")) return invalid(id, `It must match ${ID}`);
  if (!isFifo(name) && message.MessageDeduplicationId !== undefined)
    return invalid("MessageDeduplicationId", "It is not valid for this queue type");
  if (Object.keys(MessageSystemAttributes ?? {}).some((each) => each !== "AWSTraceHeader"))
    return invalid("MessageSystemAttributes", "The only system attribute is AWSTraceHeader");
  const attributes = Object.entries<Json>(MessageAttributes ?? {});
  if (attributes.length > ATTRIBUTES_MAX) return invalid("MessageAttributes", `At most ${ATTRIBUTES_MAX} are allowed`);
  for (const [attribute, content] of attributes) {
    const type = /^(String|Number|Binary)(?:\..{1,249})?$/.exec(content?.DataType)?.[1];
    const value = type === "Binary" ? content.BinaryValue : content?.StringValue;
    const parameter = `MessageAttributes.${attribute}`;
    if (!ATTRIBUTE_NAME.test(attribute)) return invalid(parameter, "Its name is reserved or malformed");
    if (type === undefined) return invalid(parameter, "Its DataType must be String, Number or Binary");
    if (!value) return invalid(parameter, `It must contain a non-empty value of type ${type}`);
    if (type === "Number" && !/^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i.test(value))
      return invalid(parameter, "It must be a number");
  }
  return undefined;
}

/** Parses JSON into an object. Returns undefined if the text is not JSON. */
export function objectIn(text: string): Json {
  try {
    return Object(JSON.parse(text));
  } catch {
    return undefined;
  }
}

function unknownAttribute(name: string): Rejection {
  return { Code: "InvalidAttributeName", Message: `Unknown Attribute ${name}.` };
}
