/**
 * Keeps the object properties, such as tags, that the S3 emulator fauxqs does not store. Also adjusts ranged and
 * conditional reads, so that fauxqs answers them as S3 does.
 */
import type { Call } from "./s3-call.ts";
import type { Headers, Response } from "./wire.ts";

/** Matches the headers that S3 stores with an object, but fauxqs does not. */
const PROPERTY = /^(?:expires|x-amz-(?:tagging|storage-class|website-redirect-location|server-side-encryption.*))$/;

export function propertiesIn(headers: Headers): Headers {
  const isKept = ([name, value]: [string, string]): boolean => PROPERTY.test(name) && value !== "STANDARD";
  return Object.fromEntries(Object.entries(headers).filter(isKept));
}

/** Returns the properties of the object that a write creates. `source` is the object that it copies, if any. */
export function propertiesOf({ headers }: Call, source: Response | undefined): Headers {
  const from = (directive: string): Headers =>
    source === undefined || headers[`x-amz-${directive}-directive`] === "REPLACE" ? headers : source.headers;
  const { expires: _, "x-amz-tagging": __, ...own } = propertiesIn(headers);
  const [expires, tags] = [from("metadata")["expires"], from("tagging")["x-amz-tagging"]];
  return { ...own, ...(expires && { expires }), ...(tags && { "x-amz-tagging": tags }) };
}

/**
 * Returns the response headers that report a stored object's properties to a GET or HEAD request. Tags are reported
 * only as a count.
 */
export function shownProperties({ headers }: Response): Headers {
  const { "x-amz-tagging": tags, ...others } = propertiesIn(headers);
  return { ...others, ...(tags && { "x-amz-tagging-count": String(new URLSearchParams(tags).size) }) };
}

/** Returns the headers of a read, changed so that fauxqs treats ranges and dates as S3 does. */
export function correctedRead({ range = "", ...headers }: Headers, size: number): Headers {
  // S3 compares dates in whole seconds, and fauxqs in milliseconds.
  const dates = ["if-modified-since", "if-unmodified-since"].flatMap((name) => {
    const ms = Date.parse(headers[name] ?? "");
    return Number.isNaN(ms) ? [] : [[name, new Date(ms + 999).toISOString()]];
  });
  // S3 ignores a malformed range, and shortens a suffix that is longer than the object.
  const [, first, last] = /^bytes=(\d*)-(\d*)$/.exec(range) ?? [];
  const isMalformed = !(first || last) || (last && Number(first) > Number(last));
  const corrected = first === "" && Number(last) > size ? "bytes=0-" : range;
  return { ...headers, ...Object.fromEntries(dates), ...(isMalformed ? {} : { range: corrected }) };
}
