// Makes one kind of request during each fault of faults.json, and prints what it gets.
import { setTimeout as sleep } from "node:timers/promises";
import { S3 } from "@aws-sdk/client-s3";
import { SQS } from "@aws-sdk/client-sqs";

const options = { region: "eu-west-1", credentials: { accessKeyId: "test", secretAccessKey: "test" }, maxAttempts: 1 };
const s3 = new S3(options);
const sqs = new SQS(options);
const QueueUrl = "https://sqs.eu-west-1.amazonaws.com/123456789012/jobs";
const where = { Bucket: "data", Key: "key" };
const report = (error) => console.log(error.name);

async function receive() {
  const { Messages } = await sqs.receiveMessage({ QueueUrl, WaitTimeSeconds: 4 });
  await sqs.deleteMessage({ QueueUrl, ReceiptHandle: Messages[0].ReceiptHandle });
  return Messages[0].Body;
}

const STEPS = [
  () => s3.getObject(where).catch(report),
  () => Promise.all([1, 2].map(() => s3.putObject({ ...where, Body: "text", IfNoneMatch: "*" }).catch(report))),
  async () => {
    await sqs.sendMessage({ QueueUrl, MessageBody: "once" });
    console.log(`delivered: ${[await receive(), await receive()]}`);
  },
  async () => {
    const Entries = ["a", "b", "c"].map((Id) => ({ Id, MessageBody: Id }));
    console.log("failed entries:", (await sqs.sendMessageBatch({ QueueUrl, Entries })).Failed.length);
  },
  async () => console.log("kept:", await (await s3.getObject(where)).Body.transformToString()),
  () => s3.getBucketVersioning({ Bucket: "data" }),
];

export async function invoke() {
  await Promise.all(STEPS.map((step, i) => sleep(2_000 + 10_000 * i).then(step)));
  return { type: "ok", result: null };
}
