import { expect, test } from "vitest";
import { KvStoreMonitor } from "../../checkers/kv/store-monitor.ts";
import { COMMANDS } from "../../systems/kv/command.ts";
import { asKv } from "./workload.ts";

test("an unknown operation is refused by its name, and not taken for another", () => {
  const write = { f: "delete-if", key: "k", value: "v" };
  const uses = [
    () => asKv(write),
    () => COMMANDS.encode({ from: 1, number: 1, command: write }),
    () => new KvStoreMonitor().applied("n1", { index: 1, session: 1, sequence: 1, write, result: null }),
  ];
  for (const use of uses) expect(use).toThrow('does not know the operation "delete-if"');
});
