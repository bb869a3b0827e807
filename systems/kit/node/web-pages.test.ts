import { expect, test } from "vitest";
import { refuseWebPages } from "./web-pages.ts";

function isServed(headers: object, { allowed = [], socket = { localAddress: "127.0.0.1" } } = {}): boolean {
  try {
    refuseWebPages(
      { method: "GET", headers: { host: "localhost:1", ...headers }, socket },
      { allowed, own: ["n1"], flag: "" },
    );
    return true;
  } catch (error) {
    expect(error.status).toBe(403);
    return false;
  }
}

test("over loopback, only names that a page cannot own are served", () => {
  const served = ["LOCALHOST", "localhost.:1", "a.localhost:1", "127.0.0.1:1", "10.1.2.3", "[::1]:1", "n1:1"];
  const refused = [
    "page.test:1",
    "localhost.page.test",
    "127.0.0.1.page.test",
    "0.0.0.0:1",
    "[::]",
    "[::ffff:7f00:1]",
    "",
  ];
  expect([...served, ...refused].filter((host) => isServed({ host }))).toEqual(served);
});

test("a name can be allowed, and then names are checked on every address", () => {
  const [headers, socket] = [{ host: "api.test" }, { localAddress: "10.0.0.1" }];
  const served = [{ allowed: ["api.test"] }, { allowed: ["*"] }, { socket }, { socket: { encrypted: true } }];
  for (const options of served) expect(isServed(headers, options)).toBe(true);
  expect(isServed(headers, { allowed: ["other.test"], socket })).toBe(false);
});

test("a page is recognized without Origin, and the address bar is no page", () => {
  const served = [
    {},
    { "sec-fetch-site": "none" },
    { "sec-fetch-site": "same-origin" },
    { referer: "http://localhost:1/a" },
  ];
  const refused = [
    { origin: "null" },
    { "sec-fetch-site": "cross-site" },
    { "sec-fetch-site": "same-site" },
    { referer: "http://page.test/" },
  ];
  expect([...served, ...refused].filter((headers) => isServed(headers))).toEqual(served);
});
