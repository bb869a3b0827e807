import fc from "fast-check";
import { expect, test } from "vitest";
import { DiskError } from "../../sim/host.ts";
import { decode, encode } from "../kit/shape.ts";
import { MemoryDisk } from "../lsm/memory-disk.fixture.ts";
import { CHANGE, type Change } from "./change.ts";
import { device, exchange, hostOf, linesOf } from "./devices.fixture.ts";
import { DEPTH_MAX, Notebook, TEXT_LENGTH_MAX } from "./notebook.ts";
import { ROOT, TRASH } from "./outline.ts";
import { comparePositions, type Position, positionBetween } from "./position.ts";
import { opsToward, textOf } from "./text.ts";

const RUNS = { seed: 1, numRuns: 200 };

async function pair(...texts: string[]): Promise<[Notebook, Notebook, string[]]> {
  const [{ notebook: a }, { notebook: b }] = [await device("a"), await device("b")];
  const ids = a.add(texts.map((text) => ({ text })));
  exchange(a, b);
  return [a, b, ids];
}

test("a new position lies strictly between its neighbours", () => {
  const property = fc.property(
    fc.array(fc.tuple(fc.nat(), fc.integer({ min: 1, max: 3 })), { size: "medium" }),
    (steps) => {
      const list: Position[] = [];
      steps.forEach(([at, salt], count) => {
        const i = at % (list.length + 1);
        list.splice(i, 0, positionBetween(list[i - 1], list[i], [salt, count]));
      });
      return list.every((position, i) => i === 0 || comparePositions(list[i - 1]!, position) < 0);
    },
  );
  fc.assert(property, RUNS);
});

test("edits lead to exactly the wanted text", () => {
  const text = fc.string({ unit: fc.constantFrom("a", "b", " ", "\n", "#", "é", "日", "😀", "\ud800"), maxLength: 20 });
  const property = fc.property(fc.array(text), (texts) => {
    const ops = opsToward([], "", "none");
    for (const [i, wanted] of texts.entries()) {
      ops.push(...opsToward(ops, wanted, `w${i}`));
      expect(textOf(ops)).toBe(wanted);
    }
  });
  fc.assert(property, RUNS);
  const [long, other] = ["a ".repeat(900), "b ".repeat(900)];
  const base = opsToward([], long, "first");
  expect(textOf([...base, ...opsToward(base, other, "second")])).toBe(other);
});

test("concurrent edits of different words are both kept", async () => {
  const [a, b, [id]] = await pair("buy milk and bread today");
  a.edit(id!, "Please buy milk and bread tomorrow");
  b.edit(id!, "buy oat milk and bread today #shop");
  exchange(a, b);
  expect(linesOf(a)).toEqual(["Please buy oat milk and bread tomorrow #shop"]);
});

test("undo reverses an edit and keeps what another device wrote since", async () => {
  const [a, b, [id]] = await pair("one two");
  a.edit(id!, "one two three");
  b.edit(id!, "one and two");
  exchange(a, b);
  a.undo();
  expect(linesOf(a)).toEqual(["one and two"]);
});

test("of two moves that would make a cycle, one takes effect", async () => {
  const [a, b, [x, y]] = await pair("x", "y");
  a.move(x!, { parent: y! });
  b.move(y!, { parent: x! });
  exchange(a, b);
  expect(linesOf(a)).toEqual(linesOf(b));
  expect(["y,.x", "x,.y"]).toContain(linesOf(a).join());
});

test("a note that was edited while it was deleted is marked, and can be restored with the edit", async () => {
  const [a, b, [, id]] = await pair("first", "plan", "last");
  a.remove(id!);
  expect(a.outline.isChangedInTrash(id!)).toBe(false);
  b.add([{ text: "step" }], { parent: id! });
  exchange(a, b);
  expect([linesOf(b, TRASH), b.outline.isChangedInTrash(id!)]).toEqual([["plan", ".step"], true]);
  b.restore(id!);
  expect(linesOf(b)).toEqual(["first", "plan", ".step", "last"]);
});

test("a child that leaves a deleted note does not hide an edit with the same logical time", async () => {
  const [a, b, [id]] = await pair("plan");
  const { notebook: c } = await device("c");
  const [child] = a.add([{ text: "child" }], { parent: id! });
  b.edit(id!, "plan B");
  exchange(a, c);
  c.move(child!, { parent: ROOT });
  a.remove(id!);
  for (const other of [b, c]) exchange(a, other);
  expect(a.outline.isChangedInTrash(id!)).toBe(true);
});

test("the notes of two devices that start apart do not interleave", async () => {
  const [a, b] = await pair();
  for (const i of [1, 2, 3])
    for (const [name, each] of [
      ["a", a],
      ["b", b],
    ] as const)
      each.add([{ text: name + i }]);
  exchange(a, b);
  expect(["a1a2a3b1b2b3", "b1b2b3a1a2a3"]).toContain(linesOf(a).join(""));
});

test("a call beyond a limit is refused and changes nothing", async () => {
  const [a, , [x, y]] = await pair("x", "y");
  const chain = (length: number) => Array.from({ length }, (_, depth) => ({ text: "deep", depth }));
  const deepest = a.add(chain(DEPTH_MAX - 1), { parent: x! }).at(-1)!;
  const count = a.log.entries.length;
  expect(() => a.add([{ text: "" }], { parent: deepest })).toThrow("at most 100 deep");
  expect(() => a.move(y!, { parent: deepest })).toThrow("at most 100 deep");
  expect(() => a.move(x!, { parent: deepest })).toThrow("own subtree");
  expect(() => a.edit(x!, "x".repeat(TEXT_LENGTH_MAX + 1))).toThrow("at most 10000 characters");
  expect(() => a.add([{ text: "", depth: 1 }])).toThrow("has no parent");
  expect(() => a.add([{ text: "" }], { parent: TRASH })).toThrow("There is no note");
  expect(() => a.restore(x!)).toThrow("not deleted");
  expect(a.log.entries.length).toBe(count);
});

test("a change is saved only after its sync, and a failed sync stops all changes", async () => {
  const disk = new MemoryDisk();
  const { notebook } = await device("a", disk);
  notebook.add([{ text: "kept" }]);
  expect(notebook.log.isSaved).toBe(false);
  await notebook.log.saved();
  expect(notebook.log.isSaved).toBe(true);
  disk.before = (operation) => {
    if (operation === "sync") throw new DiskError("EIO", "sync");
  };
  notebook.add([{ text: "unsure" }]);
  await expect(notebook.log.saved()).rejects.toMatchObject({ code: "IO_ERROR" });
  expect(notebook.log.isSaved).toBe(false);
  expect(() => notebook.add([{ text: "refused" }])).toThrow("EIO");
  expect(linesOf(notebook)).toEqual(["kept", "unsure"]);
});

test("changes with a gap or with an unknown note are refused whole", async () => {
  const [a, , [id]] = await pair("x");
  a.edit(id!, "y");
  const { notebook: c } = await device("c");
  const [first, second] = a.log.entries;
  expect(() => c.log.append([second!])).toThrow("is missing");
  const orphan = { ...second!, change: { ...second!.change, actor: "other", sequence: 1 } };
  expect(() => c.log.append([orphan, first!])).toThrow("does not exist");
  expect(c.log.entries).toEqual([]);
});

test.each([
  [Uint8Array.of(2, 0, 0, 0, 0), "UNSUPPORTED_VERSION"],
  [Uint8Array.of(1, 9), "CORRUPTION"],
])("a stored change %o is reported as %s", async (value, code) => {
  const { store } = await device("a");
  await store.write([{ key: "change/0000000000", value }]);
  await expect(Notebook.load(hostOf("a"), store)).rejects.toMatchObject({ code });
});

test("the bytes of format version 1 do not change", () => {
  const placing = { note: "0123456789", parent: ROOT, position: [-1, 7] };
  const edits: Change["edits"] = [
    { kind: "create", ...placing, text: "é", status: "open", createdMs: 5 },
    { kind: "move", ...placing },
    { kind: "delete", ...placing, stamp: 6 },
    { kind: "text", note: placing.note, ops: opsToward([], "x", "w") },
    { kind: "status", note: placing.note, status: 8 },
  ];
  const change = { actor: "a", sequence: 2, time: 3, edits };
  const bytes = encode(CHANGE, change);
  expect(decode(CHANGE, bytes)).toEqual(change);
  expect(Buffer.from(bytes).toString("hex")).toMatchInlineSnapshot(
    `"010161020305000a3031323334353637383904726f6f7402010e02c3a90105010a3031323334353637383904726f6f7402010e020a3031323334353637383904726f6f7402010e06030a30313233343536373839010fc70102116400000177010000010178040a303132333435363738390a"`,
  );
});
