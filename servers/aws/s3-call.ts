/** Parses a request to S3 into its bucket, key and options. */
import { unescape as percentDecoded } from "node:querystring";
import { chunkedBodyOf } from "../http/message.ts";
import { bucketIn } from "./names.ts";
import type { Request } from "./wire.ts";

type Place = { readonly bucket: string; readonly key: string };
export type Call = Request & Place & { readonly query: URLSearchParams };

/**
 * The names of S3 actions by subresource (query parameter), where the name cannot be derived from the HTTP method and
 * the subresource.
 */
const ACTIONS: { readonly [subresource: string]: string } = {
  versions: "ListObjectVersions",
  versionId: "a VersionId",
  restore: "RestoreObject",
  select: "SelectObjectContent",
  renameObject: "RenameObject",
};

export function callOf(request: Request): Call {
  const [, path = "", query = ""] = /^\/([^?]*)\??(.*)/.exec(request.target) ?? [];
  const inHost = bucketIn((request.headers["host"] ?? "").replace(/:\d+$/, "").toLowerCase());
  const [bucket = "", ...rest] = [...(inHost === undefined ? [] : [inHost]), ...path.split("/")];
  return { ...request, bucket, key: percentDecoded(rest.join("/")), query: new URLSearchParams(query) };
}

/**
 * Normalizes an S3 request, so that all of its options are in its headers. A presigned URL has some options in its
 * query string, and a streamed body (`aws-chunked`) has its checksum in a trailer.
 */
export function plainCall(call: Call): Call {
  // Move the lower-case `x-amz-` query parameters to the headers, which leaves out the signature's (`X-Amz-`). Skip
  // checksums: in a presigned URL they are computed for an empty body, and S3 ignores them.
  const hoisted = [...call.query].filter(([name]) => /^x-amz-(?!.*checksum)/.test(name));
  const { "content-encoding": given = "", ...others } = { ...Object.fromEntries(hoisted), ...call.headers };
  const isStreamed = given.includes("aws-chunked") || others["x-amz-content-sha256"]?.startsWith("STREAMING-");
  const body = isStreamed ? chunkedBodyOf(Buffer.concat([call.body, Buffer.from("\r\n")]), 0)?.bytes : undefined;
  const tail = call.body.subarray(-300).toString("latin1");
  const trailer = body && /\n(x-amz-checksum-\w+):(\S+)\s+(?:x-amz-trailer-signature:\w+\s+)?$/.exec(tail);
  const encoding = body ? given.replace(/,\s*aws-chunked|aws-chunked,?\s*/, "") : given;
  const headers = { ...others, ...(encoding && { "content-encoding": encoding }) };
  return { ...call, headers: trailer ? { ...headers, [trailer[1]!]: trailer[2]! } : headers, body: body ?? call.body };
}

/** Returns the source bucket and key of a copy request, or undefined for any other request. */
export function sourceOf({ headers }: Call): Place | undefined {
  const [, bucket, key] = /^\/?([^/]+)\/(.*)/s.exec(percentDecoded(headers["x-amz-copy-source"] ?? "")) ?? [];
  return bucket === undefined ? undefined : { bucket, key: key! };
}

/** Returns the name of the action that a query parameter selects, such as "GetBucketVersioning". */
export function actionOf({ method, key }: Call, subresource: string): string {
  const words = [method.toLowerCase(), key === "" ? "bucket" : "object", ...subresource.split("-")];
  if (Object.hasOwn(ACTIONS, subresource)) return ACTIONS[subresource]!;
  return words.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join("");
}
