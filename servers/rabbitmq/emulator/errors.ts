/** AMQP errors, each of which closes a channel or a connection. */
import { type Arguments, METHODS, type MethodName } from "../methods.ts";

const CODES = {
  CONNECTION_FORCED: 320,
  ACCESS_REFUSED: 403,
  NOT_FOUND: 404,
  RESOURCE_LOCKED: 405,
  PRECONDITION_FAILED: 406,
  FRAME_ERROR: 501,
  CHANNEL_ERROR: 504,
  UNEXPECTED_FRAME: 505,
  NOT_ALLOWED: 530,
  NOT_IMPLEMENTED: 540,
};

const TEXT_MAX = 255;

export class AmqpError extends Error {
  readonly code: number;
  /** The feature of RabbitMQ that this broker lacks, if that caused the error. */
  readonly feature: string | undefined;

  constructor(name: keyof typeof CODES, text: string, feature?: string) {
    super(`${name} - ${text}`);
    this.code = CODES[name];
    this.feature = feature;
  }

  get closesConnection(): boolean {
    return this.code < 400 || this.code >= 500;
  }

  /** Returns the fields of the `channel.close` or `connection.close` that reports this error. */
  fieldsFor(cause: MethodName | undefined): Arguments {
    const [classId, methodId] = cause === undefined ? [0, 0] : METHODS[cause];
    const text = this.message.length > TEXT_MAX ? `${this.message.slice(0, TEXT_MAX - 3)}...` : this.message;
    return { code: this.code, text, classId, methodId };
  }
}

export function failed(text: string): AmqpError {
  return new AmqpError("PRECONDITION_FAILED", text);
}

export function unsupported(feature: string): AmqpError {
  return new AmqpError("NOT_IMPLEMENTED", `Seedbed's RabbitMQ does not support ${feature}`, feature);
}
