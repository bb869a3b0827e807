/** Opens what the libraries of a release stored (fixtures/README.md), and reads all data back. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { MutationStore, readConfig } from "../../campaign/mutation/store.ts";
import { openClientHost } from "../../runtime/real/host.ts";
import { openHost } from "../../runtime/real/index.ts";
import * as blink from "../../systems/blink/node/index.ts";
import * as lsm from "../../systems/lsm/node/index.ts";
import { createManager } from "../../systems/mysql/index.ts";
import { fileStore } from "../../systems/mysql/node/index.ts";
import { startReplica } from "../../systems/raft/index.ts";
import { until } from "../etcd/servers.ts";
import { stablePort } from "../ports.ts";
import { BLINK_OPTIONS, LSM_OPTIONS, readBlink, readLsm } from "./engine-samples.ts";

const SAMPLES = path.join(import.meta.dirname, "fixtures/27e29984");
const EXPECTED = JSON.parse(fs.readFileSync(path.join(SAMPLES, "expected.json"), "utf8"));

function copyOf(sample: string): string {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-samples-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  fs.cpSync(path.join(SAMPLES, sample), folder, { recursive: true });
  return folder;
}

const ENGINES = {
  lsm: { open: (directory: string) => lsm.open(directory, LSM_OPTIONS), read: readLsm },
  blink: { open: (directory: string) => blink.open(directory, BLINK_OPTIONS), read: readBlink },
};

test.each(["lsm-closed", "lsm-killed", "lsm-checkpoint", "blink-closed", "blink-killed"])(
  "%s opens whole, also after it was written to",
  async (sample) => {
    const [engine] = sample.split("-");
    const directory = copyOf(sample);
    for (let round = 0; round < 2; round++) {
      const db = await ENGINES[engine].open(directory);
      expect(await ENGINES[engine].read(db)).toEqual(EXPECTED[engine]);
      for (const value of ["new", null]) await db.write([{ key: "new", value }], { sync: true });
      await db.compact();
      await db.close();
    }
  },
);

test("a replicated state machine has its snapshot and its log", async () => {
  const opened = await openHost({ directory: copyOf("replica"), name: "n1", address: "127.0.0.1" });
  try {
    const machine = { initial: (): number[] => [], apply: (state: number[], item: number) => state.push(item) };
    const replica = await startReplica(opened.host, { members: ["n1"], port: await stablePort(), ...machine });
    expect(await until("it leads", () => replica.read((state) => [...state]))).toEqual(EXPECTED.replica);
  } finally {
    await opened.close();
  }
});

test("the MySQL manager reads a topology with a loss and an unfinished promotion", async () => {
  const opened = await openClientHost({});
  onTestFinished(async () => void (await opened.close()));
  const manager = createManager(opened.host, { driver: {} as never, store: fileStore(copyOf("mysql-topology")) });
  expect(await manager.topology()).toMatchObject(EXPECTED.topology);
  expect((await manager.routing()).shards).toHaveLength(1);
});

test("a mutation test has its choice, its baseline and every finished mutant", () => {
  const folder = copyOf("mutation");
  expect(readConfig(folder).choice).toMatchObject({ files: ["double.mjs"], seeds: 2, base: "b" });
  const store = new MutationStore(folder, null);
  const progress = store.read();
  store.close();
  const lines = (file: string): string[] => fs.readFileSync(path.join(folder, file), "utf8").trim().split("\n");
  expect(progress).toHaveLength(lines("progress.log").length);
  const { mutants } = JSON.parse(lines("report.json").join(""));
  expect(progress.flatMap((each) => ("mutant" in each ? [each.mutant] : [])).sort()).toEqual(
    mutants.map(({ id }) => id).sort(),
  );
});
