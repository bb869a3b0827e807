// The S3 store of tus resumes an upload, and a program pages through uploads and parts, and uses checksums.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { S3 } from "@aws-sdk/client-s3";
import { S3Store } from "@tus/s3-store";

const credentials = { accessKeyId: "a", secretAccessKey: "b" };
const config = { endpoint: "http://n1:4566", forcePathStyle: true, region: "us-east-1", credentials };
const s3 = new S3(config);
const Bucket = "files";
const MIB = 1 << 20;

async function resume() {
  const newStore = () =>
    new S3Store({
      partSize: 5 * MIB,
      expirationPeriodInMilliseconds: 3_600_000,
      s3ClientConfig: { ...config, bucket: Bucket },
    });
  const content = Buffer.alloc(6 * MIB, "0123456789a");
  await newStore().create({ id: "film", size: content.length, offset: 0 });
  async function* interrupted() {
    for (let at = 0; at < 5.5 * MIB; at += MIB / 4) yield content.subarray(at, at + MIB / 4);
    await new Promise((resolve) => setTimeout(resolve, 30_000));
    throw new Error("The connection broke.");
  }
  await assert.rejects(newStore().write(Readable.from(interrupted()), "film", 0), /broke/);
  const store = newStore();
  const { offset } = await store.getUpload("film");
  assert.ok(offset >= 5 * MIB && offset < content.length, `offset ${offset}`);
  assert.equal(await store.deleteExpired(), 0);
  await store.write(Readable.from([content.subarray(offset)]), "film", offset);
  assert.ok(content.equals(await buffer(await store.read("film"))));
}

async function page() {
  const ids = [];
  for (const Key of ["b", "d/1", "a", "b", "d/2", "e"])
    ids.push((await s3.createMultipartUpload({ Bucket, Key })).UploadId);
  const seen = [];
  for (let next = {}; next; ) {
    const reply = await s3.listMultipartUploads({ Bucket, Delimiter: "/", MaxUploads: 1, ...next });
    const [upload] = reply.Uploads ?? [];
    seen.push(upload ? ids.indexOf(upload.UploadId) : reply.CommonPrefixes[0].Prefix);
    if (upload?.Key === "b") await s3.abortMultipartUpload({ Bucket, ...upload });
    next = reply.IsTruncated && { KeyMarker: reply.NextKeyMarker, UploadIdMarker: reply.NextUploadIdMarker };
  }
  assert.deepEqual(seen, [2, 0, 3, "d/", 5]);
  const upload = { Bucket, Key: "a", UploadId: ids[2] };
  for (const PartNumber of [10, 2]) await s3.uploadPart({ ...upload, PartNumber, Body: "x" });
  const { NextPartNumberMarker } = await s3.listParts({ ...upload, MaxParts: 1 });
  const { Parts } = await s3.listParts({ ...upload, PartNumberMarker: NextPartNumberMarker });
  assert.deepEqual(
    Parts.map(({ PartNumber }) => PartNumber),
    [10],
  );
}

async function checksums() {
  async function start(options) {
    const { UploadId } = await s3.createMultipartUpload({ Bucket, Key: "sum", ...options });
    const where = { Bucket, Key: "sum", UploadId, PartNumber: 1 };
    const complete = (part) =>
      s3.completeMultipartUpload({ ...where, MultipartUpload: { Parts: [{ PartNumber: 1, ...part }] } });
    return { where, complete };
  }
  await s3.putObject({ Bucket, Key: "source", Body: "abc" });
  const { where, complete } = await start({ ChecksumAlgorithm: "SHA256" });
  const { ETag, ChecksumSHA256 } = (await s3.uploadPartCopy({ ...where, CopySource: "files/source" })).CopyPartResult;
  assert.equal(ChecksumSHA256, createHash("sha256").update("abc").digest("base64"));
  assert.equal((await s3.listParts(where)).Parts[0].ChecksumSHA256, ChecksumSHA256);
  await assert.rejects(complete({ ETag }), { name: "InvalidRequest" });
  await complete({ ETag, ChecksumSHA256 });
}

export async function invoke() {
  for (const check of process.env.CHECKSUMS ? [checksums] : [resume, page])
    console.log(
      `check ${check.name}: ${await check().then(
        () => "passed",
        ({ stack }) => stack,
      )}`,
    );
  return { type: "ok", result: null };
}
