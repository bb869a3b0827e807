import { expect, test } from "vitest";
import { shownOf } from "../decoders.ts";
import { trafficDecoder } from "../traffic.ts";

const S3 = "authorization: AWS4-HMAC-SHA256 Credential=a/20270101/us-east-1/s3/aws4_request";
const XML = '<?xml version="1.0" encoding="UTF-8"?>\n';

/** Returns the trace's text for one request and its response. */
function traced(line: string, header: string, body: string, reply = "", status = 200): string {
  const decode = trafficDecoder();
  const write = (host: string, head: string, text: string) =>
    decode("1", { host, port: 1 }, Buffer.from(`${head}\r\ncontent-length: ${text.length}\r\n\r\n${text}`), true);
  const { requests } = write("c1", `${line} HTTP/1.1\r\nhost: aws\r\n${header}`, body);
  return `${requests} -> ${write("aws", `HTTP/1.1 ${status} X`, reply).responses}`;
}

const sqs = (action: string, input: object, output: object = {}, status = 200): string =>
  traced(
    "POST /",
    `x-amz-target: AmazonSQS.${action}`,
    JSON.stringify({ QueueUrl: "http://aws/1/jobs", ...input }),
    JSON.stringify(output),
    status,
  );

test("requests to S3 are sentences with their keys, parts and conditions", () => {
  const parts = `${XML}<CompleteMultipartUpload><Part><ETag>e</ETag><PartNumber>2</PartNumber></Part></CompleteMultipartUpload>`;
  expect([
    traced("POST /b/k1?uploads", S3, "", `${XML}<Result><UploadId>u7</UploadId></Result>`),
    traced("PUT /b/k1?partNumber=2&uploadId=u7&x-id=UploadPart", S3, "v1"),
    traced("POST /b/k1?uploadId=u7", S3, parts, `${XML}<CompleteMultipartUploadResult/>`),
    traced("PUT /b/k1", `${S3}\r\nif-none-match: *`, "v2", `${XML}<Error><Code>PreconditionFailed</Code></Error>`, 412),
    traced("GET /b/k1?x-id=GetObject", S3, "", "v1"),
    traced("GET /b/?list-type=2&prefix=k", S3, "", `${XML}<List><Key>k1</Key><IsTruncated>true</IsTruncated></List>`),
    traced("GET /b/", S3, "", `${XML}<List><Key>k1</Key></List>`),
    traced("GET /?x-id=ListBuckets", S3, "", `${XML}<List><DisplayName>me</DisplayName><Name>b</Name></List>`),
  ]).toEqual([
    "S3 begin an upload of k1 -> 200 upload u7",
    "S3 put part 2 of k1 (upload u7): v1 -> 200",
    "S3 complete k1 with parts [2] (upload u7) -> 200",
    "S3 put k1 (if-none-match *): v2 -> 412 error PreconditionFailed",
    "S3 get k1 -> 200 v1",
    "S3 list b/k -> 200 [k1], truncated",
    "S3 list b/ -> 200 [k1]",
    "S3 list the buckets -> 200 [b]",
  ]);
});

test("requests to SQS are sentences with their bodies and receipts", () => {
  expect([
    sqs("SendMessage", { MessageBody: "j8", MessageGroupId: "g1" }),
    sqs(
      "ReceiveMessage",
      { VisibilityTimeout: 5 },
      { Messages: [{ Body: "j8", ReceiptHandle: "long-handle-12345678" }] },
    ),
    sqs("ReceiveMessage", {}),
    sqs("DeleteMessageBatch", { Entries: [{ Id: "1", ReceiptHandle: "long-handle-12345678" }] }),
    sqs("DeleteMessage", { ReceiptHandle: "x" }, { __type: "com.amazonaws.sqs#ReceiptHandleIsInvalid" }, 400),
  ]).toEqual([
    "SQS send to jobs: j8 (group g1) -> 200",
    "SQS receive jobs (visibility seconds 5) -> 200 j8 (receipt 12345678)",
    "SQS receive jobs -> 200 no message",
    "SQS delete from jobs: [(receipt 12345678)] -> 200",
    "SQS delete from jobs (receipt x) -> 400 error ReceiptHandleIsInvalid",
  ]);
});

test("a malformed request keeps its HTTP text, and only reads count as reads", () => {
  expect(traced("POST /", "x-amz-target: AmazonSQS.SendMessage", "{")).toBe("POST / SendMessage { -> 200");
  expect(traced("PUT /b/k", `${S3}\r\ncontent-encoding: aws-chunked`, "zz\r\nx")).toBe("PUT /b/k zz x -> 200");
  const writes = (text: string): boolean => shownOf("http").statement(text).writes.length > 0;
  expect(["S3 get k1", "S3 list b/", "S3 put k1: get", "SQS receive jobs"].map(writes)).toEqual([
    false,
    false,
    true,
    true,
  ]);
});
