/** `openJournal` accepts every state that a crash leaves, and refuses damage and mistaken callbacks. */
import { expect, expectTypeOf, test } from "vitest";
import { checkEveryCrash } from "../../run/crash/check-every-crash.ts";
import { cluster, play } from "../../run/script/play.fixture.ts";
import { type Host, openJournal } from "../../runtime/real/index.ts";
import { sweep } from "../../tests/sweep.ts";
import { concatenate } from "./bytes.ts";
import { makeFolder, readFile, replaceFile } from "./files.ts";
import { frame } from "./frame.ts";
import { inProgram } from "./program.fixture.ts";

/** Opens a list as another boot would. */
async function openList(host: Host, options = {}) {
  const [all, warnings]: [string[], string[]] = [[], []];
  const log: Host["log"] = (line, _, level) => void (level === "warn" && warnings.push(line));
  const callbacks = { apply: (one: string) => all.push(one), snapshot: () => all };
  const { append } = await openJournal({ ...host, disk: { ...host.disk }, log }, { ...callbacks, ...options });
  return { append, all, warnings };
}

/** Leaves "a" and "b" in snapshot-2, and the other letters in journal-2, where "d" and "e" share a sync. */
async function fill(host: Host): Promise<Record<string, Uint8Array>> {
  for (const batch of ["ab", "cde"]) await Promise.all([...batch].map((await openList(host)).append));
  return await filesOf(host);
}

async function filesOf(host: Host): Promise<Record<string, Uint8Array>> {
  const read = async (name: string) => [name, await readFile(host, `/journal/${name}`)];
  return Object.fromEntries(await Promise.all((await host.disk.list("/journal")).map(read)));
}

const put = (host: Host, name: string, bytes: Uint8Array) => replaceFile(host, { folder: "/journal", name }, bytes);
const flipped = (bytes: Uint8Array, i: number) => bytes.with(i, bytes[i]! ^ (1 << (i % 8)));
const SEAL_BYTES = 10;

/** Stores records as release 0.6.0 did: without seals, and with an empty record at the start of the snapshot. */
async function putFormat1(host: Host, snapshot = ['"a"', '"b"']): Promise<Record<string, Uint8Array>> {
  const framed = (texts: string[]) => concatenate(texts.map((text) => frame(new TextEncoder().encode(text))));
  await makeFolder(host, "/journal");
  await put(host, "snapshot-2", framed(["", ...snapshot]));
  await put(host, "journal-2", framed(['"c"', '"d"', '"e"']));
  return await filesOf(host);
}

test.each([16, 512])(
  "every crash with sectors of %i bytes leaves a prefix with all applied records",
  async (sectorBytes) => {
    const { verdict, text } = await checkEveryCrash(
      {
        program: (host) => host,
        workload: async (host, note) => {
          const { append } = await openList(host, { bytesMax: 30 });
          for (const batch of ["abcde", "fg"])
            await Promise.all([...batch].map((one) => append(one).then(() => note(one))));
        },
        verify: async (host, notes) => {
          const { all, warnings } = await openList(host);
          expect(all).toEqual([..."abcdefg"].slice(0, Math.max(notes.length, all.length)));
          expect(warnings).toEqual([]);
        },
      },
      { sectorBytes, checksMax: sweep(150, 10_000), recoveryChecksMax: sweep(60, 10_000) },
    );
    expect(verdict, text).toBe("held");
  },
  600_000,
);

test("a flipped bit in any record, a shortened snapshot and a missing file are refused, and change nothing", () =>
  inProgram(async (host) => {
    const files = await fill(host);
    expect(Object.keys(files)).toEqual(["journal-2", "snapshot-2"]);
    for (const [name, bytes] of Object.entries(files)) {
      const damaged =
        name === "journal-2"
          ? [...bytes.keys()]
              .slice(0, -SEAL_BYTES)
              .map((i) => flipped(bytes, i))
              .concat(bytes.slice().fill(0, 0, 40))
          : [...bytes.keys()].flatMap((i) => [flipped(bytes, i), bytes.slice(0, i)]);
      for (const bad of damaged) {
        await put(host, name, bad);
        await expect(openList(host)).rejects.toThrow(`/journal/${name} is damaged at byte`);
        expect(await filesOf(host)).toEqual({ ...files, [name]: bad });
      }
      await host.disk.unlink(`/journal/${name}`);
      await expect(openList(host)).rejects.toThrow(new RegExp(`${name} is missing.*backup.*skipsDamage`));
      await put(host, name, bytes);
    }
    expect((await openList(host)).all).toEqual([..."abcde"]);
    await put(host, "snapshot-3", frame(new TextEncoder().encode("#format 3")));
    await expect(openList(host, { skipsDamage: true })).rejects.toThrow("has format 3, which needs a newer version");
  }));

test("skipsDamage loads the intact records and keeps the damaged files", () =>
  inProgram(async (host) => {
    const files = await fill(host);
    for (const name in files) await put(host, name, flipped(files[name]!, 26));
    expect((await openList(host, { skipsDamage: true })).warnings).toEqual([
      "/journal/snapshot-2 is damaged at byte 17, so records may be lost. A copy is kept as snapshot-2.damaged.",
      "/journal/journal-2 is damaged at byte 21, so records may be lost. A copy is kept as journal-2.damaged.",
    ]);
    expect(await openList(host)).toMatchObject({ all: [..."bce"], warnings: [] });
    for (const name in files) expect((await filesOf(host))[`${name}.damaged`]).toEqual(flipped(files[name]!, 26));
  }));

test("damaged files of 0.6.0 are refused, and a last record, which a crash may have torn, is reported and kept", () =>
  inProgram(async (host) => {
    const files = await putFormat1(host);
    for (const name in files) await put(host, name, flipped(files[name]!, 20));
    await expect(openList(host)).rejects.toThrow("snapshot-2 is damaged at byte 19, and");
    await put(host, "snapshot-2", files["snapshot-2"]!);
    await expect(openList(host)).rejects.toThrow("journal-2 is damaged at byte 11, which");
    await put(host, "journal-2", flipped(files["journal-2"]!, 31));
    expect(await openList(host)).toMatchObject({ all: [..."abcd"], warnings: [expect.stringContaining("at byte 22")] });
    expect((await filesOf(host))["journal-2.damaged"]).toEqual(flipped(files["journal-2"]!, 31));
  }));

test("a record of 0.6.0 that is nested beyond the limit still loads", () =>
  inProgram(async (host) => {
    const json = "[".repeat(1100) + "]".repeat(1100);
    await putFormat1(host, [json]);
    for (const _ of [1, 2]) expect(JSON.stringify((await openList(host)).all)).toBe(`[${json},"c","d","e"]`);
  }));

test("a journal that a wipe has erased is refused at every boot, until skipsDamage accepts the loss", () => {
  let options = {};
  const program = (host: Host): Promise<Partial<Awaited<ReturnType<typeof openList>> & { error: string }>> =>
    openList(host, options).catch((error: Error) => ({ error: error.message }));
  return play(cluster(1, program), async (t) => {
    await t.on("n1", ({ append }) => append!("a"));
    for (const kind of ["wipe", "kill"] as const) {
      t.fault({ kind, hosts: ["n1"] })();
      expect(await t.on("n1", ({ error }) => error)).toMatch(/^.journal has lost all its files.*skipsDamage: true/);
    }
    for (options of [{ skipsDamage: true }, {}]) {
      t.kill("n1");
      t.restart("n1");
      expect(await t.on("n1", ({ all }) => all)).toEqual([]);
    }
  });
});

test("a mistaken callback is refused before any file changes", () =>
  inProgram(async (host) => {
    const files = await fill(host);
    const common = [undefined, async () => [], () => Promise.reject(new Error("late")), async function* () {}];
    const mistakes = [
      ...[...common, () => ({ a: 1 }), () => '["a"]', () => null, () => {}, () => 5].map((snapshot) => ({ snapshot })),
      ...[undefined, common[2], async function* () {}, function* () {}].map((apply) => ({ apply })),
    ];
    for (const mistake of mistakes) {
      const isLate = "apply" in mistake && mistake.apply === common[2];
      const expected = isLate ? "late" : new RegExp(`^${Object.keys(mistake)}.*records are kept`);
      await expect(openList(host, mistake)).rejects.toThrow(expected);
      expect(await filesOf(host)).toEqual(files);
    }
  }));

const used = [].values();
test.each([{ snapshot: () => used }])(
  "a mistake that shows only later stops compaction, although the program survives the error: %o",
  (mistake) =>
    inProgram(async (host) => {
      const errors: unknown[] = [];
      host.onUncaught((error) => errors.push(error) > 0);
      const { append } = await openList(host, { ...mistake, bytesMax: 0 });
      for (const one of ["a".repeat(50), "b"]) {
        void append(one);
        await host.timers.sleep(100_000);
      }
      expect(errors[0]).toBeInstanceOf(TypeError);
      expect((await openList(host)).all).toEqual(["a".repeat(50)]);
    }),
);

test.each<[string, (all: string[], host: Host) => (one: string) => unknown]>([
  ["is declared async", (all) => async (one) => void all.push(one)],
  [
    "returns a notification",
    (all, { timers }) =>
      (one) =>
        all.push(one) && timers.sleep(20_000),
  ],
  [
    "changes the state late",
    (all, { timers, random }) =>
      (one) =>
        timers.sleep(random.below(9_000)).then(() => all.push(one)),
  ],
  [
    "takes 1.5 s for one record",
    (all, { timers }) =>
      (one) =>
        timers.sleep(one === "3" ? 1_500_000 : 0).then(() => all.push(one)),
  ],
])("an apply that %s loses no record, and keeps their order", (_, applyTo) =>
  inProgram(async (host) => {
    const records = Array.from({ length: 24 }, (_, i) => `${i}`);
    for (const batch of [records.slice(0, 12), records.slice(12)]) {
      const all: string[] = [];
      const { append, warnings } = await openList(host, {
        apply: applyTo(all, host),
        snapshot: () => all,
        bytesMax: 0,
      });
      for (const one of batch) {
        void append(one);
        await host.timers.sleep(2_000);
      }
      await host.timers.sleep(3_000_000);
      expect(warnings).toEqual([]);
    }
    const { all } = await openList(host);
    expect(all).toEqual(records);
    // Each boot takes one snapshot, so a higher number shows a compaction.
    const isCompacted = !(await host.disk.list("/journal")).includes("snapshot-3");
    expect(isCompacted).toBe(true);
  }),
);

test.each([0, 65_536])("appends reject while an apply waits for a later record, with bytesMax %i", (bytesMax) =>
  inProgram(async (host) => {
    const all: string[] = [];
    const errors: string[] = [];
    const note = (error: Error) => void errors.push(error.message);
    const apply = async (one: string) => {
      if (one.startsWith("outer")) for (const inner of ["stored", "refused"]) await append(inner).catch(note);
      all.push(one[0]!);
    };
    const { append } = await openList(host, { apply, snapshot: () => all, bytesMax });
    await append("outer".repeat(20));
    await append("next");
    expect(all).toEqual([..."osn"]);
    expect(errors).toEqual([
      expect.stringMatching(/^The record is not applied yet.*pending after 5 s.*Do not return a promise/),
      expect.stringMatching(/^The record was not stored/),
    ]);
  }),
);

test("a boot whose apply never settles is refused, and changes no file", () =>
  play(
    cluster(1, (host) => host),
    (t) =>
      t.on("n1", async (host: Host) => {
        const files = await fill(host);
        // Sleeps are shortened, so that the limit of a boot fits into the script.
        const hurried = { ...host, timers: { ...host.timers, sleep: () => host.timers.sleep(1) } };
        await expect(openList(hurried, { apply: () => new Promise(() => {}) })).rejects.toThrow("pending after 60 s");
        expect(await filesOf(host)).toEqual(files);
      }),
  ));

test("each kind of record can have its own type of result", () =>
  inProgram(async (host) => {
    type Entry = { op: "add"; n: number } | { op: "name" } | { op: "clear" };
    type Kinds = [[{ op: "add" }, number], [{ op: "name" }, string]];
    const { append } = await openJournal<Entry, number | string, Kinds>(host, {
      apply: (entry) => (entry.op === "add" ? entry.n : entry.op),
      snapshot: () => [],
    });
    expect((await append({ op: "add", n: 1 })).toFixed(1)).toBe("1.0");
    expectTypeOf(await append({ op: "name" })).toEqualTypeOf<string>();
    expectTypeOf(await append({ op: "clear" })).toEqualTypeOf<number | string>();
  }));
