import { expect, test } from "vitest";
import { execute } from "../run/execute.ts";
import { uniqueIds } from "./index.ts";

test("a client's think time does not count against the deadline for recovery", async () => {
  let last = 0;
  const ids = uniqueIds({ participant: () => ({ generate: () => ++last }), participants: 1, withinUs: 1_000_000 });
  const workload = [{ process: 0, afterUs: 600_000_000, f: "generate", value: null }];
  const { result } = await execute(ids, { seed: "1", workload });
  expect(result.properties.find(({ name }) => name === "liveness").verdict).toBe("valid");
});
