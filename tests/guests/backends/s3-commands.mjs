// Random conditional writes and listings. As a program, it prints the responses of the server in ENDPOINT.
import { createHash } from "node:crypto";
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

async function* responsesOf(seed, count) {
  let draws = 0;
  const pick = (all) => all[Number.parseInt(digestOf(`${seed} ${draws++}`).slice(0, 8), 16) % all.length];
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
  const send = (name, input) =>
    s3[name[0].toLowerCase() + name.slice(1)]({ Bucket, ...input }).catch((error) => {
      if (error.$metadata?.httpStatusCode === undefined) throw error;
      return { $metadata: error.$metadata, error: error.name };
    });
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
    for await (const line of responsesOf(seed, 250)) console.log(`response ${line}`);
}

export async function invoke() {
  await print();
  return { type: "ok", result: null };
}
