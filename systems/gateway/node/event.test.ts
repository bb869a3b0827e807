import { CloudEvent, HTTP } from "cloudevents";
import fc from "fast-check";
import { expect, test } from "vitest";
import { HttpError } from "../../kit/node/routes.ts";
import { EventFormat } from "./event.ts";

const format = new EventFormat(CloudEvent);
const VALID = { specversion: "1.0", id: "1", source: "/s", type: "t" };
const STRUCTURED = { "content-type": "application/cloudevents+json; charset=utf-8" };
const BYTES = Buffer.of(0, 255);

const structured = (fields: object) => format.read(STRUCTURED, Buffer.from(JSON.stringify({ ...VALID, ...fields })));

function binary(fields: object) {
  const given = Object.entries({ ...VALID, ...fields }).filter(([, value]) => value !== undefined);
  return format.read(
    { cookie: "private", ...Object.fromEntries(given.map(([name, value]) => [`ce-${name}`, value])) },
    BYTES,
  );
}

test("an event keeps its bytes and attributes, and no other header", () => {
  const headers = { "ce-specversion": "1.0", "ce-id": "1", "ce-source": "/s", "ce-type": "t", "ce-validate": "x" };
  expect(binary({ validate: "x" })).toEqual({ id: "1", source: "/s", type: "t", headers, body: BYTES });
  const text = `${JSON.stringify(VALID).slice(0, -1)}, "subject": null, "data": 12345678901234567890}`;
  expect(format.read(STRUCTURED, Buffer.from(text))!.body.toString()).toBe(text);
  expect(format.read({ "content-type": "application/json" }, BYTES)).toBeNull();
});

test.each([
  ["specversion", undefined],
  ["specversion", "0.3"],
  ["id", undefined],
  ["id", ""],
  ["source", "not a reference"],
  ["type", undefined],
  ["type", "eventgateway.event.received"],
  ["type", "http.request"],
  ["time", "yesterday"],
  ["dataschema", "relative"],
  ["under_score", "x"],
])("the refusal of %s = %s names it in both modes", (name, value) => {
  expect(() => binary({ [name]: value })).toThrow(`ce-${name}: `);
  expect(() => structured({ [name]: value })).toThrow(`body.${name}: `);
});

test("headers are unquoted and percent-decoded, and passed on as they came", () => {
  const event = binary({ type: '"a\\"b"', id: "%E2%82%ac 5%", time: "2026-01-01T00%3A00%3A00Z", source: "/a%20b" });
  expect(event).toMatchObject({ type: 'a"b', id: "€ 5%", source: "/a%20b", headers: { "ce-id": "%E2%82%ac 5%" } });
  expect(() => binary({ type: "http%2Erequest" })).toThrow("ce-type: reserved");
  expect(() => binary({ own: "%C0%A0" })).toThrow("ce-own: not percent-encoded UTF-8");
  expect(() => binary({ datacontenttype: "text/plain" })).toThrow("ce-datacontenttype: ");
  const { headers } = HTTP.binary(new CloudEvent({ ...VALID, datacontenttype: "text/plain", data: "x" }));
  expect(format.read(headers, BYTES)!.id).toBe("1");
});

test("a malformed structured event is refused", () => {
  expect(() => structured({ id: 1 })).toThrow("body.id: ");
  for (const own of [1e20, 2 ** 31, 0.5]) expect(() => structured({ own })).toThrow("body.own: ");
  expect(structured({ own: -(2 ** 31) })).not.toBeNull();
  expect(() => structured({ own: {} })).toThrow("body.own: ");
  expect(() => structured({ data_base64: "#" })).toThrow("body.data_base64: ");
  expect(() => structured({ data_base64: "AA==", data: 1 })).toThrow("body.data_base64: ");
  for (const text of ["", "[]", "null", "{"])
    expect(() => format.read(STRUCTURED, Buffer.from(text))).toThrow("body: ");
  const marked = Buffer.from(`\ufeff${JSON.stringify(VALID)}`);
  expect(() => format.read(STRUCTURED, marked)).toThrow("body: starts with a byte order mark");
  expect(() => format.read({ "content-type": "application/cloudevents-batch+json" }, BYTES)).toThrow("content-type: ");
  expect(() => format.read({ ...STRUCTURED, "content-encoding": "gzip" }, BYTES)).toThrow("content-encoding: ");
});

test("any JSON in any attribute is accepted or refused with 400", () => {
  const name = fc.constantFrom(
    ...Object.keys(VALID),
    "time",
    "subject",
    "dataschema",
    "datacontenttype",
    "data_base64",
    "constructor",
    "__proto__",
  );
  const isHandled = (field: string, value: unknown): boolean => {
    try {
      return structured({ [field]: value }) !== null;
    } catch (error) {
      return error instanceof HttpError && error.status === 400 && error.message.startsWith(`body.${field}: `);
    }
  };
  fc.assert(fc.property(name, fc.jsonValue({ maxDepth: 1 }), isHandled), { seed: 1, numRuns: 300 });
});
