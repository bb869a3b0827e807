// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are the references of .env files
import { sign, verify } from "node:crypto";
import * as path from "node:path";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { expanded } from "./env-file.ts";
import { Environment } from "./environment.ts";
import { folderWith } from "./project.fixture.ts";
import { scenarioText } from "../../cli/try/scenario-text.ts";

function read(files, { given = {}, variables = {}, named = [] } = {}) {
  const folder = folderWith(files);
  const environment = new Environment(folder, given);
  const env = environment.of({ folder, variables, envFiles: named.map((file) => path.join(folder, file)) });
  return { env, notices: environment.notices.join("\n") };
}

const DOT_ENV = '# comment\nexport HOST=db\nPASSWORD="a#b"\nURL=postgres://app:${PASSWORD}@$HOST:${P:-5432}/app\n';

test.each([
  ["plain", DOT_ENV],
  ["with a byte order mark and CRLF", `\ufeff${DOT_ENV.replaceAll("\n", "\r\n")}`],
  ["in UTF-16", Buffer.from(`\ufeff${DOT_ENV}`, "utf16le")],
])("a .env file, %s", (_, contents) => {
  const URL = "postgres://app:placeholder!@db:5432/app";
  expect(read({ ".env": contents }).env).toEqual({ HOST: "db", PASSWORD: "placeholder!", URL });
});

test("comments, stray lines and the body of an unquoted key become no names", () => {
  const key = "KEY=-----BEGIN PRIVATE KEY-----\nMIIEhunter\nhunterAB==\n-----END PRIVATE KEY-----";
  const { env, notices } = read({
    ".env": `  # was hunter\nA=1\nhunter\nAPI_TOKEN: hunter\n${key}\nB=$5 $x`,
    "a.js": "$5 $x",
  });
  expect(env).toEqual({ A: "1", API_TOKEN: "placeholder", KEY: "placeholder", B: "$5 $x" });
  expect(notices).not.toContain("hunter");
});

test("--env overrides the script, the script its files, and those .env", () => {
  const files = { ".env": "A=0\nB=0\nC=0\nD=0\nE=$A$B", local: "A=1\nB=1\nC=1" };
  const { env } = read(files, { given: { A: "3" }, variables: { A: "2", B: "${B:-2}" }, named: ["local"] });
  expect(env).toEqual({ A: "3", B: "2", C: "1", D: "0", E: "32" });
});

test("values of --env lose only the passwords of servers", () => {
  const given = { JWT_SECRET: "mine", DB: "postgres://app:hunter@db/app" };
  expect(read({}, { given }).env).toEqual({ JWT_SECRET: "mine", DB: "postgres://app:placeholder@db/app" });
});

test.each([
  ".env.example",
  ".example.env",
  ".example-env",
  ".env.local.example",
  ".env.sample",
  "env-example-relational",
])("%s replaces .env", (name) => {
  const files = { [name]: "A=1\nJWT_SECRET=\nOIDC_CLIENT_SECRET=", "env-example-document": "A=2" };
  const { env, notices } = read(files);
  expect(env).toEqual({ A: "1", JWT_SECRET: "placeholder".padEnd(64, "x"), OIDC_CLIENT_SECRET: "" });
  expect(notices).toContain(`${name}, because there is no .env`);
  expect(read({ ...files, ".env": "B=1" }).env).toEqual({ B: "1" });
});

test("an example's empty key pair becomes one that works", () => {
  const { env } = read({ ".env.example": "JWT_PUBLIC_KEY_BASE64=\nJWT_PRIVATE_KEY=" });
  const signature = sign("sha256", Buffer.from("a"), env.JWT_PRIVATE_KEY);
  expect(verify("sha256", Buffer.from("a"), Buffer.from(env.JWT_PUBLIC_KEY_BASE64, "base64"), signature)).toBe(true);
});

test("expansion ends, runs nothing, and inserts values as they are", () => {
  const text = fc
    .array(fc.constantFrom(..."$ { } A \\ & :- $A ${A} ${constructor}".split(" ")))
    .map((all) => all.join(""));
  const holds = (value, other) => {
    expanded(other, { A: value });
    expect(expanded("<${A}>$(date)", { A: value })).toBe(`<${value}>$(date)`);
  };
  fc.assert(fc.property(text, text, holds), { seed: 1, numRuns: 500 });
});

test("the scenario shows where the variables of a program differ from the shared ones", () => {
  const env = { A: "1" };
  const hosts = {
    a: { entry: "a", env },
    b: { entry: "b", env: { A: "1", B: "2" } },
    c: { entry: "c", env: { C: "3" } },
  };
  const text = scenarioText({ application: { name: "x", hosts }, env, failing: {}, missing: [], remembers: null });
  expect(text.match(/env.* },$/gm)).toEqual(["env },", 'env: { ...env, B: "2" } },', 'env: { C: "3" } },']);
});

test("the value of a flag that is named like a secret is replaced", () => {
  const words = ["--db-password", "abc", "--token=def", "--config", "./a.json", "--port=$PORT", "serve"];
  expect(new Environment("/nowhere", {}).arguments(words, { PORT: "80" }).join(" ")).toBe(
    "--db-password placeholder --token=placeholder1 --config ./a.json --port=80 serve",
  );
});

test("the file for development replaces .env if there is no example", () => {
  const files = { ".env.stage.dev": "A=1", ".env.stage.prod": "A=2" };
  expect(read(files).env).toEqual({ A: "1" });
  expect(read({ ...files, ".env.example": "A=3" }).env).toEqual({ A: "3" });
});

test("a value that an example only describes is filled in", () => {
  const example = "DB=postgres://<user>:<password>@<host>:<port>/<db>\nPORT=your_port\nJWT_EXPIRES_IN=time\nB=port";
  const env = { DB: "postgres://app@localhost/app", PORT: "3000", JWT_EXPIRES_IN: "1h", B: "port" };
  expect(read({ ".env.example": example, "a.js": "port" }).env).toEqual(env);
});

test.each([
  ["POSTGRESQL_PORT=<db-port>", "5432"],
  ["REDIS_PORT=<port2>", "6379"],
  ["PORT=<your port>", "3000"],
  ["POSTGRESQL_HOST=<db-host>", "localhost"],
  ["MONGO_URI=<uri>", "mongodb://app@localhost/app"],
  ["DATABASE_URL=<fill me in>", "postgres://app@localhost/app"],
  ["API=http://<host>:<port>/v1", "http://localhost:3000/v1"],
  ["DB_USER=<user>", "app"],
  ["JWT_SECRET=<secret>", expect.stringMatching(/^[^<]{64}$/)],
  ["MAIL_FROM=Shop <shop@example.com>", "Shop <shop@example.com>"],
])("the blank in the example %s is filled in by its name", (line, value) => {
  expect(Object.values(read({ ".env.example": line }).env)).toEqual([value]);
});

test("without any such file, the variables of Docker Compose count, without their secrets", () => {
  const services =
    "services:\n  db: { image: postgres, environment: { A: 1 } }\n  api:\n    build: .\n    environment:\n";
  const files = { "docker-compose.yml": `${services}      - DB=postgres://app:hunter@db/app?a=b\n      - HOME\n` };
  expect(read(files).env).toEqual({ DB: "postgres://app:placeholder@db/app?a=b" });
  expect(read({ "compose.yaml": "services: [" }).env).toEqual({});
});

test("a value stays if the code has it, but not if only a generated file does", () => {
  const files = { "a.js": 'plan === "premium"', "a.scenario.mjs": '"hunter"', "dist/a.js": '"hunter"' };
  const { env } = read({ ...files, ".env": "PLAN=premium\nA=hunter\nPASSWORD=premium" });
  expect(env).toEqual({ PLAN: "premium", A: "placeh", PASSWORD: "placeholder" });
});

test.each([
  "TUNNEL=https://hunter.ngrok.io",
  "NOTIFY=https://ntfy.sh/hunter-alerts",
  "DATABASE_URL=postgres://hunter:x@ep-hunter-1.eu-central-1.aws.neon.tech/shop?user=hunter",
  "DB_HOST=hunter.c9a1c2q32x3z.rds.amazonaws.com",
  "BROKERS=hunter.example.com:9092,hunter2.example.com:9092",
  "SMTP_USER=hunter",
  "FROM=Hunter Doe <hunter@home.net>",
  "SHARED=hunter@home.net",
  "NTFY_TOPIC=hunter",
  "S3_BUCKET=hunter-backups",
  "ADMIN_PATH=/hunter",
  'CONFIG={"user":"hunter","host":"hunter.example.com","url":"https://example.com/hunter"}',
  "CONNECTION=host=hunter.example.com user=hunter",
  "ARGS=--user hunter",
  "CLIENT_ID=19841984-3b7d-4bad-9bdd-2b0d7b3dcb6d",
  "CHAT_ID=198419841984",
  "OWNER_PHONE=+1 555 1984",
  "DOOR_CODE=1984",
  "LOGIN=admin:1984",
  "ALLOWED=84.19.84.19",
])("a secret that looks like a setting is replaced: %s", (line) => {
  const { env, notices } = read({ ".env": line });
  expect(JSON.stringify(env)).not.toMatch(/hunter|1984|84\.19/i);
  expect(notices).toContain(`replaced the secrets in ${line.split("=")[0]}`);
});

test("settings that identify nothing stay, and a name has one placeholder in all variables", () => {
  const kept = `PORT=8080 LOG_LEVEL=debug TTL=30d DB_NAME=shop DB_HOST=10.0.0.5 REDIS=cache:6379 AWS_REGION=eu-west-1
    A=postgres://postgres@localhost:5432/shop B=https://api.stripe.com/v1 C=http://localhost:3000/hooks/paid
    D=https://sqs.eu-west-1.amazonaws.com E=/var/lib/uploads F=noreply@example.com G=https://partner.example.com/orders
    H=redis://a:6379,redis://[::1]:6379 PASSWORD_LINK_MINUTES=1440`.split(/\s+/);
  const others = ["S3_BUCKET=hunter", "CDN=https://hunter.s3.amazonaws.com"];
  const { env } = read({ ".env": [...kept, ...others].join("\n"), "a.js": "partner orders" });
  const lines = Object.entries(env).map((pair) => pair.join("="));
  expect(lines).toEqual([...kept, "S3_BUCKET=placeh", "CDN=https://placeh.s3.amazonaws.com"]);
});
