import { generateKeyPairSync, sign, verify } from "node:crypto";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Placeholders } from "./placeholders.ts";
import { withoutSecrets } from "./secrets.ts";

const masked = (name, value) =>
  withoutSecrets(name, value, new Placeholders((text) => ["createdAt", "master"].includes(text)));
const RANDOM = "q7ZxK2mP9vL4tR8wB3nY";

test.each([
  ["DATABASE_URL", "postgres://app:p@ss/word@db:5432/app?a=b", "postgres://app:placeholder!@db:5432/app?a=b"],
  ["DATABASE_URL", "postgres://app@db/app?password=abc&x=1", "postgres://app@db/app?password=placeholder&x=1"],
  ["DATABASE_URL", "postgres://app:abc", "postgres://app:placeholder"],
  ["API", "http://localhost:3000", "http://localhost:3000"],
  ["ARGS", "--port 80 --password abc", "--port 80 --password placeholder"],
  ["APP_KEYS", "a,b", "placeholder,placeholder1"],
  ["SORT_KEY", "createdAt", "createdAt"],
  ["MAIL", "smtp://me@example.com:abc@host", "smtp://me@example.com:placeholder@host"],
  ["REDIS_URL", "redis://:abc@cache", "redis://:placeholder@cache"],
  ["NODES", "redis://:abc@a:1,redis://:abc@b:2", "redis://:placeholder@a:1,redis://:placeholder@b:2"],
  ["DB", "app:abc@db:5432/app", "app:placeholder@db:5432/app"],
  ["CONNECTION", "host=db password='a b' user=app", "host=db password='placeholder!' user=app"],
  ["SENTRY_DSN", "https://abc@errors.example/17", "https://placeholder@errors.example/12"],
  ["SLACK_URL", "https://hooks.example/abc", "https://hooks.example/placeholder"],
  ["RPC", `https://node.example/v2/${RANDOM}`, "https://node.example/v2/Placeholder0xxxxxxxx"],
  ["AUTH_HEADER", "Bearer abc", "Bearer placeholder"],
  ["HEADERS", "Authorization=Bearer abc", "Authorization=Bearer placeholder"],
  ["DB_CONFIG", '{"password":"abc","port":5432}', '{"password":"placeholder","port":5432}'],
  ["DB_CONFIG", "{password: 'abc', port: 5432}", "{password: 'placeholder', port: 5432}"],
  ["GH_PAT", "abcd", "plac"],
  ["STRIPE_SK", "sk_live_abc", "sk_live_placeholder"],
  ["ADMIN_USER", "me:hunter", "me:placeholder"],
  ["JWT", "abc", "placeholder"],
  ["ANYTHING", RANDOM, "Placeholder0xxxxxxxx"],
  ["PGPASSWORD", "9999", "1234"],
  ["DB_PASSWORD_PROD", "abc", "pla"],
  ["SIGNING_KEY", "ffffffffffffffffff", "0123456789abcdef01"],
  ["API_KEY", "9b1deb4d-3b7d-4bad-9bdd-2b0d7b3dcb6d", "00000000-0000-4000-8000-000000000000"],
])("%s=%s becomes %s", (name, value, expected) => {
  expect(masked(name, value)).toBe(expected);
});

test.each(
  `TOKEN_LIFETIME=900 PASSWORD_LINK_MINUTES=1440 RATE_LIMIT_RPM_AUTH=1200 BCRYPT_SALT=10 MAX_TOKENS=4096
  JWT_REFRESH_TOKEN_EXPIRES_IN=30d RESET_TOKEN_AGE=15m AUTH_REQUIRED=false SESSION_STORE=redis AUTH_MODE=none
  COOKIE_NAME=session_id KEYCLOAK_REALM=master TOKEN_TYPE=Bearer JWT_ALGORITHM=HS256 TLS_KEY=./certs/key.pem
  PROFILE=http://localhost:3000/users/@me AUTH_URL=https://login.example/oauth2/authorize AUDIENCE=[]
  PASSWORD_RESET_URL=https://shop.example/reset WEBHOOK_URL=http://localhost:4000/hook DB=postgres://app@db:5432/a
  CACHE=redis://session:6379/1 FROM=me@example.com DB_NAME=database_development_2024 MODEL=gpt-4o-mini-2024-07-18
  LINK_ALPHABET=abcdefABCDEF23456789 DB_HOST=db.c9a1c2q32x3z.example TENANT_ID=9b1deb4d-3b7d-4bad-9bdd-2b0d7b3dcb6d
  START=2030-01-01T00:00:00.000Z DATABASE_URL=data/app.sqlite REDIS=cache:6379 DB_HOST_DEV=postgres DEBUG=app:*
  UPLOADS=/var/lib/application/uploads/images`.split(/\s+/),
)("the setting %s is kept", (setting) => {
  const [name, value] = setting.split("=");
  expect(masked(name, value)).toBe(value);
});

test("no password survives in a URL, in JSON or in a variable named like a secret", () => {
  const password = fc.stringMatching(/^[ -~]{0,12}$/).map((rest) => `Zq7${rest}Zq7`);
  const holds = (secret, scheme, user) => {
    expect(masked("URL", `${scheme}://${user}:${secret}@db.example:1/x`)).not.toContain("Zq7");
    expect(masked("CONFIG", JSON.stringify({ db: { password: secret } }))).not.toContain("Zq7");
    expect(masked("db_password", secret)).not.toContain("Zq7");
  };
  const [schemes, users] = [fc.constantFrom("postgres", "rediss", "https"), fc.constantFrom("", "me", "me@a.example")];
  fc.assert(fc.property(password, schemes, users, holds), { seed: 1, numRuns: 500 });
});

test("an unknown value survives under no name, and in no structure", () => {
  const secret = fc.stringMatching(/^[\w!*^.-]{0,12}$/).map((rest) => `Winter${rest}-47`);
  const name = fc.constantFrom(..."A HMAC SECRET_HEADER SESSION_ID PRIMARY_KEY DB_NAME MODE HOST FILE PORT".split(" "));
  const place = fc.constantFrom(
    ...`§|admin:§|a,§|two words §|/a/§|https://a.example/§?b=§#§|nats://§@a|https://§:@a|host=a other=§|--a §|{"a":["§"]}
      |<a b="§">§<!-- § --><![CDATA[§]]></a>|§ <a@b.example>|redis://a, §`.split(/\s*\|/),
  );
  const holds = (key, text, template) =>
    void expect(masked(key, template.replaceAll("§", text))).not.toContain("Winter");
  fc.assert(fc.property(name, secret, place, holds), { seed: 1, numRuns: 1_000 });
});

test("unknown text keeps its pattern", () => {
  expect(["apple river stone", "AB-9071", "4821"].map((text) => masked("A", text))).toEqual([
    "place older laceh",
    "PL-4567",
    "1234",
  ]);
});

test("keys keep their decoded length, and stay equal or different", () => {
  const key = fc.uint8Array({ minLength: 32, maxLength: 32 }).map(Buffer.from);
  const holds = (first, second, encoding) => {
    const placeholders = new Placeholders();
    const [x, y, z] = [first, second, first].map((each) =>
      withoutSecrets("KEY", each.toString(encoding), placeholders),
    );
    expect([Buffer.from(y, encoding).length, x === y, z]).toEqual([32, first.equals(second), x]);
  };
  fc.assert(fc.property(key, key, fc.constantFrom("hex", "base64", "base64url"), holds), { seed: 1 });
});

test.each(["utf8", "base64"])("a key pair in %s becomes another pair that works", (encoding) => {
  const { privateKey, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const placeholders = new Placeholders();
  const [secret, open] = [
    privateKey.export({ type: "sec1", format: "pem" }),
    publicKey.export({ type: "spki", format: "pem" }),
  ]
    .map((pem) => withoutSecrets("A", Buffer.from(pem).toString(encoding), placeholders))
    .map((text) => Buffer.from(text, encoding));
  const signature = sign("sha256", Buffer.from("a"), secret);
  expect([open, publicKey].map((key) => verify("sha256", Buffer.from("a"), key, signature))).toEqual([true, false]);
});
