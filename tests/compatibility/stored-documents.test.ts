/** Stored CRDT documents of 0.11.0, in format 1 and format 2, open whole. */
import * as fs from "node:fs";
import { describe, expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { sync } from "../../systems/crdt/document/histories.fixture.ts";
import * as crdt from "../../systems/crdt/index.ts";
import { editSample, sampleRecordOf } from "./document-samples.ts";

const { CrdtDocument, crdtRecord } = crdt;
const SAMPLES = JSON.parse(fs.readFileSync(`${import.meta.dirname}/fixtures/c91bbcab/documents.json`, "utf8"));
const record = sampleRecordOf(crdt);
const bytesOf = (hex: string): Uint8Array => Buffer.from(hex, "hex");
const savedValueOf = (document): string => JSON.stringify(CrdtDocument.load(record, document.save()).read());

describe.each(Object.keys(SAMPLES))("a document in %s", (name) => {
  const { value, save, earlierSave, earlierVersion, changes, events = [save] } = SAMPLES[name];
  const logs = [[save], [changes, earlierSave], events.toReversed(), [events[1] ?? save, earlierSave, ...events]];

  test("loads from its save, its changes and its events, and is saved in format 2", () => {
    for (const log of logs) {
      const document = new CrdtDocument(record);
      for (const hex of log) document.receive(bytesOf(hex));
      expect([JSON.stringify(document.read()), savedValueOf(document), document.save()[4]]).toEqual([value, value, 2]);
    }
  });

  test("loads after a field was added or removed, and on a server without the record", () => {
    const { views, ...others } = record.fields;
    for (const log of logs) {
      const wider = new CrdtDocument(crdtRecord({ ...record.fields, zone: crdt.fugueText }));
      const narrower = new CrdtDocument(crdtRecord(others), { earlier: [record] });
      for (const document of [wider, narrower, CrdtDocument.open(undefined, { earlier: [record] })]) {
        for (const hex of log) document.receive(bytesOf(hex));
        expect(savedValueOf(document)).toBe(value);
      }
    }
  });

  test("catches up a device that was away, and can be edited", () => {
    const [away, document] = [earlierSave, save].map((hex) => CrdtDocument.load(record, bytesOf(hex)));
    expect([away.receive(document.changesSince(bytesOf(earlierVersion))), savedValueOf(away)]).toEqual([true, value]);
    const random = new Random("1", "edits");
    for (const each of [away, document]) editSample(each, record, random);
    sync(away, document);
    expect([away.read(), away.read().views]).toEqual([document.read(), JSON.parse(value).views + 2]);
  });
});

test("bytes of format 1 with an unrecognized record name the option earlier, and change nothing", () => {
  const server = CrdtDocument.open();
  const error = { code: "incompatible-record", message: expect.stringContaining('in the option "earlier"') };
  expect(() => server.receive(bytesOf(SAMPLES["format 1"].save))).toThrow(expect.objectContaining(error));
  expect(server.save()).toEqual(CrdtDocument.open().save());
});
