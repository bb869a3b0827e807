/** Files and journals on a simulated disk, under what a disk and its machine may do. */
import { describe, expect, it } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { makeFolder, readFile, replaceFile } from "./files.ts";
import { Journal } from "./journal.ts";

const MS = 1_000;
/** How far a counter counts, at least: numbers have one byte. */
const COUNT = 250;

async function simulate(
  program: (host: Host) => Promise<void>,
  script: (control: Control) => Promise<void>,
): Promise<void> {
  await withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "journal", engine, supervisorDelayUs: 10 * MS });
    control.addHost({ name: "n1", program });
    control.boot("n1", true);
    await script(control);
    expect(control.world.properties.uncaught.map((found) => found.error)).toEqual([]);
  });
}

const marksOf = (control: Control, name: string): number => control.world.properties.marks.get(name) ?? 0;

/** Counts up in a journal. A record says from where up to where. */
class Counter {
  /** How far the last boot has read, null until then, and how far any boot was told to be durable. */
  loaded: number | null = null;
  acknowledged = 0;
  /** The bytes that each appended record has after its numbers. */
  padding: readonly number[] = [];

  readonly program = async (host: Host): Promise<void> => {
    let count = 0;
    const journal = await Journal.open(host, {
      folder: "/numbers",
      name: "numbers",
      bytesMax: 200,
      absorb: ([from = 0, through = 0]) => {
        if (from > count + 1) return false;
        count = Math.max(count, through);
        return true;
      },
      snapshot: () => [Uint8Array.of(1, count)],
    });
    this.loaded = count;
    while (count < COUNT) {
      const burst = Array.from({ length: host.random.between(1, 4) }, () => {
        count += 1;
        const number = count;
        return journal.append(Uint8Array.of(number, number, ...this.padding)).then(() => {
          this.acknowledged = Math.max(this.acknowledged, number);
        });
      });
      await Promise.all(burst);
      await host.timers.sleep(host.random.below(2 * MS));
    }
  };
}

describe("a journal", () => {
  it("gives back in order what was durable, after kills and power losses at any time and through many snapshots", async () => {
    const counter = new Counter();
    await simulate(counter.program, async (control) => {
      for (let i = 0; i < 40; i++) {
        await control.run(control.nowUs + 3 * MS + 317 * i);
        if (i % 2 === 0) control.powerLoss("n1");
        else control.kill("n1");
        const acknowledged = counter.acknowledged;
        counter.loaded = null;
        control.boot("n1");
        await control.run(control.nowUs + 100 * MS);
        expect(counter.loaded).toBeGreaterThanOrEqual(acknowledged);
      }
      expect(counter.acknowledged).toBeGreaterThanOrEqual(COUNT);
      expect(marksOf(control, "numbers.journal-replaced")).toBeGreaterThan(3);
    });
  });

  it("waits while the disk is full, and goes on in the same boot", async () => {
    const counter = new Counter();
    counter.padding = Array(30).fill(0);
    await simulate(counter.program, async (control) => {
      await control.run(20 * MS);
      const fault = { index: 0, kind: "disk-full", effects: 0 };
      const heal = control
        .host("n1")
        .disk.setFault({ kind: "disk-full", freeBytes: 0, shrinkBytesPerSecond: 0, fault });
      await control.run(2_000 * MS);
      const before = counter.acknowledged;
      expect(marksOf(control, "files.disk-full")).toBeGreaterThan(0);
      expect(before).toBeLessThan(COUNT);
      heal();
      await control.run(4_000 * MS);
      expect(counter.loaded).toBe(0);
      expect(counter.acknowledged).toBeGreaterThanOrEqual(COUNT);
    });
  });
});

describe("a journal on a disk without room for its snapshot", () => {
  /** Appends numbered records of 1 kB, all of which stay in the state. */
  function growing(until: { count: number }) {
    const seen = { loaded: [] as number[], acknowledged: 0, opens: 0 };
    const program = async (host: Host): Promise<void> => {
      const numbers: number[] = [];
      const recordOf = (number: number): Uint8Array => new Uint8Array(1_000).fill(number, 1);
      const journal = await Journal.open(host, {
        ...{ folder: "/numbers", name: "numbers", bytesMax: 100_000 },
        protection: { hasPeers: false, skipsDamage: false },
        absorb: (record) => numbers.push(record[1]!) > 0,
        snapshot: () => numbers.map(recordOf),
      });
      Object.assign(seen, { loaded: [...numbers], opens: seen.opens + 1 });
      while (numbers.length < until.count) {
        await journal.append(recordOf(numbers.push(numbers.length + 1)));
        seen.acknowledged = numbers.length;
      }
    };
    return { seen, program };
  }
  const limit = (control: Control, freeBytes: number): (() => void) => {
    const fault = { index: 0, kind: "disk-full", effects: 0 };
    return control.host("n1").disk.setFault({ kind: "disk-full", freeBytes, shrinkBytesPerSecond: 0, fault });
  };
  const filesOf = (control: Control): string[] =>
    control
      .host("n1")
      .disk.fileSizes()
      .map(({ path }) => path.slice("/numbers/".length))
      .sort();

  it("appends, and boots again after kills and power losses, until there is room to compact", async () => {
    const until = { count: 120 };
    const { seen, program } = growing(until);
    await simulate(program, async (control) => {
      const heal = limit(control, 190_000);
      await control.run(2_000 * MS);
      expect([seen.acknowledged, filesOf(control)]).toEqual([120, ["journal-1", "snapshot-1"]]);
      until.count = 170;
      for (let i = 0; i < 30; i++) {
        const { acknowledged, opens } = seen;
        if (i % 2 === 0) control.powerLoss("n1");
        else control.kill("n1");
        control.boot("n1");
        for (let ms = 0; ms < 1_000 && seen.opens === opens; ms++) await control.run(control.nowUs + MS);
        expect(seen.opens).toBe(opens + 1);
        expect(seen.loaded.length).toBeGreaterThanOrEqual(acknowledged);
        expect(seen.loaded).toEqual(seen.loaded.map((_, index) => index + 1));
        await control.run(control.nowUs + 137 * i);
      }
      heal();
      until.count = 250;
      await control.run(control.nowUs + 2_000 * MS);
      control.restart("n1");
      await control.run(control.nowUs + 2_000 * MS);
      expect([seen.acknowledged, filesOf(control).includes("journal-1")]).toEqual([250, false]);
    });
  });

  it("goes on wherever the disk ends", async () => {
    for (let freeBytes = 196_608; freeBytes < 230_000; freeBytes += 4_096) {
      const { seen, program } = growing({ count: 130 });
      await simulate(program, async (control) => {
        limit(control, freeBytes);
        await control.run(3_000 * MS);
        expect(seen.acknowledged, `${freeBytes}`).toBe(130);
      });
    }
  });
});

describe("files", () => {
  it("are read whole although reads fail now and then, and not at all where every read fails", async () => {
    const bytes = Uint8Array.from({ length: 5_000 }, (_, i) => i % 251);
    const results: string[] = [];
    const program = async (host: Host): Promise<void> => {
      await makeFolder(host, "/files");
      await replaceFile(host, { folder: "/files", name: "one" }, bytes);
      for (;;) {
        await host.timers.sleep(MS);
        await readFile(host, "/files/one").then(
          (read) => results.push(read?.join() === bytes.join() ? "whole" : "wrong"),
          (error: Error) => results.push(error.message.slice(0, 3)),
        );
      }
    };
    await simulate(program, async (control) => {
      const fail = async (perMillion: number): Promise<ReadonlySet<string>> => {
        results.length = 0;
        const fault = { index: 0, kind: "disk-eio", effects: 0 };
        const heal = control.host("n1").disk.setFault({ kind: "disk-eio", operations: ["read"], perMillion, fault });
        await control.run(control.nowUs + 100 * MS);
        heal();
        expect(results.length).toBeGreaterThan(10);
        return new Set(results);
      };
      await control.run(20 * MS);
      expect(await fail(100_000)).toEqual(new Set(["whole"]));
      expect(marksOf(control, "files.read-retried")).toBeGreaterThan(0);
      expect(await fail(1_000_000)).toEqual(new Set(["EIO"]));
    });
  });

  it("survive in a folder that an earlier boot made and did not sync", async () => {
    const found: (number | undefined)[] = [];
    const program = async (host: Host): Promise<void> => {
      if (host.boot.incarnation === 1) {
        await host.disk.mkdir("/files");
        return host.exit("before the name is durable");
      }
      found.push((await readFile(host, "/files/one"))?.length);
      await makeFolder(host, "/files");
      await replaceFile(host, { folder: "/files", name: "one" }, Uint8Array.of(1, 2, 3));
    };
    await simulate(program, async (control) => {
      await control.run(100 * MS);
      control.powerLoss("n1");
      control.boot("n1");
      await control.run(200 * MS);
      expect(found).toEqual([undefined, 3]);
    });
  });
});
