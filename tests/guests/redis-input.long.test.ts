import { expect, test } from "vitest";
import { guest, redisServer } from "../../servers/index.ts";
import { sendEach } from "./raw.fixture.ts";

test.each([
  ["SETRANGE a 536870911 x", /^-ERR string exceeds maximum allowed size/],
  [`SET ${"a".repeat(60)} 1\r\nKEYS ${"a*".repeat(20)}b\r\nKEYS ${"a*".repeat(20)}a`, /^\+OK\r\n\*0\r\n\*1\r\n/],
  ["BLPOP queue 9999999", /^$/],
])("Redis goes on quietly after %j", async (command, answer) => {
  const { answers, lines } = await sendEach(guest(redisServer), 6379, [`${command}\r\n`, "PING\r\n"]);
  expect(answers).toEqual([expect.stringMatching(answer), "+PONG\r\n"]);
  expect(lines).toHaveLength(1);
});
