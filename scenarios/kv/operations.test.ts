import { expect, test } from "vitest";
import { KvStoreMonitor } from "../../checkers/kv/store-monitor.ts";
import { encodeCommand } from "../../systems/kv/command.ts";
import { KV_SERVER_DEFAULTS } from "../../systems/kv/options.ts";
import { asKv } from "./workload.ts";

test("an unknown operation is refused by its name, and not taken for another", () => {
  const write = { f: "delete-if", key: "k", value: "v" };
  const command = { kind: "write", proposedUs: 1, session: 1, sequence: 1, write };
  const monitor = new KvStoreMonitor(KV_SERVER_DEFAULTS);
  const result = { status: "registered", session: 1 };
  monitor.applied({ host: "n1", index: 1, command: { kind: "register", proposedUs: 1 }, result });
  const uses = [() => asKv(write), () => encodeCommand(command), () => monitor.applied({ index: 2, command, result })];
  for (const use of uses) expect(use).toThrow('does not know the operation "delete-if"');
});
