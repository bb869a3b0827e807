import { expect, test } from "vitest";
import { counterSpec } from "../../checkers/crdt/counters.ts";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { Clock } from "../../systems/crdt/causal/clock.ts";
import { makeFolder, replaceFile } from "../../systems/kit/files.ts";
import { watchStores } from "./watch.ts";

test.each([
  ["in the first boot after damage to its disk", "valid", 2],
  ["in a later boot", "invalid", 3],
])("if a replica loses what it had recovered %s, its durability is %s", (_, verdict, bootsWithUpdate) =>
  withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "watch", engine });
    let boots = 0;
    const program = async (host: Host) => {
      const held = Clock.of(++boots <= bootsWithUpdate ? [{ actor: "a", counter: 1 }] : []);
      host.observe("crdt-store", () => ({ kind: "boot", held, join: null, decode: () => null }));
      await makeFolder(host, "/crdt");
      await replaceFile(host, { folder: "/crdt", name: "state" }, Uint8Array.of(1));
    };
    control.addHost({ name: "n1", program });
    const context = { nodes: ["n1"], settings: { isWatchedClosely: false } };
    const { monitors } = watchStores(counterSpec("counter"))(control, context, { hasMonitors: true, onViolation() {} });
    while (boots <= bootsWithUpdate) {
      if (boots === 1) control.wipe("n1");
      control.boot("n1");
      await control.run(control.nowUs + 1_000_000);
      control.kill("n1");
    }
    expect(monitors.find(({ name }) => name === "crdt-durability").verdict().kind).toBe(verdict);
  }),
);
