/** Tracks multipart uploads and their parts, because the S3 emulator fauxqs accepts them but cannot list them. */
import { ALGORITHMS, checksumOf } from "./checksums.ts";
import { compareKeys, groupOf } from "./listing.ts";
import type { Call } from "./s3-call.ts";
import { propertiesIn } from "./s3-reads.ts";
import type { Headers, Response } from "./wire.ts";
import { elements, errorResponse, textsOf, xmlResponse } from "./xml.ts";

type Upload = {
  readonly id: string;
  readonly bucket: string;
  readonly key: string;
  readonly initiated: string;
  /** The headers of CreateMultipartUpload. */
  readonly headers: Headers;
  /** For each part, by number: the XML that ListParts shows, and the XML of its checksum, which may be empty. */
  readonly parts: Map<number, { readonly fields: string; readonly checksum: string }>;
  /** False once the upload has been completed or aborted. It stays recorded, because a listing may continue after it. */
  isOpen: boolean;
};

const PAGE_MAX = 1_000;
const NO_UPLOAD = errorResponse(404, "NoSuchUpload", "The specified multipart upload does not exist.");
const BAD_NUMBER = errorResponse(400, "InvalidArgument", "A limit or a marker is not a non-negative integer.");

export class Uploads {
  /** All uploads by id, oldest first. */
  readonly #all: Map<string, Upload> = new Map();

  /** Returns the error with which S3 rejects a request that names an upload, or undefined. */
  errorOf(call: Call): Response | undefined {
    const upload = this.#find(call);
    if (upload === undefined) return NO_UPLOAD;
    if (call.method !== "POST") return undefined;
    const xml = call.body.toString();
    const count = textsOf(xml, "PartNumber").length;
    if (count === 0) return errorResponse(400, "MalformedXML", "The XML you provided lists no part");
    if (textsOf(xml, "ETag").length < count) return errorResponse(400, "InvalidPart", "A part has no entity tag.");
    const algorithm = algorithmOf(upload);
    if (!needsPartChecksums(upload) || textsOf(xml, `Checksum${algorithm}`).length === count) return undefined;
    return errorResponse(400, "InvalidRequest", `The request must include the ${algorithm} checksum of each part.`);
  }

  /** Records a write that has succeeded, and returns the properties of its upload. `bytes` are those of a part. */
  record(call: Call, response: Response, bytes: Buffer, nowMs: number): Headers {
    const { method, bucket, key, headers, query } = call;
    const [xml, now] = [response.body.toString(), new Date(nowMs).toISOString()];
    if (query.has("uploads")) {
      const id = textsOf(xml, "UploadId")[0]!;
      this.#all.set(id, { id, bucket, key, initiated: now, headers, parts: new Map(), isOpen: true });
    }
    const upload = this.#find(call);
    if (upload === undefined) return {};
    if (method === "PUT") {
      const PartNumber = Number(query.get("partNumber"));
      const ETag = response.headers["etag"] ?? textsOf(xml, "ETag")[0];
      const fields = elements({ PartNumber, LastModified: now, ETag, Size: bytes.length });
      upload.parts.set(PartNumber, { fields, checksum: partChecksumOf(upload, headers, bytes) });
    } else upload.isOpen = false;
    return propertiesIn(upload.headers);
  }

  /** Returns the response to a recorded write. That of UploadPartCopy gets the part's checksum, which fauxqs omits. */
  withChecksum(call: Call, response: Response): Response {
    const checksum = this.#find(call)?.parts.get(Number(call.query.get("partNumber")))?.checksum;
    if (!checksum) return response;
    return { ...response, body: Buffer.from(response.body.toString().replace("</CopyPartResult>", `${checksum}$&`)) };
  }

  listParts(call: Call): Response {
    const upload = this.#find(call);
    const [marker, limit] = [numberIn(call, "part-number-marker", 0), numberIn(call, "max-parts", PAGE_MAX)];
    if (Number.isNaN(marker + limit)) return BAD_NUMBER;
    if (upload === undefined) return NO_UPLOAD;
    const all = [...upload.parts.keys()].filter((number) => number > marker).sort((x, y) => x - y);
    const page = all.slice(0, Math.min(limit, PAGE_MAX));
    const head = elements({
      ...{ Bucket: upload.bucket, Key: upload.key, ...fieldsOf(upload), MaxParts: limit },
      ...{ PartNumberMarker: marker, NextPartNumberMarker: page.at(-1) ?? 0, IsTruncated: all.length > page.length },
    });
    const rows = page
      .map((it) => upload.parts.get(it)!)
      .map(({ fields, checksum }) => `<Part>${fields}${checksum}</Part>`);
    return xmlResponse("ListPartsResult", head + rows.join(""));
  }

  /** Serves ListMultipartUploads. The uploads of one key are listed oldest first. */
  listUploads(call: Call): Response {
    const { bucket, query } = call;
    const limit = numberIn(call, "max-uploads", PAGE_MAX);
    if (Number.isNaN(limit)) return BAD_NUMBER;
    const [prefix, marker] = [query.get("prefix") ?? "", query.get("key-marker") ?? ""];
    const uploads = [...this.#all.values()].filter((it) => it.bucket === bucket && it.key.startsWith(prefix));
    const markedAt = uploads.findIndex(({ id, key }) => id === query.get("upload-id-marker") && key === marker);
    const entries = uploads.flatMap((upload, at) => {
      const group = groupOf(upload.key, query);
      const order = compareKeys(group ?? upload.key, marker);
      const isAfter = order > 0 || (order === 0 && group === undefined && markedAt >= 0 && at > markedAt);
      return upload.isOpen && isAfter ? { name: group ?? upload.key, upload: group ? undefined : upload } : [];
    });
    const distinct = new Map(entries.map((entry) => [entry.upload ?? entry.name, entry]));
    const all = [...distinct.values()].sort((x, y) => compareKeys(x.name, y.name));
    const page = all.slice(0, Math.min(limit, PAGE_MAX));
    const coded = (text = ""): string => (query.has("encoding-type") ? encodeURIComponent(text) : text);
    const head = elements({
      ...{ Bucket: bucket, Prefix: coded(prefix), Delimiter: query.get("delimiter"), MaxUploads: limit },
      ...{ KeyMarker: coded(marker), UploadIdMarker: query.get("upload-id-marker") ?? "" },
      ...{ NextKeyMarker: coded(page.at(-1)?.name), NextUploadIdMarker: page.at(-1)?.upload?.id ?? "" },
      ...{ EncodingType: query.get("encoding-type"), IsTruncated: all.length > page.length },
    });
    const rows = page.map(({ name, upload }) =>
      upload === undefined
        ? `<CommonPrefixes>${elements({ Prefix: coded(name) })}</CommonPrefixes>`
        : `<Upload>${elements({ Key: coded(name), ...fieldsOf(upload), Initiated: upload.initiated })}</Upload>`,
    );
    return xmlResponse("ListMultipartUploadsResult", head + rows.join(""));
  }

  #find({ bucket, key, query }: Call): Upload | undefined {
    const upload = this.#all.get(query.get("uploadId") ?? "");
    return upload?.isOpen && upload.bucket === bucket && upload.key === key ? upload : undefined;
  }
}

function algorithmOf({ headers }: Upload): string | undefined {
  return headers["x-amz-checksum-algorithm"]?.toUpperCase();
}

/**
 * True if CompleteMultipartUpload must list the checksum of each part. That holds unless the upload's checksum covers the
 * whole object. It is not checked for an algorithm that is not simulated, whose checksums no response contains.
 */
function needsPartChecksums(upload: Upload): boolean {
  const algorithm = algorithmOf(upload)?.toLowerCase() ?? "";
  const isOfWhole = algorithm === "crc64nvme" || upload.headers["x-amz-checksum-type"] === "FULL_OBJECT";
  return ALGORITHMS.includes(algorithm) && !isOfWhole;
}

/** Returns the XML element of a part's checksum, or "" if it has none. S3 itself computes that of a copied part. */
function partChecksumOf(upload: Upload, headers: Headers, bytes: Buffer): string {
  const algorithm = algorithmOf(upload)?.toLowerCase() ?? "";
  const isComputed = "x-amz-copy-source" in headers && ALGORITHMS.includes(algorithm);
  const checksum = isComputed ? checksumOf(algorithm, bytes) : headers[`x-amz-checksum-${algorithm}`];
  return elements({ [`Checksum${algorithmOf(upload)}`]: checksum });
}

function fieldsOf(upload: Upload): { readonly [name: string]: string | undefined } {
  const StorageClass = upload.headers["x-amz-storage-class"] ?? "STANDARD";
  return { UploadId: upload.id, StorageClass, ChecksumAlgorithm: algorithmOf(upload) };
}

/** Returns the value of a query parameter, or NaN if it is not a non-negative integer. */
function numberIn({ query }: Call, name: string, usual: number): number {
  const text = query.get(name) || String(usual);
  return /^\d+$/.test(text) ? Number(text) : Number.NaN;
}
