import { expect, test } from "vitest";
import { withCluster } from "../ranges/cluster.fixture.ts";
import { PREFIXES, wholeKey } from "../ranges/keys.ts";
import { openRouter } from "../ranges/router.ts";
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

test("a client whose clock is provably behind gets an error instead of a stale read, until it is corrected", () =>
  withCluster({ services: [transactionService()] }, async ({ ask }) => {
    const seen = await ask(async ({ host, router }) => {
      let behindUs = 0;
      const wallUs = (): number => host.clock.wallUs() - behindUs;
      const slow = { ...host, clock: { ...host.clock, wallUs, monotonicUs: () => host.clock.monotonicUs() } };
      const reader = transactionClient(slow, openRouter(slow, { nodes: ["n1"], offsetUsMax: 50_000 }));
      const results: unknown[] = [];
      for (behindUs of [3_000_000, 200_000, 0]) {
        await transactionClient(host, router).run((txn) => txn.put("price", `${behindUs}`));
        results.push(await reader.run((txn) => txn.get("price")).catch((error: unknown) => error));
      }
      return results;
    });
    const refusal = {
      code: "invalid",
      message: expect.stringMatching(/ms behind that of n\d.*Synchronize the clocks/),
    };
    expect(seen).toMatchObject([refusal, refusal, "0"]);
  }));
