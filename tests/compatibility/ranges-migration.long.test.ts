/** Moves the range store's directory of 27e29984 to the engine in simulation, with a crash after each disk operation. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { checkEveryCrash } from "../../run/crash/check-every-crash.ts";
import type { Host } from "../../sim/host.ts";
import { replaceFile } from "../../systems/kit/files.ts";
import { makeFolders } from "../../systems/kit/folders.ts";
import { collectionServices, PREFIXES, startRangeNode } from "../../systems/ranges/index.ts";
import { transactionService } from "../../systems/transactions/index.ts";

const SAMPLES = path.join(import.meta.dirname, "fixtures/27e29984");
const DATA = path.join(SAMPLES, "ranges/data");
const { name } = JSON.parse(fs.readFileSync(path.join(SAMPLES, "ranges/seedbed.json"), "utf8"));
const EXPECTED = JSON.parse(fs.readFileSync(path.join(SAMPLES, "expected.json"), "utf8")).ranges.kv;
const FILES = (fs.readdirSync(DATA, { recursive: true }) as string[])
  .sort()
  .filter((file) => fs.statSync(path.join(DATA, file)).isFile())
  .map((file) => ({ file: `/${file}`, bytes: new Uint8Array(fs.readFileSync(path.join(DATA, file))) }));

/** Starts the node, lets it apply and save its logs, and throws unless it has the sample's keys. */
async function migrate(host: Host): Promise<void> {
  const node = await startRangeNode(host, {
    name,
    nodes: [name],
    services: [...collectionServices(), transactionService()],
    engine: { unsavedBytes: 4_096, lsm: { memtableBytes: 8_192 } },
    raft: { hasInstantElection: true },
  });
  await host.timers.sleep(100_000);
  const found = node
    .inspect()
    .flatMap(({ state }) => state?.rows() ?? [])
    .flatMap(([key, row]) => (key.charCodeAt(0) === PREFIXES.kv ? `${key.slice(1)} ${row}` : []));
  if (node.problem() !== null || found.sort().join() !== EXPECTED.join())
    throw new Error(node.problem() ?? `The node has ${found.length} keys: ${found}`);
}

test("the range store's migration loses nothing in a crash at any step", async () => {
  const report = await checkEveryCrash(
    {
      program: (host) => host,
      workload: async (host, note) => {
        for (const { file, bytes } of FILES) {
          await makeFolders(host, path.dirname(file));
          await replaceFile(host, { folder: path.dirname(file), name: path.basename(file) }, bytes);
        }
        note("copied");
        await migrate(host);
      },
      verify: (host, notes) => (notes.length > 0 ? migrate(host) : undefined),
    },
    { checksMax: 500, recoveryChecksMax: 30, sectorBytes: 4_096 },
  );
  expect(report.verdict, report.text).toBe("held");
  expect(report.workload.crashPointsVisited).toBe(report.workload.crashPoints);
});
