// The options of SQS and the calls that it rejects, as its API reference and recorded replies of AWS describe them.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { QueueDoesNotExist, QueueNameExists, SQS } from "@aws-sdk/client-sqs";

const sqs = new SQS({
  endpoint: "http://n1:4566",
  region: "us-east-1",
  credentials: { accessKeyId: "a", secretAccessKey: "b" },
});

async function queue(QueueName, Attributes) {
  const { QueueUrl } = await sqs.createQueue({ QueueName, Attributes });
  const call = (action, input) => sqs[action]({ QueueUrl, ...input });
  const send = (input) => call("sendMessage", { MessageBody: "job", ...input });
  const receive = async (input) =>
    (await call("receiveMessage", { MaxNumberOfMessages: 10, WaitTimeSeconds: 1, ...input })).Messages ?? [];
  const remove = ({ ReceiptHandle }) => call("deleteMessage", { ReceiptHandle });
  const hide = ({ ReceiptHandle }, VisibilityTimeout) =>
    call("changeMessageVisibility", { ReceiptHandle, VisibilityTimeout });
  return { call, send, receive, remove, hide };
}

const rejects = (promise, code) => assert.rejects(promise, { name: code });
const bodies = (messages) => messages.map(({ Body }) => Body).join("");
const arn = (name) => `arn:aws:sqs:us-east-1:000000000000:${name}`;
const attribute = (name, DataType, StringValue) => ({ MessageAttributes: { [name]: { DataType, StringValue } } });
const FIFO = { FifoQueue: "true", ContentBasedDeduplication: "true" };

const CHECKS = {
  async messages() {
    const { call, send, receive } = await queue("messages");
    const invalid = [
      ...[{ DelaySeconds: 901 }, { MessageDeduplicationId: "a" }, { MessageGroupId: "a b" }],
      ...[attribute("a", "String", ""), attribute("AWS.a", "String", "a"), attribute("a", "Number", "x")],
      attribute("a", "Text", "a"),
    ];
    for (const input of invalid) await rejects(send(input), "InvalidParameterValue");
    const Entries = [...invalid, {}].map((input, i) => ({ Id: `m${i}`, MessageBody: "😀 \uF8FFabcd", ...input }));
    const { Successful, Failed } = await call("sendMessageBatch", { Entries });
    assert.deepEqual([Successful.length, Failed.filter(({ SenderFault }) => SenderFault).length], [1, invalid.length]);
    assert.deepEqual(
      (await receive()).map(({ Body }) => Body),
      ["😀 \uF8FFabcd"],
    );
    await send({
      MessageGroupId: "g",
      MessageSystemAttributes: { AWSTraceHeader: { DataType: "String", StringValue: "t" } },
    });
    const [{ Attributes }] = await receive({ MessageSystemAttributeNames: ["AWSTraceHeader", "MessageGroupId"] });
    assert.deepEqual(Attributes, { MessageGroupId: "g", AWSTraceHeader: "t" });
  },

  async sizes() {
    const { send, receive } = await queue("sizes", { MaximumMessageSize: "1024" });
    const MessageBody = "😀".repeat(256);
    await send({ MessageBody });
    await rejects(send({ MessageBody: `${MessageBody}a` }), "InvalidParameterValue");
    await rejects(send({ MessageBody: "😀\0" }), "InvalidMessageContents");
    await rejects(send({ MessageBody: "😀\uD83D" }), "InvalidMessageContents");
    assert.equal((await receive())[0].Body, MessageBody);
    const fifo = await queue("sizes.fifo", FIFO);
    const idOf = async (body) => (await fifo.send({ MessageBody: body, MessageGroupId: "g" })).MessageId;
    const first = await idOf("😀");
    assert.equal(await idOf("😀"), first);
    assert.notEqual(await idOf("😁"), first);
  },

  async handles() {
    const [own, other] = [await queue("own"), await queue("other")];
    await own.send();
    const [{ MessageId, ReceiptHandle }] = await own.receive();
    await rejects(own.call("deleteMessage", { ReceiptHandle: MessageId }), "ReceiptHandleIsInvalid");
    await rejects(other.call("deleteMessage", { ReceiptHandle }), "ReceiptHandleIsInvalid");
    const Entries = [MessageId, ReceiptHandle].map((handle, i) => ({ Id: `m${i}`, ReceiptHandle: handle }));
    const { Successful, Failed } = await own.call("deleteMessageBatch", { Entries });
    assert.deepEqual([Failed[0].Id, Successful[0].Id], ["m0", "m1"]);
    await own.call("deleteMessage", { ReceiptHandle });
  },

  async queues() {
    await rejects(queue("a.b"), "InvalidParameterValue");
    await rejects(queue("a.fifo"), "InvalidParameterValue");
    await rejects(queue("a", { VisibilityTimeOut: "5" }), "InvalidAttributeName");
    await rejects(queue("a", { ContentBasedDeduplication: "true" }), "InvalidAttributeName");
    await rejects(queue("a", { RedrivePolicy: "{}" }), "InvalidParameterValue");
    await rejects(queue("a.fifo", { ...FIFO, FifoThroughputLimit: "perMessageGroupId" }), "InvalidAttributeValue");
    const { call, send, receive } = await queue("a", { MessageRetentionPeriod: "60" });
    assert.equal((await call("getQueueAttributes")).Attributes, undefined);
    await call("purgeQueue");
    await rejects(call("purgeQueue"), "PurgeQueueInProgress");
    await send();
    await sleep(61_000);
    assert.deepEqual(await receive(), []);
    await call("purgeQueue");
    await call("deleteQueue");
    await rejects(queue("a"), "QueueDeletedRecently");
  },

  async groups() {
    const { call, send, receive } = await queue("groups.fifo", FIFO);
    await call("setQueueAttributes", { Attributes: { DeduplicationScope: "messageGroup" } });
    const { Attributes } = await call("getQueueAttributes", { AttributeNames: ["DeduplicationScope"] });
    assert.deepEqual(Attributes, { DeduplicationScope: "messageGroup" });
    const sendTo = async (MessageGroupId) => (await send({ MessageGroupId, MessageDeduplicationId: "1" })).MessageId;
    const ids = [await sendTo("a"), await sendTo("b"), await sendTo("a")];
    assert.deepEqual(
      ids.map((id) => ids.indexOf(id)),
      [0, 1, 0],
    );
    const input = { ReceiveRequestAttemptId: "first", MessageSystemAttributeNames: ["MessageDeduplicationId"] };
    const messages = await receive(input);
    assert.equal(messages[0].Attributes.MessageDeduplicationId, "1");
    assert.deepEqual(await receive(input), messages);
    for (const { ReceiptHandle } of messages) await call("deleteMessage", { ReceiptHandle });
    assert.equal((await receive(input)).length, 2 - messages.length);
  },

  async batchesOfGroups() {
    const { call, send, receive, remove, hide } = await queue("batches.fifo", { ...FIFO, VisibilityTimeout: "5" });
    const sendAll = async (text) => {
      for (const MessageBody of text) await send({ MessageBody, MessageGroupId: "g" });
    };
    await sendAll("abcd");
    const first = await receive({ MaxNumberOfMessages: 3 });
    assert.deepEqual([bodies(first), await receive()], ["abc", []]);
    await hide(first[2], 60);
    await sleep(5_000);
    await rejects(remove(first[0]), "InvalidParameterValue");
    const second = await receive();
    assert.equal(bodies(second), "ab");
    for (const message of [...second, first[2]]) await remove(message);
    await sendAll("a");
    assert.equal(bodies(await receive()), "d");
    await call("purgeQueue");
    await sendAll("a");
    assert.equal(bodies(await receive()), "a");
    const Entries = [
      { Id: "x", MessageBody: "x", MessageGroupId: "h" },
      { Id: "y", MessageBody: "y" },
    ];
    await rejects(call("sendMessageBatch", { Entries }), "InvalidParameterValue");
    assert.deepEqual(await receive(), []);
  },

  async polls() {
    const { call, send, receive } = await queue("polls", { VisibilityTimeout: "0" });
    for (const MessageBody of "abc") await send({ MessageBody });
    const count = async () =>
      (await call("getQueueAttributes", { AttributeNames: ["All"] })).Attributes.ApproximateNumberOfMessages;
    const outcomes = async (ask) => [...new Set(await Promise.all(Array.from({ length: 40 }, ask)))].sort();
    assert.deepEqual(await outcomes(count), ["0", "3"]);
    await sleep(60_000);
    assert.deepEqual(await outcomes(count), ["3"]);
    assert.deepEqual(await outcomes(async () => (await receive({ WaitTimeSeconds: 0 })).length), [0, 1, 2, 3]);
    assert.deepEqual(await outcomes(async () => (await receive()).length), [1, 2, 3]);
  },

  async replies() {
    const { call, receive, remove, hide } = await queue("replies", { VisibilityTimeout: "1" });
    await assert.rejects(
      queue("replies", { VisibilityTimeout: "2" }),
      (error) => error instanceof QueueNameExists && error.Code === "QueueAlreadyExists",
    );
    await rejects(receive({ MaxNumberOfMessages: 11 }), "InvalidParameterValue");
    assert.equal((await sqs.listQueues({ QueueNamePrefix: "none" })).QueueUrls, undefined);
    assert.equal((await call("sendMessageBatch", { Entries: [{ Id: "a", MessageBody: "a" }] })).Failed, undefined);
    const [message] = await receive();
    await rejects(hide(message, 43_200), "InvalidParameterValue");
    await sleep(2_000);
    await hide(message, 2);
    await remove(message);
    await rejects(hide(message, 2), "InvalidParameterValue");
    assert.deepEqual(await receive(), []);
    await call("tagQueue", { Tags: { a: "1", b: "2" } });
    await call("untagQueue", { TagKeys: ["a"] });
    assert.deepEqual((await call("listQueueTags")).Tags, { b: "2" });
    await call("deleteQueue");
    await assert.rejects(receive(), QueueDoesNotExist);
  },

  async deadLetters() {
    const dead = await queue("dead");
    const RedrivePolicy = JSON.stringify({ deadLetterTargetArn: arn("dead"), maxReceiveCount: "1" });
    const { send, receive } = await queue("source", { RedrivePolicy, VisibilityTimeout: "0" });
    // The digest is the one that AWS returned for this attribute.
    const { MD5OfMessageAttributes } = await send(attribute("MyAttribute", "String", "foobar"));
    assert.equal(MD5OfMessageAttributes, "adb59cd4678ea5a855436b949cd07ab6");
    assert.deepEqual([bodies(await receive()), await receive()], ["job", []]);
    const MessageSystemAttributeNames = ["ApproximateReceiveCount", "DeadLetterQueueSourceArn"];
    const [{ Attributes, MessageId }] = await dead.receive({ MessageSystemAttributeNames, VisibilityTimeout: 0 });
    assert.deepEqual(Attributes, { ApproximateReceiveCount: "2", DeadLetterQueueSourceArn: arn("source") });
    assert.deepEqual((await dead.call("listDeadLetterSourceQueues")).queueUrls, ["http://n1:4566/000000000000/source"]);
    await sqs.startMessageMoveTask({ SourceArn: arn("dead") });
    const { Results } = await sqs.listMessageMoveTasks({ SourceArn: arn("dead") });
    const redriven = await receive();
    assert.deepEqual([Results[0].ApproximateNumberOfMessagesMoved, bodies(redriven)], [1, "job"]);
    assert.notEqual(redriven[0].MessageId, MessageId);
  },

  async spellings() {
    const { send, receive } = await queue("spellings.fifo", { FifoQueue: "True", ContentBasedDeduplication: "True" });
    await send({ MessageGroupId: "g", ...attribute("größe", "String", "a") });
    const [{ MessageAttributes }] = await receive({ MessageAttributeNames: ["All"] });
    assert.deepEqual(Object.keys(MessageAttributes), ["größe"]);
    await rejects(send({ MessageGroupId: "g", ...attribute("a§", "String", "a") }), "InvalidParameterValue");
  },

  async orders() {
    const { call } = await queue("orders");
    const ids = [..."abcdefghij"];
    const { Successful } = await call("sendMessageBatch", { Entries: ids.map((Id) => ({ Id, MessageBody: Id })) });
    assert.notDeepEqual(
      Successful.map(({ Id }) => Id),
      ids,
    );
  },
};

export async function invoke() {
  for (const [name, check] of Object.entries(CHECKS))
    console.log(
      `check ${name}: ${await check().then(
        () => "passed",
        ({ stack }) => stack,
      )}`,
    );
  return { type: "ok", result: null };
}
