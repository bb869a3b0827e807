/** Describes requests to S3 and SQS and their responses for the trace, as in "S3 complete k1 with parts [2]". */
import { readable } from "../kit/reader.ts";
import { signedService } from "./names.ts";
import { callOf, plainCall, sourceOf } from "./s3-call.ts";
import type { Request } from "./wire.ts";
import { textsOf } from "./xml.ts";

/** The text of a request, and a function that gives the text of its response's body. */
export type Described = { readonly text: string; readonly reply: (body: Buffer) => string };

type Json = { readonly [name: string]: unknown };

/** Matches the texts of the requests that change nothing. */
export const AWS_READ: RegExp = /^(?:S3|SQS) (?:get|head|list|Get|List)/;

/** Matches the query parameters of a listing of objects. The older form, `ListObjects`, may have none. */
const LISTING_PARAMETER = /^(?:x-.*|prefix|delimiter|marker|max-keys|encoding-type)$/i;

const HANDLE_LENGTH = 8;
const SQS_VERBS: ReadonlyMap<string, string> = new Map([
  ["SendMessage", "send to"],
  ["ReceiveMessage", "receive"],
  ["DeleteMessage", "delete from"],
  ["ChangeMessageVisibility", "change the visibility in"],
]);

/**
 * Describes a request to S3 or SQS for the trace. Returns undefined if the request goes to neither service, or is
 * malformed.
 */
export function describeAws(request: Request): Described | undefined {
  const { target, headers, body } = request;
  const action = /^AmazonSQS\.(.+)/.exec(headers["x-amz-target"] ?? "")?.[1];
  if (action !== undefined) return describeSqs(action, body);
  try {
    return signedService(`${target} ${headers["authorization"]}`) === "s3" ? describeS3(request) : undefined;
  } catch (error) {
    if (error instanceof RangeError) return undefined; // The chunks of a streamed body are malformed.
    throw error;
  }
}

function describeS3(request: Request): Described {
  const call = plainCall(callOf(request));
  const { method, bucket, key, query, headers, body } = call;
  const [upload, part, source] = [query.get("uploadId"), query.get("partNumber"), sourceOf(call)];
  const listOf = (xml: Buffer, name: string): string => `[${textsOf(xml.toString(), name).join(", ")}]`;
  const conditions = ["if-match", "if-none-match", "range"].flatMap((name) =>
    headers[name] === undefined ? [] : `${name} ${headers[name]}`,
  );
  const remarks = [...(upload === null ? [] : [`upload ${upload.slice(-HANDLE_LENGTH)}`]), ...conditions];
  const described = (words: string, reply: Described["reply"] = () => "", content = ""): Described => ({
    text: `S3 ${words}${remarks.length === 0 ? "" : ` (${remarks.join(", ")})`}${content}`,
    reply: (xml) =>
      /^(?:<\?xml.*?>\s*)?<Error>/.test(xml.toString("latin1", 0, 99))
        ? `error ${textsOf(xml.toString(), "Code")}`
        : reply(xml),
  });
  const [subresource] = [...query.keys()].filter((name) => !/^(?:x-|response-|partNumber$|uploadId$)/i.test(name));
  if (query.has("uploads") && method === "POST")
    return described(
      `begin an upload of ${key}`,
      (xml) => `upload ${textsOf(xml.toString(), "UploadId")[0]?.slice(-HANDLE_LENGTH)}`,
    );
  if (query.has("uploads")) return described(`list the uploads of ${bucket}`, (xml) => listOf(xml, "Key"));
  if (query.has("delete"))
    return described(`delete ${listOf(body, "Key")}`, (xml) =>
      xml.includes("<Error>") ? `errors ${listOf(xml, "Code")}` : "",
    );
  if (upload !== null && method === "POST")
    return described(`complete ${key} with parts ${listOf(body, "PartNumber")}`);
  if (upload !== null && method === "GET")
    return described(`list the parts of ${key}`, (xml) => listOf(xml, "PartNumber"));
  if (upload !== null && method === "DELETE") return described(`abort the upload of ${key}`);
  if (bucket === "" && method === "GET") return described("list the buckets", (xml) => listOf(xml, "Name"));
  const isOlderListing = query.has("prefix") || [...query.keys()].every((name) => LISTING_PARAMETER.test(name));
  if (key === "" && (query.has("list-type") || (method === "GET" && isOlderListing)))
    return described(
      `list ${bucket}/${query.get("prefix") ?? ""}`,
      (xml) => listOf(xml, "Key") + (xml.includes("<IsTruncated>true") ? ", truncated" : ""),
    );
  const object = `${part === null ? "" : `part ${part} of `}${key || `bucket ${bucket}`}${subresource ? `?${subresource}` : ""}`;
  if (source !== undefined) return described(`copy ${source.key} to ${object}`);
  return described(`${method.toLowerCase()} ${object}`, readable, body.length === 0 ? "" : `: ${readable(body)}`);
}

function describeSqs(action: string, body: Buffer): Described | undefined {
  const { QueueUrl, QueueName = `${QueueUrl ?? ""}`.split("/").at(-1), Entries, ...rest } = jsonOf(body) ?? {};
  if (!QueueName) return undefined;
  const verb = SQS_VERBS.get(action.replace(/Batch$/, "")) ?? action;
  const contents = Array.isArray(Entries) ? `: [${Entries.map(entryText).join(", ")}]` : "";
  const own = SQS_VERBS.has(action) || contents !== "" ? entryText(rest) : JSON.stringify(rest).replace(/^\{\}$/, "");
  return {
    text: `SQS ${verb} ${QueueName}${contents}${own === "" ? "" : own.startsWith("(") ? ` ${own}` : `: ${own}`}`,
    reply: (bytes) => {
      const { __type, Messages = [], Failed = [] } = jsonOf(bytes) ?? {};
      if (typeof __type === "string") return `error ${__type.split("#").at(-1)}`;
      if (action === "ReceiveMessage") return [Messages].flat().map(entryText).join(", ") || "no message";
      if (Array.isArray(Failed) && Failed.length > 0) return `failed: ${JSON.stringify(Failed)}`;
      return verb === action ? readable(bytes) : "";
    },
  };
}

/** Describes one message or one entry of a batch by its body, its receipt handle and its options. */
function entryText(entry: unknown): string {
  const { MessageBody, Body = MessageBody, ReceiptHandle, ...options }: Json = Object(entry);
  const remarks = Object.entries({
    receipt: typeof ReceiptHandle === "string" ? ReceiptHandle.slice(-HANDLE_LENGTH) : undefined,
    group: options["MessageGroupId"],
    "deduplication id": options["MessageDeduplicationId"],
    "delay seconds": options["DelaySeconds"],
    "visibility seconds": options["VisibilityTimeout"],
  }).flatMap(([name, value]) => (value === undefined ? [] : `${name} ${JSON.stringify(value).replaceAll('"', "")}`));
  return [typeof Body === "string" && Body, remarks.length > 0 && `(${remarks.join(", ")})`].filter(Boolean).join(" ");
}

function jsonOf(bytes: Buffer): Json | undefined {
  try {
    return Object(JSON.parse(bytes.toString()));
  } catch {
    return undefined;
  }
}
