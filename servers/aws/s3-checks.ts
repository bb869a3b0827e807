/**
 * Adds the request checks that fauxqs, the underlying S3 emulator, lacks. They find values that the real S3 rejects,
 * and options that fauxqs would silently ignore.
 */
import { leaveOut } from "../kit/fidelity.ts";
import { ALGORITHMS, checksumOf } from "./checksums.ts";
import { type Call, sourceOf } from "./s3-call.ts";
import { type Response, refuse } from "./wire.ts";
import { errorResponse } from "./xml.ts";

const KEY_BYTES_MAX = 1_024;
const METADATA_BYTES_MAX = 2_048;
const PARTS_MAX = 10_000;
const STORAGE_CLASSES = "STANDARD REDUCED_REDUNDANCY STANDARD_IA ONEZONE_IA INTELLIGENT_TIERING GLACIER_IR";
/** The storage classes whose objects must be restored before they can be read. */
const ARCHIVES = ["GLACIER", "DEEP_ARCHIVE"];

export const ACCESS_CONTROL = "access control in S3 and SQS, such as ACLs and policies";

/** Patterns for the supported `x-amz-` request headers, without that prefix. */
const KNOWN_HEADERS = [
  ...["date", "content-sha256", "security-token", "user-agent", "api-version", "request-payer", "meta-.*"],
  ...[`checksum-(?:mode|algorithm|type|${ALGORITHMS.join("|")})`, "sdk-checksum-algorithm", "trailer"],
  ...["decoded-content-length", "copy-source(?:-range)?", "(?:metadata|tagging)-directive", "tagging"],
  ...["storage-class", "website-redirect-location", "object-attributes", "max-parts", "part-number-marker"],
  "server-side-encryption(?:-aws-kms-key-id|-bucket-key-enabled|-context)?",
];
const KNOWN_HEADER = new RegExp(`^x-amz-(?:${KNOWN_HEADERS.join("|")})$`);
const ACCESS_HEADER = /^x-amz-(?:acl|grant-.*|object-ownership|(?:source-)?expected-bucket-owner|confirm-remove-.*)$/;

/**
 * Throws ServerError if an S3 request has an option that the emulator would silently ignore. Access control headers are
 * the exception: they are accepted, and the report lists access control as untested.
 */
export function requireKnownOptions({ method, bucket, headers, query }: Call): void {
  const refuseOption = (option: string): void => refuse(`${option} in S3`);
  for (const [name, value] of Object.entries(headers))
    if (ACCESS_HEADER.test(name)) leaveOut(ACCESS_CONTROL);
    else if (name.startsWith("x-amz-") && !KNOWN_HEADER.test(name) && value !== "false")
      refuseOption(`the header ${name}`);
  const storage = headers["x-amz-storage-class"]!;
  if (ARCHIVES.includes(storage)) refuseOption(`the storage class ${storage}`);
  const algorithm = headers["x-amz-checksum-algorithm"]?.toLowerCase();
  if (algorithm !== undefined && (!ALGORITHMS.includes(algorithm) || headers["x-amz-copy-source"] !== undefined))
    refuseOption(`ChecksumAlgorithm ${algorithm.toUpperCase()} in ${query.has("uploads") ? "an upload" : "a copy"}`);
  if (query.has("uploads") && headers["x-amz-checksum-type"] === "FULL_OBJECT" && algorithm !== "crc64nvme")
    refuseOption("ChecksumType FULL_OBJECT");
  if (method === "POST" && query.has("uploadId") && ALGORITHMS.some((name) => `x-amz-checksum-${name}` in headers))
    refuseOption("a checksum in CompleteMultipartUpload");
  for (const name of bucket === "" ? query.keys() : []) if (name !== "x-id") refuseOption(`${name} of ListBuckets`);
}

/** Returns the error with which S3 rejects the request, or undefined. `exists` is true if its key has an object. */
export function errorOf(call: Call, exists: boolean): Response | undefined {
  const { method, bucket, key, query, headers } = call;
  const invalid = (message: string, code = "InvalidArgument"): Response => errorResponse(400, code, message);
  const isAmong = (name: string, values: string): boolean =>
    headers[name] === undefined || values.split(" ").includes(headers[name]);
  const metadata = Object.entries(headers).flatMap(([name, value]) =>
    name.startsWith("x-amz-meta-") ? name.slice("x-amz-meta-".length) + value : [],
  );
  const part = Number(query.get("partNumber") ?? 1);
  if (Buffer.byteLength(key) > KEY_BYTES_MAX) return invalid("Your key is too long", "KeyTooLongError");
  if (metadata.join("").length > METADATA_BYTES_MAX)
    return invalid("Your metadata headers exceed the maximum allowed metadata size", "MetadataTooLarge");
  if (!isAmong("x-amz-storage-class", [STORAGE_CLASSES, ...ARCHIVES].join(" ")))
    return invalid("The storage class you specified is not valid", "InvalidStorageClass");
  for (const kind of ["metadata", "tagging"])
    if (!isAmong(`x-amz-${kind}-directive`, "COPY REPLACE")) return invalid(`Unknown ${kind} directive.`);
  if (!isAmong("x-amz-server-side-encryption", "AES256 aws:kms aws:kms:dsse"))
    return invalid("The encryption method specified is not supported");
  if (!/^(?:\/|https?:\/\/)/.test(headers["x-amz-website-redirect-location"] ?? "/"))
    return invalid("The website redirect location must begin with /, http:// or https://", "InvalidRedirectLocation");
  if (!Number.isInteger(part) || part < 1 || part > PARTS_MAX)
    return invalid(`Part number must be an integer between 1 and ${PARTS_MAX}, inclusive`);
  if (query.has("partNumber") && headers["range"] !== undefined)
    return invalid("Cannot specify both Range header and partNumber query parameter", "InvalidRequest");
  if ((query.get("encoding-type") ?? "url") !== "url") return invalid("Invalid Encoding Method specified in Request");
  if (/^P/.test(method) && (headers["if-none-match"] ?? "*") !== "*")
    return errorResponse(501, "NotImplemented", "A header you provided implies functionality that is not implemented");
  const source = sourceOf(call);
  const changes = ["storage-class", "website-redirect-location", "server-side-encryption"];
  const isChanged = headers["x-amz-metadata-directive"] === "REPLACE" || changes.some((it) => `x-amz-${it}` in headers);
  if (exists && source?.bucket === bucket && source.key === key && !query.has("uploadId") && !isChanged)
    return invalid("This copy request is illegal because it is trying to copy an object to itself", "InvalidRequest");
  return tagsError(headers["x-amz-tagging"] ?? "") ?? checksumError(call);
}

/** Returns the error for invalid tags, which are given as a query string. */
export function tagsError(tags: string): Response | undefined {
  const all = [...new URLSearchParams(tags)];
  if (all.length > 10) return errorResponse(400, "BadRequest", "Object tags cannot be greater than 10");
  const isValid = ([key, value]: [string, string]): boolean =>
    key !== "" && key.length <= 128 && value.length <= 256 && /^[\p{L}\p{N}\p{Z}_.:/=+@-]*$/u.test(key + value);
  if (all.every(isValid) && new Map(all).size === all.length) return undefined;
  return errorResponse(400, "InvalidTag", "A tag that you have provided is invalid, or its key is not unique");
}

function checksumError({ method, query, headers, body }: Call): Response | undefined {
  const md5 = headers["content-md5"];
  if (md5 !== undefined && !/^[A-Za-z\d+/]{22}==$/.test(md5))
    return errorResponse(400, "InvalidDigest", "The Content-MD5 you specified was invalid.");
  // In CompleteMultipartUpload, the checksum header covers the whole object, not the request's body, so check only the
  // MD5.
  const others = method === "POST" && query.has("uploadId") ? [] : ALGORITHMS;
  const wrong = ["md5", ...others].find((name) => {
    const given = name === "md5" ? md5 : headers[`x-amz-checksum-${name}`];
    return given !== undefined && given !== checksumOf(name, body);
  });
  if (wrong === undefined) return undefined;
  return errorResponse(400, "BadDigest", `The ${wrong.toUpperCase()} you specified did not match what we received.`);
}
