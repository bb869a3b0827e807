import * as fc from "fast-check";
import { expect, test } from "vitest";
import { withoutSecrets } from "./secrets.ts";

test.each([
  [
    "DATABASE_URL",
    "postgres://app:p@ss/word@db:5432/app?sslmode=require",
    "postgres://app:placeholder@db:5432/app?sslmode=require",
  ],
  [
    "DATABASE_URL",
    "postgres://app@localhost/app?password=abc&x=1",
    "postgres://app@localhost/app?password=placeholder&x=1",
  ],
  ["REDIS_URL", "redis://:abc@cache", "redis://:placeholder@cache"],
  ["CONNECTION", "host=db password='a b' user=app", "host=db password=placeholder user=app"],
  ["SENTRY_DSN", "https://abc@errors.example/17", "https://placeholder@errors.example/placeholder"],
  ["SLACK_WEBHOOK", "https://hooks.example/T0/abc", "https://hooks.example/placeholder"],
  ["PGPASSWORD", "1234", "placeholder"],
  ["SIGNING_KEY", "ffffffffffffffffff", "0123456789abcdef01"],
  ["TOKEN_TTL", "3600", "3600"],
  ["REDIS_PW", "hunter2", "placeholder"],
  ["AUTH_REQUIRED", "false", "false"],
  ["PORT", "3000", "3000"],
])("%s=%s becomes %s", (name, value, expected) => {
  expect(withoutSecrets(name, value)).toBe(expected);
});

test("no password survives in a URL or in a variable named like a secret", () => {
  const password = fc.stringMatching(/^[!-~]{0,12}$/).map((rest) => `Zq7${rest}Zq7`);
  fc.assert(
    fc.property(password, fc.constantFrom("postgres", "rediss", "https"), (secret, scheme) => {
      expect(withoutSecrets("URL", `${scheme}://me:${secret}@db.example:1/x`)).not.toContain("Zq7");
      expect(withoutSecrets("db_password", secret)).not.toContain("Zq7");
    }),
    { seed: 1 },
  );
});
