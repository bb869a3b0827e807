import { application } from "seedbed/services";

export const bank = application({
  name: "bank",
  hosts: {
    db: { server: "mongodb", at: ["localhost:27017"] },
    api: {
      entry: "./bank.cjs",
      port: 3000,
      env: { MONGODB_URL: "mongodb://bank:p%40ss@localhost/bank?replicaSet=main&w=majority" },
    },
  },
  operations: 12,
  timeouts: ["3s"],
  setup: ["./seed.cjs"],
  requests: { "PUT /transfers/$id": { body: { from: "$key" } }, "POST /visits": {}, "GET /transfers": {} },
  invariants: [
    {
      name: "balances add up",
      mongodb: {
        collection: "accounts",
        pipeline: [{ $group: { _id: null, total: { $sum: "$balance" } } }, { $match: { total: { $ne: 300 } } }],
      },
    },
  ],
});
