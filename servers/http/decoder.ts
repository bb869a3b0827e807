/** Decodes HTTP/1.1 messages into short texts, such as "POST /orders {…}" and "201 {…}". */
import { signedService } from "../aws/names.ts";
import { AWS_READ, type Described, describeAws } from "../aws/sentences.ts";
import type { Advice } from "../kit/advice.ts";
import { ALL, EMPTY, type Statement } from "../kit/statement.ts";
import { bodyOf, headOf } from "./message.ts";
import { type Decoder, type Parser, type Protocol, type Request, readable } from "../kit/reader.ts";

/** The HTTP statuses that indicate contention: Conflict, Precondition Failed and Locked. */
const CONTENDED = ["409", "412", "423"];
const S3_ADVICE: Advice = {
  anomalies: {
    any: 'write with IfMatch and the ETag that was read, or with IfNoneMatch: "*", and start again after a 412 or 409.',
  },
};

export function isHttp(bytes: Buffer): boolean {
  return /^[A-Z]+ \S+ HTTP\/1\.[01]\r\n/.test(bytes.toString("latin1", 0, 4096));
}

export function http(): Protocol {
  /** The requests that have no response yet. A request to S3 or SQS gets its `description` only if it is traced. */
  const open: { readonly method: string; description?: Described | undefined }[] = [];
  let isUpgraded = false;
  const parser =
    (isRequest: boolean): Parser<Request> =>
    (bytes) => {
      if (isUpgraded) return { length: bytes.length };
      const head = headOf(bytes);
      if (head === undefined) return undefined;
      const { first, headers, end } = head;
      const [method = "", target = ""] = first.split(" ");
      const header = (name: RegExp): string | undefined => headers.find(([given]) => name.test(given))?.[1];
      if (!isRequest && !first.startsWith("HTTP/1.")) throw new RangeError("no status line");
      if (!isRequest && target === "100") return { length: end };
      const isEmpty = !isRequest && (open[0]?.method === "HEAD" || ["101", "204", "304"].includes(target));
      const body = bodyOf(bytes, head, isEmpty);
      if (body === undefined) return undefined;
      if (isRequest) open.push({ method });
      const request = isRequest ? open.at(-1) : open.shift();
      isUpgraded = !isRequest && target === "101";
      // Show only the idempotency key. The other headers are similar in all requests, and may contain credentials.
      const key = isRequest ? header(/^(?:x-)?idempotency-key$/) : undefined;
      // Show the Host header's domain, which is all that distinguishes one outside service from another.
      const service = /^(?:[\w-]+\.)+[a-z]{2,}(?=:|$)/i.exec(header(/^host$/) ?? "")?.[0] ?? "";
      // Show the SQS operation from its header, because all SQS requests have the same path.
      const operation = /^AmazonSQS\.(.+)/.exec(header(/^x-amz-target$/) ?? "")?.[1];
      const action = operation === undefined ? "" : ` ${operation}`;
      const start = isRequest
        ? `${method} ${service}${target}${action}${key === undefined ? "" : ` (key ${key})`}`
        : target;
      const text = `${start} ${readable(body.bytes)}`;
      const traced = (): string => {
        if (!isRequest) return request?.description ? `${target} ${request.description.reply(body.bytes)}` : text;
        request!.description = describeAws({ method, target, headers: Object.fromEntries(headers), body: body.bytes });
        return request!.description?.text ?? text;
      };
      return {
        length: body.end,
        value: {
          text,
          traced,
          statement: () => httpStatement(method, service),
          ...(!isRequest && CONTENDED.includes(target) && { isContended: true }),
        },
      };
    };
  return { name: "http", request: parser(true), response: parser(false) };
}

export function httpStatement(method: string, host = ""): Statement {
  const places = [ALL, host.toLowerCase()];
  return { ...EMPTY, reads: places, writes: method === "GET" || method === "HEAD" ? [] : places };
}

export const DECODER: Decoder = {
  open: (sent) => {
    if (!isHttp(sent)) return null;
    return signedService(sent.toString("latin1", 0, 4096)) === "s3" ? { ...http(), advice: S3_ADVICE } : http();
  },
  shown: { statement: (text) => httpStatement(AWS_READ.test(text) ? "GET" : text.split(" ", 1)[0]!) },
};
