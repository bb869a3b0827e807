import fc from "fast-check";
import { expect, test } from "vitest";
import { createFileData, isClean, readCache, stableBytes, truncateData, writeBytes } from "./file-data.ts";
import { FileSystem } from "./file-system.ts";
import { beginFlush, lastNameCommitted, settleFlush } from "./flush.ts";

const PAGE = 128;
const newFiles = () => new FileSystem({ mark: () => {} }, 16, () => 1000);
const position = fc.nat(5 * PAGE);
const step = fc.oneof(
  fc.record({ offset: position, bytes: fc.uint8Array({ minLength: 1, maxLength: 200, size: "max" }) }),
  fc.record({ length: position }),
  fc.constant({ begins: true }),
  fc.record({ ends: fc.nat(2) }),
);

test("the device has the file as it was when the latest completed sync began", () => {
  const property = fc.property(fc.array(step, { maxLength: 30, size: "max" }), (steps) => {
    const data = createFileData(newFiles().space, 1);
    const running = [];
    let durable = { order: -1, bytes: new Uint8Array() };
    for (const [order, { offset, bytes, length, begins, ends }] of steps.entries()) {
      if (bytes) writeBytes(data, offset, bytes);
      if (length !== undefined) truncateData(data, length);
      const seen = readCache(data, 0, data.size);
      if (begins) running.push({ order, bytes: seen, flush: beginFlush(data, {}) });
      for (const ended of ends === undefined ? [] : running.splice(ends, 1)) {
        settleFlush(data, ended.flush);
        if (ended.order > durable.order) durable = ended;
      }
      if (Buffer.compare(stableBytes(data), durable.bytes) || Buffer.compare(readCache(data, 0, data.size), seen))
        return false;
    }
    settleFlush(data, beginFlush(data, {}));
    const isWhole = Buffer.compare(stableBytes(data), readCache(data, 0, data.size)) === 0;
    return isWhole && isClean(data) && data.space.usedPages === data.pages.size;
  });
  fc.assert(property, { seed: 1, numRuns: 500, endOnFailure: true });
});

test("a sync of a range leaves the other pages unsynced", () => {
  const data = createFileData(newFiles().space, 1);
  for (const page of [0, 1, 2]) writeBytes(data, page * PAGE, Uint8Array.of(7));
  settleFlush(data, beginFlush(data, { range: [PAGE + 9, PAGE + 10] }));
  expect([0, 1, 2].map((page) => stableBytes(data)[page * PAGE])).toEqual([0, 7, 0]);
});

test("as on ext4, a sync commits names only up to the last change of its inode", () => {
  const files = newFiles();
  const file = files.open("/a", true, false);
  files.write(file, 0, Uint8Array.of(1));
  files.mkdir("/b");
  const committed = () => [false, true].map((isDataOnly) => lastNameCommitted(files.names, file.node, { isDataOnly }));
  expect(committed()).toEqual([2, 2]);
  settleFlush(file.node.data, beginFlush(file.node.data, {}));
  expect(committed()).toEqual([1, 1]);
  files.rename("/a", "/c");
  files.mkdir("/d");
  expect(committed()).toEqual([3, 1]);
  files.write(file, 0, Uint8Array.of(2));
  expect(committed()).toEqual([4, 1]);
});
