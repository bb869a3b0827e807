import { expect, test } from "vitest";
import { cluster, play } from "../../run/script/play.fixture.ts";
import type { Registration } from "./directory.ts";
import { keyOf, openRegistry } from "./registry.ts";

/** Each boot writes a snapshot and removes the older files, which the power loss may bring back. */
const BOOTS = 100;
const CHANGES_PER_BOOT = 10;

test("a registry that is recovered and changed again, boot after boot, holds what one in memory would", () =>
  play(
    cluster(1, (host) => openRegistry(host)),
    async (t) => {
      const model = new Map<string, Registration>();
      const change = async (registry, { random }) => {
        expect(new Map(registry.entries)).toEqual(model);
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
      for (let boot = 0; boot < BOOTS; boot++) {
        await t.on("n1", change);
        await t.sleep(60_000_000);
        t.powerLoss("n1");
        t.restart("n1");
      }
    },
  ));
