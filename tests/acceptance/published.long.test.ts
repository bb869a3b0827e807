/** Applications and packages that others have published run unchanged under the installed package. */
import { expect, test } from "vitest";
import { lazyProject } from "./project.ts";

const withServers = lazyProject("published-servers");
const withLibraries = lazyProject("published-libraries");

/** Runs a server, if there is one, and then a script. Prints the script's output and the digest. */
const SIMULATE = `import { guest } from "seedbed/guests";
  import { withNodeEngine } from "seedbed/runtime";
  import { Control } from "seedbed/sim";
  const [script, server, options] = JSON.parse(process.argv[2]);
  const world = await withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "1", engine });
    control.addHost({ name: "n1", program: server ? guest(server, options) : () => {} });
    control.addHost({ name: "c1", program: guest(script, { isScript: true }), isSupervised: false });
    for (const name of ["n1", "c1"]) {
      control.boot(name, true);
      await control.run(control.nowUs + 5_000_000);
    }
    return control.world;
  });
  const lines = world.prints.filter(({ host }) => host === "c1").map(({ text }) => text);
  console.log(JSON.stringify({ lines, uncaught: world.properties.uncaught, digest: world.digest.hex() }));`;

async function simulate(project, script, ...server) {
  project.write({ "simulate.mjs": SIMULATE, "script.mjs": script });
  const command = `node simulate.mjs '${JSON.stringify(["./script.mjs", ...server])}'`;
  // The second process finds the compiled code in the cache.
  const [first, second] = [await project.expect(command), await project.expect(command)];
  expect(second).toBe(first);
  const { lines, uncaught } = JSON.parse(first);
  expect(uncaught).toEqual([]);
  return lines;
}

const request = (method, path, body, headers) =>
  `await fetch("http://n1:3000${path}", ${JSON.stringify({ method, body, headers })})
    .then(async (response) => console.log(response.status, JSON.stringify(await response.text())));`;
const USER = [
  "/-/user/org.couchdb.user:ann",
  '{"name":"ann","password":"open sesame"}',
  { "content-type": "application/json" },
];
const TURBO = { authorization: "Bearer token", "content-type": "application/octet-stream" };

test.each([
  {
    name: "verdaccio, on Express,",
    server: ["./node_modules/verdaccio/bin/verdaccio", { argv: ["--listen", "0.0.0.0:3000"] }],
    requests: [request("PUT", ...USER), request("PUT", ...USER)],
    expected: [/^201 .*user 'ann' created/, /^409 .*already registered/],
  },
  {
    name: "s3rver, on Koa,",
    server: ["./node_modules/s3rver/bin/s3rver.js", { argv: ["-d", "/tmp/s3", "-p", "3000", "--no-vhost-buckets"] }],
    requests: [request("PUT", "/bucket"), request("PUT", "/bucket/key", "stored"), request("GET", "/bucket/key")],
    expected: [/^200/, /^200/, /^200 "stored"/],
  },
  {
    name: "turborepo-remote-cache, on Fastify,",
    server: ["./node_modules/turborepo-remote-cache/dist/cli.js", { env: { TURBO_TOKEN: "token" } }],
    requests: ["PUT", "GET"].map((method, i) => request(method, "/v8/artifacts/a?teamId=t", ["stored"][i], TURBO)),
    expected: [/^200/, /^200 "stored"/],
  },
])("$name boots and keeps what it is sent", async ({ server, requests, expected }) => {
  expect(await simulate(await withServers(), requests.join("\n"), ...server)).toEqual(
    expected.map((each) => expect.stringMatching(each)),
  );
});

test("bcrypt and argon2 give the hashes of their native add-ons", async () => {
  const script = `import argon2 from "argon2"; import bcrypt from "bcrypt";
    const salt = "$2b$04$abcdefghijklmnopqrstuu", long = "ü".repeat(50);
    console.log(bcrypt.hashSync("secret", salt), await bcrypt.hash(long, salt), bcrypt.getRounds(await bcrypt.genSalt(5)));
    const hash = await bcrypt.hash("secret", 4);
    console.log(await bcrypt.compare("secret", hash), bcrypt.compareSync("other", hash), await bcrypt.compare("a", "b"));
    await bcrypt.hash("secret", "no salt").catch((error) => console.log(error.message));
    const options = { memoryCost: 1024, salt: Buffer.alloc(16, 1), secret: Buffer.from("pepper") };
    for (const type of [0, 1, 2]) console.log(await argon2.hash("secret", { ...options, type }));
    const other = await argon2.hash("secret");
    console.log(await argon2.verify(other, "secret"), await argon2.verify(other, "other"));`;
  const project = await withLibraries();
  const lines = await simulate(project, script);
  expect(lines).toEqual((await project.expect("node script.mjs")).trim().split("\n"));
});

test("pino logs without its transport, and prom-client collects its default metrics", async () => {
  const script = `import pino from "pino"; import client from "prom-client";
    pino({ base: null, timestamp: false, transport: { target: "pino-pretty" } }).info("up");
    client.collectDefaultMetrics();
    console.log((await client.register.metrics()).match(/^nodejs_(?:eventloop_lag_max|heap_size_used).*/gm).join());`;
  expect(await simulate(await withLibraries(), script)).toEqual([
    '{"level":30,"msg":"up"}',
    "nodejs_eventloop_lag_max_seconds 0,nodejs_heap_size_used_bytes 10000000",
  ]);
});
