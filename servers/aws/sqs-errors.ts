/** The errors of SQS, with the types, codes and statuses that the real service sends. */

/**
 * Matches the errors whose code in the older Query protocol is "AWS.SimpleQueueService." followed by their name. SDKs
 * still report that code.
 */
const PREFIXED = /^(?:Batch|EmptyBatch|InvalidBatch|TooManyEntries|PurgeQueue|QueueDeleted)/;
const QUERY_CODES: { readonly [code: string]: string } = {
  QueueDoesNotExist: "AWS.SimpleQueueService.NonExistentQueue",
  QueueNameExists: "QueueAlreadyExists",
};
/** Maps the code of each error that all AWS services share to its type name in the JSON protocol. */
const COMMON_TYPES: { readonly [code: string]: string } = {
  InvalidParameterValue: "InvalidParameterValueException",
  MissingParameter: "MissingRequiredParameterException",
  SerializationException: "SerializationException",
};
const STATUSES: { readonly [code: string]: number } = {
  PurgeQueueInProgress: 403,
  ReceiptHandleIsInvalid: 404,
  ResourceNotFoundException: 404,
};

/** The rejection of a request, or of one entry of a batch. */
export class SqsError extends Error {
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }

  get status(): number {
    return STATUSES[this.code] ?? 400;
  }

  get type(): string {
    const common = COMMON_TYPES[this.code];
    return common === undefined ? `com.amazonaws.sqs#${this.code}` : `com.amazon.coral.service#${common}`;
  }

  get queryCode(): string {
    return QUERY_CODES[this.code] ?? (PREFIXED.test(this.code) ? `AWS.SimpleQueueService.${this.code}` : this.code);
  }
}

export function invalid(parameter: string, value: unknown, reason: string): SqsError {
  return new SqsError(
    "InvalidParameterValue",
    `Value ${value} for parameter ${parameter} is invalid. Reason: ${reason}.`,
  );
}

export function missing(parameter: string, code: string = "MissingParameter"): SqsError {
  return new SqsError(code, `The request must contain the parameter ${parameter}.`);
}
