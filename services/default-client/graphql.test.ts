import * as fc from "fast-check";
import { expect, test } from "vitest";
import { isExpected, isWriteStep, namesOf } from "../flows/flow.ts";
import { watchingReads } from "../discovery/reads.ts";
import { hasOnlyErrors, operationsIn } from "./graphql.ts";
import { filled } from "./http-request.ts";

test("an operation keeps its variables and its name in every encoding, however it is spaced", () => {
  const words =
    "mutation M ( $id : ID! $n : In = { a : 1 } $key : ID ) { x : like ( id : $id n : [ $n ] ) { ... F } } fragment F on P { a ( k : $key ) }".split(
      " ",
    );
  const spaces = fc.array(fc.constantFrom(" ", "\r\n", ",", ' # "}\n'), { minLength: words.length });
  const property = fc.property(spaces, (between) => {
    const query = words.map((word, i) => between[i] + word).join("");
    const json = JSON.stringify({ query });
    const form = `query=${encodeURIComponent(query).replaceAll("%24", "$")}`;
    for (const body of [{ query }, [{ query }], query, json, form, `--b\r\n\r\n${json}\r\n--b--`]) {
      expect(filled(body, 7)).toEqual(body);
      expect(namesOf({ request: "POST /g", body })).toEqual(["POST /g mutation like"]);
    }
    expect(filled(`/g?${form}&v=$n`, 7)).toBe(`/g?${form}&v=7`);
  });
  fc.assert(property, { seed: 1, numRuns: 30 });
});

test("placeholders work in the values of variables, in strings, and where no variable has their name", () => {
  const body = { query: 'mutation ($id: ID) { a(id: $id, mail: "$id@x", n: $n) }', variables: { id: "$id" } };
  expect(filled(body, 7)).toEqual({
    query: 'mutation ($id: ID) { a(id: $id, mail: "w7w@x", n: 7) }',
    variables: { id: "w7w" },
  });
  expect(filled(["$id: {a}", "/s?query=$id", '{"query":"$n"}'], 7)).toEqual([
    "w7w: {a}",
    "/s?query=w7w",
    '{"query":"7"}',
  ]);
});

test("JSON is never taken for a document", () => {
  fc.assert(
    fc.property(fc.json(), (text) => operationsIn(text).length === 0),
    { seed: 1 },
  );
});

test("operationName selects the operation, and a query is a read", () => {
  const steps = ["A", "B"].map((operationName) => ({
    request: "POST /g",
    body: { query: "query A { a } mutation B { b c }", operationName },
  }));
  expect(steps.map(namesOf)).toEqual([["POST /g query a"], ["POST /g mutation b", "POST /g mutation c"]]);
  expect(steps.map(isWriteStep)).toEqual([false, true]);
});

test.each([
  ["{ a }", { errors: [{}] }, false],
  ["{ a }", [{ errors: [{}], data: { a: null } }], false],
  ["{ a }", { errors: [{}], data: { a: false } }, true],
  ["{ a }", { errors: [], data: { a: null } }, true],
  ["shoes", { errors: [{}] }, true],
])("the query %j with the response %j is a success: %s", (query, body, isSuccess) => {
  const response = { status: 200, hasOnlyErrors: hasOnlyErrors("/g", JSON.stringify({ query }), JSON.stringify(body)) };
  expect(isExpected({ status: 200 }, response)).toBe(isSuccess);
});

test("looking for an operation in a body does not count as the service reading its fields", async () => {
  const body = '{"email":"a"}';
  const [, reads] = await watchingReads(body, async () => hasOnlyErrors("/users", body, '{"errors":["invalid"]}'));
  expect(reads).toEqual({ isParsed: false, isListed: false, paths: [] });
});
