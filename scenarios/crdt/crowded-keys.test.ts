import { expect, it } from "vitest";
import { bucketOf } from "../../systems/crdt/replication/merkle-tree.ts";
import { CROWDED_KEYS } from "./crowded-keys.ts";

it("has keys of one bucket", () => {
  expect(new Set(CROWDED_KEYS.map(bucketOf)).size).toBe(1);
});
