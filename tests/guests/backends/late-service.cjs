const { DynamoDBClient, GetItemCommand } = require("@aws-sdk/client-dynamodb");
const express = require("express");
const { PutObjectCommand, S3Client } = require("@aws-sdk/client-s3");

const s3 = new S3Client();
const dynamodb = new DynamoDBClient();
const readQuota = () =>
  dynamodb.send(new GetItemCommand({ TableName: "quota", Key: { id: { S: "all" } } })).catch(() => {});
const poll = () => readQuota();
const remind = () => readQuota();

const app = express().use(express.json());
function store(path, afterwards) {
  app.post(path, async (req, res) => {
    try {
      await s3.send(new PutObjectCommand({ Bucket: "data", Key: `${path.slice(1)}/${req.body.name}`, Body: "x" }));
    } catch {
      return res.sendStatus(503);
    }
    res.sendStatus(201);
    afterwards();
  });
}
store("/soon", () => setTimeout(readQuota, 100));
store("/plain", () => {});
store("/later", () => setTimeout(readQuota, 2_000));
store("/reminders", () => setTimeout(remind, 60_000));
setInterval(poll, 7_000);
app.listen(3000);
