/** Anti-entropy of n1, with scripted routes and a scripted neighbour. */
import { expect, it } from "vitest";
import { type Simulation, simulate } from "../../../tests/membership/simulation.ts";
import { Clock } from "../../crdt/causal/clock.ts";
import type { ReachChange, Routes } from "../membership.ts";
import { Entropy } from "./entropy.ts";
import { type EntropyMessage, entropyCodec } from "./message.ts";
import { KV_DEFAULTS } from "./options.ts";
import { EntryTable } from "./table.ts";

type Page = Extract<EntropyMessage, { readonly type: "page" }>;

const OPTIONS = { ...KV_DEFAULTS, entropyStartUs: 100_000, entropyEveryUs: 100_000, purgeUs: 1_000_000 };
const GONE = { added: [], removed: ["n2"] };
const BACK = { added: ["n2"], removed: [] };

/** n1 holds one key, and its routes advertise `changes` at the given times. n2 lacks nothing. */
async function pagesOf(
  changes: [number, ReachChange][],
  script: (world: Simulation) => Promise<void>,
): Promise<Page[]> {
  const pages: Page[] = [];
  await simulate(
    { nodes: 2 },
    (host, overlay) => {
      if (host.name === "n2") {
        const socket = host.net.open<EntropyMessage>({
          port: OPTIONS.port,
          codec: entropyCodec,
          onMessage: (message, from) => {
            const page = message as Page;
            pages.push(page);
            socket.send(from, { type: "answer", boot: 1, walk: page.walk, page: page.page, wanted: [] });
          },
        });
        return;
      }
      const onReach: Routes["onReach"] = (listener) => {
        for (const [atUs, change] of changes) host.timers.after(atUs, () => listener(change));
      };
      const table = new EntryTable();
      table.put({ key: "k", clock: new Clock(), bytes: new Uint8Array() });
      const routes = { onReach, reachable: () => true } as unknown as Routes;
      new Entropy({ host, options: OPTIONS, overlay, routes, table, take: () => {} });
    },
    script,
  );
  return pages;
}

it.each<[string, [number, ReachChange][], number]>([
  ["is forgotten, even if it is reachable for a moment that is not advertised", [[500_000, GONE]], 2],
  [
    "is kept if it is advertised again in time",
    [
      [500_000, GONE],
      [1_400_000, BACK],
    ],
    1,
  ],
])("what an unreachable peer has %s", async (_what, changes, offers) => {
  const pages = await pagesOf(changes, ({ run }) => run(3_000_000));
  expect(pages.filter(({ keys }) => keys.length > 0)).toHaveLength(offers);
});

it("a boot does not reuse the walk numbers of the one before", async () => {
  const pages = await pagesOf([], async ({ control, run }) => {
    await run(1_000_000);
    control.restart("n1");
    await run(1_000_000);
  });
  expect(new Set(pages.map(({ boot }) => boot)).size).toBe(2);
  expect(new Set(pages.map(({ walk }) => walk)).size).toBe(pages.length);
});
