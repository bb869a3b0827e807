// The options of SQS and the calls that it rejects, as its API reference describes them.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { SQS } from "@aws-sdk/client-sqs";

const sqs = new SQS({
  endpoint: "http://n1:4566",
  region: "us-east-1",
  credentials: { accessKeyId: "a", secretAccessKey: "b" },
});

async function queue(QueueName, Attributes) {
  const { QueueUrl } = await sqs.createQueue({ QueueName, Attributes });
  const call = (action, input) => sqs[action]({ QueueUrl, ...input });
  const send = (input) => call("sendMessage", { MessageBody: "job", ...input });
  const receive = async (input) => (await call("receiveMessage", { MaxNumberOfMessages: 10, ...input })).Messages ?? [];
  return { call, send, receive };
}

const rejects = (promise, code) => assert.rejects(promise, ({ name, Code }) => `${name} ${Code}`.includes(code));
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
    for (const MessageGroupId of ["a", "b", "a"]) await send({ MessageGroupId, MessageDeduplicationId: "1" });
    const input = { ReceiveRequestAttemptId: "first", MessageSystemAttributeNames: ["MessageDeduplicationId"] };
    const messages = await receive(input);
    assert.deepEqual(
      messages.map((each) => each.Attributes.MessageDeduplicationId),
      ["1", "1"],
    );
    assert.deepEqual(await receive(input), messages);
    for (const { ReceiptHandle } of messages) await call("deleteMessage", { ReceiptHandle });
    assert.deepEqual(await receive(input), []);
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
