const { HeadObjectCommand, PutObjectCommand, S3Client } = require("@aws-sdk/client-s3");
const { SendMessageCommand, SQSClient } = require("@aws-sdk/client-sqs");
const express = require("express");

const endpoint = "http://localhost:4566";
const s3 = new S3Client({ endpoint, forcePathStyle: true });
const sqs = new SQSClient({ endpoint });

const app = express().use(express.json());
app.post("/orders", async (req, res) => {
  const marker = { Bucket: "sent", Key: `order-${req.body.name}` };
  if (await s3.send(new HeadObjectCommand(marker)).catch(() => null)) return res.sendStatus(409);
  await s3.send(new PutObjectCommand({ ...marker, Body: "sent" }));
  await sqs.send(new SendMessageCommand({ QueueUrl: `${endpoint}/000000000000/orders`, MessageBody: marker.Key }));
  res.sendStatus(201);
});
app.listen(3000);
