import * as fc from "fast-check";
import { expect, test } from "vitest";
import { UsageError } from "../../runtime/command/errors.ts";
import { errorText, parseAddress } from "./address.ts";

/** What a user sees of an address: its short form, or why it is refused. */
function printed(text: string): string {
  try {
    return parseAddress(text).shown;
  } catch (error) {
    if (error instanceof UsageError) return error.message;
    throw error;
  }
}

test.each([
  ["redis://host", "redis://host"],
  ["rediss://user:secret@host:6380/2", "rediss://host:6380/2"],
  ["redis://:se@cret@host/", "redis://host"],
  ["redis://host/99?password=se@cret", "redis://host/99"],
  ["redis://[::1]:7000?db=3&family=6&pass%77ord=secret", "redis://[::1]:7000/3"],
  ["redis://:secret@host\r\n", "redis://host"],
])("%j is shown as %s", (text, shown) => {
  expect(parseAddress(text).shown).toBe(shown);
});

test.each([
  ["user:secret@host", "expected redis://host:port"],
  ["host:6379,password=secret", "expected redis://host:port"],
  ["secret", "expected redis://host:port"],
  ["redis://user:secret", "expected redis://host:port"],
  ["redis://:secret%@host", "Percent-encode"],
  ["redis://secret:12#34@host", "Percent-encode"],
  ["redis://host/secret", "the database is a number"],
  ["redis://host?db=secret", "the database is a number"],
  ["redis://host?keyPrefix=secret", "keyPrefix is not supported"],
  ["localhost:6379", 'found "localhost:6379"'],
])("%j is refused", (text, reason) => {
  expect(printed(text)).toContain(reason);
  expect(printed(text)).not.toContain("secret");
});

test("no part of a password is printed, whether or not it is encoded", () => {
  const part = fc.constantFrom("QQ", "77", "/", "?", "#", "@", ":", "%", "&", "=", " ", "\\", "é");
  const password = fc.array(part, { minLength: 1, maxLength: 6 }).map((parts) => parts.join(""));
  const check = (raw: string): void => {
    const encoded = encodeURIComponent(raw);
    for (const url of [`redis://user:${encoded}@host`, `redis://host?password=${encoded}`])
      expect(parseAddress(url)).toMatchObject({ shown: "redis://host", passwords: [raw] });
    for (const scheme of ["redis://", "http://", "//", ""])
      for (const rest of [`user:${raw}@host`, `:${raw}@host/1`, `host?password=${raw}`])
        expect(printed(scheme + rest)).not.toMatch(/QQ|77/i);
  };
  fc.assert(fc.property(password, check), { seed: 1, numRuns: 300 });
});

test("an error reply loses the password and control characters", () => {
  const address = parseAddress("redis://:a%20secret@host");
  const reply = (message: string): string =>
    errorText(Object.assign(new Error(message), { name: "ReplyError" }), address);
  expect(reply("ERR unknown command 'auth', with args beginning with: 'a sec")).toBe("ERR unknown command 'auth'");
  expect(reply("ERR a secret\u001b is wrong")).toBe("ERR ***  is wrong");
  expect(errorText(new AggregateError([new Error("connect ECONNREFUSED")]), address)).toBe("connect ECONNREFUSED");
});
