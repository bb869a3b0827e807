import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import type { Registration } from "./directory.ts";
import { keyOf, openRegistry } from "./registry.ts";

/** Each boot writes a snapshot and removes the older files, which the power loss may bring back. */
const BOOTS = 100;
const CHANGES_PER_BOOT = 10;

test("a registry that is recovered and changed again, boot after boot, holds what one in memory would", () =>
  withNodeEngine({}, async (engine) => {
    const model = new Map<string, Registration>();
    const recovered: [found: unknown, expected: unknown][] = [];
    const program = async (host: Host): Promise<void> => {
      const { random } = host;
      const registry = await openRegistry(host);
      recovered.push([new Map(registry.entries), new Map(model)]);
      for (let i = 0; i < CHANGES_PER_BOOT; i++) {
        const service = random.pick(["web", "db"]);
        const backend = { service, host: "10.0.0.7", port: random.between(1, 5), weight: random.below(5) };
        const known = registry.entries.get(keyOf(backend));
        if (known !== undefined && random.below(2) === 0) {
          await registry.remove(known);
          model.delete(keyOf(backend));
        } else {
          await registry.put(backend);
          model.set(keyOf(backend), backend);
        }
      }
    };
    const control = new Control({ seed: "registry", engine });
    control.addHost({ name: "n1", program });
    for (let boot = 0; boot < BOOTS; boot++) {
      control.boot("n1", boot === 0);
      await control.run(control.nowUs + 60_000_000);
      control.powerLoss("n1");
    }
    expect(control.world.properties.uncaught).toEqual([]);
    expect(recovered).toHaveLength(BOOTS);
    for (const [found, expected] of recovered) expect(found).toEqual(expected);
  }));
