import { expect, test } from "vitest";
import { withCluster } from "../ranges/cluster.fixture.ts";
import { PREFIXES, wholeKey } from "../ranges/keys.ts";
import { transactionClient, transactionService } from "./index.ts";

test("a transaction commits, or finds its conflict, after its range has split", () =>
  withCluster({ services: [transactionService()] }, async ({ ask }) => {
    const seen = await ask(async ({ host, router, admin }) => {
      const client = transactionClient(host, router);
      const [first, second] = [client.begin(), client.begin()];
      for (const txn of [first, second]) txn.put("a", `${(await txn.scan()).length}`);
      first.put("z", "1");
      await admin.split(wholeKey(PREFIXES.transactions, "m"));
      await first.commit();
      return [
        await second.commit().catch(({ reason }) => reason),
        await client.run((txn) => txn.scan({ isBackward: true })),
      ];
    });
    expect(seen).toEqual([
      "conflict",
      [
        { key: "z", value: "1" },
        { key: "a", value: "0" },
      ],
    ]);
  }));
