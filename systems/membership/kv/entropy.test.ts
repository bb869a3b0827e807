/** Anti-entropy of n1, with scripted routes and a scripted neighbour. */
import { expect, it } from "vitest";
import { type Simulation, simulate } from "../../../tests/membership/simulation.ts";
import { Clock } from "../../crdt/causal/clock.ts";
import type { ReachChange, Routes } from "../membership.ts";
import { Entropy } from "./entropy.ts";
import { makeEntry, readEntry } from "./entry.ts";
import { type EntropyMessage, entropyCodec } from "./message.ts";
import { KV_DEFAULTS } from "./options.ts";
import { EntryTable } from "./table.ts";
import { kvMap } from "./value.ts";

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
      new Entropy({ host, options: OPTIONS, overlay, routes, table, take: () => {}, isBusy: () => false });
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

it("a neighbour that never replies to ranges gets every key, newest first, and single values", async () => {
  const names = Array.from({ length: 100 }, (_, i) => `k${i}`);
  const received: string[] = [];
  await simulate(
    { nodes: 2 },
    (host, overlay) => {
      if (host.name === "n1") {
        const table = new EntryTable();
        for (const key of names) table.put(makeEntry(key, Clock.of([{ actor: "n1#1", counter: 1 }]), kvMap.create()));
        const routes = { onReach: () => {} } as unknown as Routes;
        new Entropy({ host, options: OPTIONS, overlay, routes, table, take: () => {}, isBusy: () => false });
        return;
      }
      const socket = host.net.open<EntropyMessage>({
        port: OPTIONS.port,
        codec: entropyCodec,
        onMessage: (message, from) => {
          if (message.type === "entry") received.push(readEntry(message.bytes).key);
          if (message.type !== "page") return;
          const wanted = message.keys.map(({ key }) => key).filter((key) => !received.includes(key));
          socket.send(from, { type: "answer", boot: 1, walk: message.walk, page: message.page, wanted });
        },
      });
    },
    ({ run }) => run(3_000_000),
  );
  expect(received.toSorted()).toEqual(names.toSorted());
  expect(received.slice(0, 16).sort()).toEqual(names.slice(-16));
});
