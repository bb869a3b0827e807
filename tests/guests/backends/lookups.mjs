// Looks for a queue and a bucket, and with CREATES makes those that are missing.
import { S3 } from "@aws-sdk/client-s3";
import { SQS } from "@aws-sdk/client-sqs";

const options = {
  endpoint: "http://n1:4566",
  region: "us-east-1",
  credentials: { accessKeyId: "a", secretAccessKey: "b" },
};
const [sqs, s3] = [new SQS(options), new S3({ ...options, forcePathStyle: true })];

async function ensure(find, create) {
  try {
    await find();
    return "found";
  } catch (error) {
    if (!process.env.CREATES) throw error;
    await create();
    return `created after ${error.name}`;
  }
}

export async function invoke() {
  const [queue, bucket] = [{ QueueName: "jobs" }, { Bucket: "files" }];
  const results = [
    await ensure(
      () => sqs.getQueueUrl(queue),
      () => sqs.createQueue(queue),
    ),
    await ensure(
      () => s3.headBucket(bucket),
      () => s3.createBucket(bucket),
    ),
  ];
  console.log(`lookups: ${results.join(", ")}`);
  return { type: "ok", result: null };
}
