import * as fc from "fast-check";
import { expect, test } from "vitest";
import { UsageError } from "../../runtime/command/errors.ts";
import { flowsText, parseFlows } from "./file.ts";
import { routeOfStep } from "./flow.ts";
import { parseResponse } from "./http.ts";
import { valuesIn } from "./html.ts";
import { Session } from "./session.ts";

const fileOf = (...steps) => JSON.stringify({ format: 1, flows: [{ name: "a", steps }] });

test("a file of flows reads back as it was written", () => {
  const body = fc.jsonValue({ maxDepth: 3 }).map((value) => JSON.parse(JSON.stringify(value)));
  const step = fc.record(
    { request: fc.constant("POST /x"), body, status: fc.constant(201) },
    { requiredKeys: ["request"], noNullPrototype: true },
  );
  const setup = fc.array(fc.string(), { maxLength: 2 }).map((body) => ({ request: "SQL /", sql: "SELECT $1", body }));
  const property = fc.property(
    fc.string({ minLength: 1 }),
    fc.array(fc.oneof(step, setup), { minLength: 1 }),
    (name, steps) => {
      expect(parseFlows(flowsText([{ name, steps }]), "f")).toEqual([{ name, steps }]);
    },
  );
  fc.assert(property, { seed: 1 });
});

test.each([
  ['{\n"format": 1,\n"flows": [,]}', "f: line 3, column 11: "],
  ['{ "format": 4 }', "f: format 4 needs a newer version"],
  [fileOf({ request: "/x" }), "column 44: flows[0].steps[0].request: expected a method and a path"],
  [fileOf({ request: "GET /", header: {} }), 'column 62: flows[0].steps[0]: unknown field "header"'],
  [
    fileOf({ request: "GET /", headers: { a: "1\r\nb: 2" } }),
    "column 73: flows[0].steps[0].headers.a: expected one line",
  ],
  [
    fileOf({ name: "login", request: "GET /" }, { request: "GET /{{logn.body.id}}" }),
    'steps[1]: no earlier step is named "logn"',
  ],
  [fileOf({ name: "a", request: "GET /" }, { name: "a", request: "GET /" }), '"a" names two steps'],
  [fileOf({ request: "GET /{{b.body}}" }, { name: "b", sql: "SELECT 1" }), /column 60: .* has not run yet/],
  [fileOf({ sql: "SELECT '$id'" }), 'sql: expected values in "params"'],
  [fileOf(null), "column 43: flows[0].steps[0]: expected"],
])("the mistake in %s is named with its place", (text, message) => {
  expect(() => parseFlows(text, "f")).toThrow(UsageError);
  expect(() => parseFlows(text, "f")).toThrow(message);
});

test("references keep their type, are encoded in a path, and are never expanded themselves", () => {
  const headers = [["location", "http://localhost:3000/items/7"]];
  const text = JSON.stringify({ id: 7, items: [{ slug: "a/b $id" }] });
  const session = new Session(3).after({ name: "made", request: "POST /items" }, { status: 201, headers, text });
  const step = {
    request: "PUT /items/{{made.body.items.0.slug}}?v=1",
    body: { id: "{{made.body.id}}", note: "$id of {{made.body.id}}" },
  };
  expect(session.requestOf(step)).toMatchObject({
    path: "/items/a%2Fb%20%24id?v=1",
    body: '{"id":7,"note":"w3w of 7"}',
  });
  expect(routeOfStep(step)).toBe("PUT /items/:slug");
  expect(session.requestOf({ request: "GET {{made.headers.Location}}" })).toMatchObject({ path: "/items/7" });
  expect(session.requestOf({ request: "GET /{{made.body.constructor}}" })).toEqual({
    missing: "{{made.body.constructor}}",
    why: "made.body has id, items",
  });
});

test("values come from the inputs, meta tags, links and forms of a page, and not from its comments or scripts", () => {
  const property = fc.property(fc.string({ unit: "grapheme" }), fc.string(), (x, y) => {
    const value = (x + y).replaceAll("&", "&amp;").replaceAll('"', "&#34;").replaceAll("'", "&#x27;");
    const text = `<!-- <input name=a.b> --><script>"<meta name=t>"</script><META content='${value}' name=t>
      <form><input\nvalue="${value}" name=a.b /><a href="edit?a=1&amp;b=2#top"> <b>Edit</b>\nit</a>`;
    const session = new Session(1).after({ name: "p", request: "GET /posts/$n/" }, { status: 200, headers: [], text });
    const body = ["{{p.html.input.a.b}}", "{{p.html.meta.t}}", "{{p.html.form.0}}", "{{p.html}}"];
    expect(session.requestOf({ request: "POST {{p.html.link.Edit it}}", body })).toMatchObject({
      path: "/posts/1/edit?a=1&b=2",
      body: JSON.stringify([x + y, x + y, "/posts/1/", "{{p.html}}"]),
    });
  });
  fc.assert(property, { seed: 3 });
});

test("each account has its own cookies, until a response removes them", () => {
  const setting = (line) => ({ status: 200, headers: [["set-cookie", line]], text: "" });
  const [own, other] = [{ request: "GET /" }, { request: "GET /", as: "bob" }];
  const session = new Session(1).after(own, setting("sid=1; Path=/")).after(other, setting("sid=2"));
  expect([own, other].map((step) => session.requestOf(step).headers.cookie)).toEqual(["sid=1", "sid=2"]);
  expect(session.after(own, setting("sid=x; Max-Age=0")).requestOf(own).headers).toEqual({});
});

test("a response is read once it is complete, and not before", () => {
  const property = fc.property(
    fc.array(fc.string({ unit: "grapheme", minLength: 1, maxLength: 4 })),
    fc.boolean(),
    (parts, isChunked) => {
      const chunks = parts.map((part) => `${Buffer.byteLength(part).toString(16)}\r\n${part}\r\n`).join("");
      const rest = isChunked
        ? `Transfer-Encoding: chunked\r\n\r\n${chunks}0\r\n\r\n`
        : `Content-Length: ${Buffer.byteLength(parts.join(""))}\r\n\r\n${parts.join("")}`;
      const bytes = Buffer.from(`HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 201 Created\r\n${rest}`);
      expect(parseResponse(bytes, "POST", false)).toMatchObject({ status: 201, text: parts.join("") });
      for (let end = 0; end < bytes.length; end++)
        expect(parseResponse(bytes.subarray(0, end), "POST", false)).toBeUndefined();
    },
  );
  fc.assert(property, { seed: 2, numRuns: 30 });
  expect(parseResponse(Buffer.from("SSH-2.0\r\n\r\n"), "GET", false)).toBe("the response is not HTTP");
});

test("a page is read as a browser reads it", () => {
  const html = `<a href="/a?x=1&copy=2">Caf&eacute; <b title="a > b">menu</b></a><xmp><input name=text></xmp>
    <table><form action="/b"><tr><td><input type=hidden name=token value="&lpar;1&rpar;"></form></table>`;
  expect(valuesIn(html, "/")).toMatchObject({
    link: { "Café menu": "/a?x=1&copy=2" },
    forms: [{ action: "/b", hidden: [["token", "(1)"]] }],
  });
  expect(Object.keys(valuesIn(html, "/").input)).toEqual(["token"]);
});

test.each([
  ["<form></form><X><form></form>", [0, 0]],
  ["<X form=b><form></form><form id=b></form>", [0, 1]],
  ["<form id=a></form><form><X form=a></form>", [1, 0]],
  ["<form id=''><X form=absent><X form=''></form>", [0]],
  ["<p id=a></p><form id=a><X form=a></form>", [0]],
  ["<template><p id=a></template><form id=a></form><X form=a>", [1]],
  ["<form><X disabled><datalist><X></datalist><template><X></template></form>", [0]],
  ["<form><fieldset disabled><legend><X></legend><legend><X></legend><X></fieldset></form>", [1]],
  ["<form><div disabled><X></div><form><X></form>", [2]],
  ["<table><form><tr><td><X></td></tr></form><tr><td><X></table>", [1]],
  ["<form><div></form><X></div><X>", [1]],
])("the forms of %s have %j of the hidden inputs X", (page, counts) => {
  const { forms } = valuesIn(page.replaceAll("<X", "<input type=hidden name=x"), "/");
  expect(forms.map(({ hidden }) => hidden.length)).toEqual(counts);
});
