import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { ChangeLog } from "../change-log.ts";
import { device, exchange, linesOf } from "../devices.fixture.ts";
import { eraseDeletedText } from "../erasure.ts";
import { open } from "./open.ts";
import { perform } from "./requests.ts";

test("no file keeps deleted text, on either device", async () => {
  const root = fs.mkdtempSync(path.join(os.tmpdir(), "erasure-"));
  onTestFinished(() => fs.rmSync(root, { recursive: true }));
  const onBoth = async (use) => {
    const devices = [await open(path.join(root, "a")), await open(path.join(root, "b"))];
    await use(devices[0].notebook);
    exchange(devices[0].notebook, devices[1].notebook);
    const trash = await perform(devices[1].notebook, { kind: "list", format: "text", isTrash: true });
    for (const { close } of devices) await close();
    const files = fs.readdirSync(root, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
    const bytes = files.map((each) => fs.readFileSync(path.join(each.parentPath, each.name), "latin1")).join();
    return { stored: ["bank", "hunter2", "diary", "confession"].filter((word) => bytes.includes(word)), trash };
  };
  let ids = [];
  const added = await onBoth((notebook) => {
    ids = notebook.add([{ text: "bank hunter2" }, { text: "diary" }, { text: "confession", depth: 1 }]);
  });
  expect(added.stored).toHaveLength(4);
  const deleted = await onBoth((notebook) => {
    notebook.edit(ids[0], "bank");
    notebook.remove(ids[1]);
  });
  expect(deleted).toEqual({ stored: ["bank", "diary", "confession"], trash: expect.stringContaining("diary") });
  const cleared = await onBoth((notebook) => {
    notebook.restore(ids[1]);
    for (const id of ids.slice(1)) notebook.edit(id, "");
    notebook.remove(ids[1]);
  });
  expect(cleared.stored).toEqual(["bank"]);
  await onBoth((notebook) => expect(linesOf(notebook)).toEqual(["bank"]));
});

test("an erased log holds just the visible words, and merges with concurrent edits as the original does", async () => {
  const words = fc.array(fc.constantFrom("a", "bb", "😀", "#t=1"), { maxLength: 5 }).map((list) => list.join(" "));
  const steps = fc.array(fc.tuple(fc.nat(1), words, fc.boolean()), { maxLength: 8 });
  const holds = async (first, edits) => {
    const [a, b] = [await device("a"), await device("b")];
    const [id] = a.notebook.add([{ text: first }]);
    exchange(a.notebook, b.notebook);
    for (const [who, text, syncs] of edits) {
      [a, b][who].notebook.edit(id, text);
      if (syncs) exchange(a.notebook, b.notebook);
    }
    await eraseDeletedText(a.notebook.log, a.store);
    const erased = await ChangeLog.load(a.store);
    const letters = (text) => [...text.replaceAll(" ", "")].sort();
    const inserted = erased.outline.get(id).ops.map((op) => op.content ?? "");
    expect(letters(inserted.join(""))).toEqual(letters(a.notebook.outline.get(id).text));
    erased.append(b.notebook.log.entries);
    exchange(a.notebook, b.notebook);
    expect(erased.outline.get(id).text).toBe(b.notebook.outline.get(id).text);
  };
  await fc.assert(fc.asyncProperty(words, steps, holds), { numRuns: 40 });
});
