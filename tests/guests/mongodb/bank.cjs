// Uses what the server must make repeatable: logins, transactions, upserts, times, cursors and groups.
const express = require("express");
const mongoose = require("mongoose");

const Account = mongoose.model(
  "Account",
  new mongoose.Schema({ number: { type: Number, unique: true }, balance: Number }),
);
const Transfer = mongoose.model(
  "Transfer",
  new mongoose.Schema({ key: { type: String, unique: true }, from: Number, at: Date }),
);
const Visit = mongoose.model("Visit", new mongoose.Schema({ page: String, n: Number, at: { type: Date, expires: 5 } }));

async function transfer(key, from, session) {
  if (await Transfer.exists({ key }).session(session)) return;
  await Account.updateOne({ number: from }, { $inc: { balance: -1 } }, { session });
  await Account.updateOne({ number: (from % 3) + 1 }, { $inc: { balance: 1 } }, { session });
  await Transfer.updateOne({ key }, { from, $currentDate: { at: true } }, { session, upsert: true });
}

const routes = {
  "put /transfers/:key": ({ params, body }) =>
    mongoose.connection.transaction((session) => transfer(params.key, Number(body.from), session)),
  "post /visits": async () => {
    await Account.updateMany({}, { $inc: { __v: 1 } });
    return Visit.findOneAndUpdate(
      { page: "/" },
      { $inc: { n: 1 }, $currentDate: { at: true } },
      { upsert: true, new: true },
    );
  },
  "get /transfers": async () => [
    await Transfer.find().batchSize(5),
    await Transfer.aggregate([{ $group: { _id: "$from", keys: { $addToSet: "$key" } } }]),
  ],
};

const app = express().use(express.json());
for (const [route, handle] of Object.entries(routes)) {
  const [method, path] = route.split(" ");
  app[method](path, (request, response, next) => handle(request).then((result) => response.json(result), next));
}

mongoose.connect(process.env.MONGODB_URL).then(async () => {
  await Promise.all([Account.init(), Transfer.init(), Visit.init()]);
  if (process.argv[1].endsWith("bank.cjs")) return app.listen(3000);
  await Account.insertMany([1, 2, 3].map((number) => ({ number, balance: 100 })));
  await mongoose.disconnect();
});
