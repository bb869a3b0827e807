// Random conditional writes, listings, uploads, options and invalid values.
// As a program, it prints the responses of the server in ENDPOINT.
import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { S3 } from "@aws-sdk/client-s3";

// MinIO hides the keys below one that is also an object, so no key here is a folder of another.
const KEYS = ["a", "B", "a-b", "a.b", "_", "d/1", "d/10", "d/2", "d/e/f", "d-e", "é", "x y", "x+y", "q&<r>", "Z/z"];
const BODIES = ["one", "two", "three"];

const s3 = new S3({
  endpoint: process.env.ENDPOINT,
  forcePathStyle: true,
  region: "us-east-1",
  credentials: { accessKeyId: "testing", secretAccessKey: "not-a-secret" },
  maxAttempts: 1,
  // MinIO closes a connection whose body it has not read.
  requestHandler: { httpAgent: { keepAlive: false } },
});

const digestOf = (text) => createHash("md5").update(text).digest("hex");

function picker(seed) {
  let draws = 0;
  return (all) => all[Number.parseInt(digestOf(`${seed} ${draws++}`).slice(0, 8), 16) % all.length];
}

const sender = (Bucket) => (name, input) =>
  s3[name[0].toLowerCase() + name.slice(1)]({ Bucket, ...input }).catch((error) => {
    if (error.$metadata?.httpStatusCode === undefined) throw error;
    return { $metadata: error.$metadata, error: error.name };
  });

const VALID = [
  {},
  { Expires: new Date("2031-01-01") },
  { Tagging: "a=1&b%20c=" },
  { StorageClass: "REDUCED_REDUNDANCY" },
  { Metadata: { k: "v" }, CacheControl: "no-cache", ContentEncoding: "gzip" },
];
/** MinIO has other codes than S3 for some of these, so only the status is compared. */
const INVALID = [
  { Key: "k/".repeat(600) + "k" },
  { Metadata: { k: "v".repeat(3_000) } },
  { StorageClass: "COLD" },
  { Tagging: "a=1&a=2" },
  { Tagging: Array.from({ length: 11 }, (_, i) => `t${i}=1`).join("&") },
];
const WRONG_SUMS = [
  { ChecksumSHA256: `${"A".repeat(43)}=` },
  { ChecksumSHA1: `${"A".repeat(27)}=` },
  { ChecksumCRC32: "AAAAAA==" },
  { ChecksumCRC32C: "AAAAAA==" },
  { ContentMD5: `${"A".repeat(22)}==` },
  { ContentMD5: "short" },
];

async function* optionResponsesOf(seed, count) {
  const pick = picker(`options ${seed}`);
  const Bucket = `options-${seed}`;
  const send = sender(Bucket);
  const key = () => ({ Key: pick(["a", "b", "x y"]) });
  const uploads = [];
  const upload = () => pick(uploads.slice(-2));
  const content = () => {
    const text = pick(BODIES);
    const Body = pick([text, Readable.from([Buffer.from(text)])]);
    return { Body, ContentLength: text.length, ChecksumAlgorithm: pick([undefined, "CRC32C", "SHA1", "SHA256"]) };
  };
  const directive = () => pick([undefined, "COPY", "REPLACE"]);
  const modified = async (Key) => (await send("HeadObject", { Key })).LastModified ?? new Date(0);
  const create = () => ["CreateMultipartUpload", { ...key(), ...pick(VALID) }];
  const part = () => ["UploadPart", { ...upload(), Body: pick(BODIES), PartNumber: pick([1, 2, 3, 10, 10_001]) }];
  const forms = [
    ...[create, part, part, part],
    () => ["PutObject", { ...key(), ...content(), ...pick(VALID) }],
    () => ["PutObject", { ...key(), Body: "one", ...pick([...INVALID, ...WRONG_SUMS]) }],
    () => ["GetObject", { ...key(), Range: pick([undefined, "bytes=-9", "bytes=1-", "bytes=9-", "bytes=0-0", "1-2"]) }],
    async ({ Key } = key()) => [
      "GetObject",
      { Key, [pick(["IfModifiedSince", "IfUnmodifiedSince"])]: await modified(Key) },
    ],
    () => ["HeadObject", key()],
    () => ["GetObjectTagging", key()],
    () => [
      "PutObjectTagging",
      { ...key(), Tagging: { TagSet: [{ Key: "t", Value: pick(["1", "a b", "v".repeat(257)]) }] } },
    ],
    () => ["DeleteObjectTagging", key()],
    () => ["CopyObject", { Key: "a", CopySource: `${Bucket}/${pick(["a", "b"])}`, MetadataDirective: directive() }],
    () => ["CopyObject", { Key: "x y", CopySource: `${Bucket}/b`, TaggingDirective: pick([directive(), "KEEP"]) }],
    () => ["ListParts", { ...upload(), MaxParts: pick([undefined, 1, 2]), ...pick([{}, {}, { Key: "other" }]) }],
    // MinIO lists only the uploads of the key that equals the prefix.
    () => ["ListMultipartUploads", { Prefix: key().Key }],
    () => ["AbortMultipartUpload", uploads.at(-3) ?? upload()],
    async (place = upload()) => {
      const { Parts = [] } = await send("ListParts", place);
      const chosen = Parts.slice(0, pick([0, 1, 1, 2])).map(({ PartNumber, ETag }) => ({ PartNumber, ETag }));
      return ["CompleteMultipartUpload", { ...place, MultipartUpload: { Parts: chosen } }];
    },
  ];
  await send("CreateBucket", {});
  for (let i = 0; i < count; i++) {
    const [name, input] = await (i === 0 ? create : pick(forms))();
    // MinIO reports the abortion of an unknown upload as a success, and checks an empty list of parts first.
    if (/^(Abort|Complete)/.test(name) && (await send("ListParts", input)).error) continue;
    // Unlike S3, MinIO copies the storage class, and does not copy Expires.
    const source = input.CopySource && (await send("HeadObject", { Key: input.CopySource.split("/")[1] }));
    if (source?.StorageClass || source?.ExpiresString) continue;
    const { $metadata, error, Body, UploadId, Parts, Uploads, TagSet, ...output } = await send(name, input);
    if (name === "CreateMultipartUpload") uploads.push({ Key: input.Key, UploadId });
    const isRead = /^(Get|Head)Object$/.test(name);
    const fields = ["ExpiresString", "StorageClass", "Metadata", "CacheControl", "ContentEncoding", "ContentRange"];
    const found = {
      status: $metadata.httpStatusCode,
      body: await Body?.transformToString(),
      properties: isRead ? fields.map((field) => output[field]) : undefined,
      tags: TagSet?.map(({ Key, Value }) => `${Key}=${Value}`).sort() ?? (name === "GetObject" && output.TagCount),
      parts: Parts && [output.IsTruncated, ...Parts.map(({ PartNumber, Size, ETag }) => [PartNumber, Size, ETag])],
      uploads: Uploads?.map((each) => uploads.findIndex((known) => known.UploadId === each.UploadId)),
    };
    const { Body: _, UploadId: __, IfModifiedSince, IfUnmodifiedSince, ...shown } = input;
    yield JSON.stringify([name, JSON.stringify(shown).slice(0, 200), found]);
  }
}

async function* responsesOf(seed, count) {
  const pick = picker(seed);
  const etag = () => `"${digestOf(pick(BODIES))}"`;
  const ifMatch = () => pick([{}, { IfMatch: etag() }]);
  const page = () => ({
    Prefix: pick([undefined, undefined, "a", "d", "d/", "d/1", "none"]),
    Delimiter: pick([undefined, "/"]),
    // With 1, MinIO stops at a key that equals the prefix.
    MaxKeys: pick([undefined, 2, 3, 5]),
  });
  const put = () => ["PutObject", { Key: pick(KEYS), Body: pick(BODIES), ...pick([ifMatch(), { IfNoneMatch: "*" }]) }];
  const forms = [
    ...[put, put, put, put],
    () => ["GetObject", { Key: pick(KEYS), ...pick([ifMatch(), { IfNoneMatch: etag() }]) }],
    () => ["HeadObject", { Key: pick(KEYS), ...ifMatch() }],
    () => ["DeleteObject", { Key: pick(KEYS) }],
    () => ["CopyObject", { Key: "copy", CopySource: `${Bucket}/${encodeURIComponent(pick(KEYS))}` }],
    () => ["ListObjectsV2", { ...page(), StartAfter: pick([undefined, undefined, pick(KEYS)]) }],
    () => ["ListObjects", page()],
  ];
  const Bucket = `seed-${seed}`;
  const send = sender(Bucket);
  await send("CreateBucket", {});
  for (let i = 0; i < count; i++) {
    const [name, input] = pick(forms)();
    // MinIO ignores If-Match in a write of a missing key. S3 answers 404.
    if (name === "PutObject" && input.IfMatch && (await send("HeadObject", { Key: input.Key })).error) continue;
    for (let next = {}; next !== undefined; ) {
      const output = await send(name, { ...input, ...next });
      const { IsTruncated, NextContinuationToken, NextMarker, Contents, CommonPrefixes } = output;
      // MinIO may end with an empty page.
      if (!("ContinuationToken" in next) || Contents || CommonPrefixes)
        yield JSON.stringify([name, input, await comparable(output)]);
      const position = name === "ListObjects" ? { Marker: NextMarker ?? Contents?.at(-1).Key } : {};
      next = IsTruncated ? { ...position, ContinuationToken: NextContinuationToken } : undefined;
    }
  }
}

async function comparable({ $metadata, error, ETag, ContentLength, Body, Contents, CommonPrefixes, ...more }) {
  return {
    ...{ status: $metadata.httpStatusCode, error, ContentLength, ETag: ETag ?? more.CopyObjectResult?.ETag },
    body: await Body?.transformToString(),
    keys: Contents?.map((each) => [each.Key, each.Size, each.ETag]),
    folders: CommonPrefixes?.map(({ Prefix }) => Prefix),
    KeyCount: more.KeyCount,
  };
}

export async function print() {
  for (let seed = 1; seed <= Number(process.env.SEEDS); seed++)
    for (const lines of [responsesOf(seed, 250), optionResponsesOf(seed, 250)])
      for await (const line of lines) console.log(`response ${line}`);
}

export async function invoke() {
  await print();
  return { type: "ok", result: null };
}
