import { expect, expectTypeOf, test } from "vitest";
import { CrdtDocument, crdtRecord, fugueList, type JsonValue, jsonValueCodec, type ValueCodec } from "./index.ts";

interface Item {
  title: string;
  due?: string | undefined;
}

test("the codec can be cast to that of an interface, and omits a property that is undefined", () => {
  const codec = jsonValueCodec as ValueCodec<Item>;
  const document = new CrdtDocument(crdtRecord({ items: fugueList(codec), any: fugueList(jsonValueCodec) }));
  document.fields.items.push([{ title: "milk", due: undefined }]);
  expect(document.read().items).toStrictEqual([{ title: "milk" }]);
  expect(() => codec.keyOf([undefined] as never)).toThrow("value.0 is undefined");
  expectTypeOf(document.read().any).toEqualTypeOf<JsonValue[]>();
  expectTypeOf(jsonValueCodec.read).returns.toEqualTypeOf<JsonValue>();
});
