/** `seedbed serve sql` with a certificate, and real clients. */
import { execFile, execFileSync } from "node:child_process";
import * as net from "node:net";
import * as path from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { expect, inject, onTestFinished, test } from "vitest";
import { install } from "../guests/install.fixture.ts";
import { SOON, temporaryFolder } from "../serve/servers.fixture.ts";
import { postgresProgram } from "./postgres.fixture.ts";
import { startSql } from "./server.fixture.ts";

const run = promisify(execFile);
const PASSWORD = "secret";

function certificate(name: string): { readonly cert: string; readonly key: string } {
  const [cert, key] = ["crt", "key"].map((extension) => path.join(temporaryFolder(), `${name}.${extension}`));
  const words = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name}`.split(" ");
  const names = ["-addext", "subjectAltName=IP:127.0.0.1,DNS:localhost"];
  execFileSync("openssl", [...words, ...names, "-out", cert, "-keyout", key], { stdio: "pipe" });
  return { cert, key };
}

async function serve(...extra: string[]) {
  const { cert, key } = certificate("server");
  const flags = [`--cert-file=${cert}`, `--key-file=${key}`, ...extra];
  const server = await startSql({ main: inject("compiledMain"), flags, env: { SEEDBED_SQL_PASSWORD: PASSWORD } });
  onTestFinished(async () => void (await server.stop()));
  const psql = (commands: readonly string[], env: NodeJS.ProcessEnv = {}) =>
    run(postgresProgram("psql"), ["-XAtqw", server.url, ...commands.flatMap((command) => ["-c", command])], {
      env: { PGPASSWORD: PASSWORD, PGSSLMODE: "verify-full", PGSSLROOTCERT: cert, ...env },
      maxBuffer: 1 << 24,
    });
  return { server, cert, psql };
}

test("psql and node-postgres verify the certificate, and only a cancel request is accepted without TLS", async () => {
  install("tests/sql");
  const { server, cert, psql } = await serve();
  const { stdout } = await psql(["\\conninfo", "select repeat('x', 1000) from generate_series(1, 5000)"]);
  expect(stdout).toContain("SSL connection (protocol: TLSv1.3");
  expect(stdout.length).toBeGreaterThan(5_005_000);
  const program = path.join(import.meta.dirname, "clients", "pg.mjs");
  const url = `${server.url}?sslmode=verify-full&sslrootcert=${cert}`;
  expect((await run(process.execPath, [program, url], { env: { PGPASSWORD: PASSWORD } })).stdout).toBe("done\n");

  await expect(psql(["select 1"], { PGSSLMODE: "disable" })).rejects.toThrow("accepts only connections with TLS");
  await expect(psql(["select 1"], { PGPASSWORD: "wrong" })).rejects.toThrow("password authentication failed");
  const exchange = (hex: string) => text(net.connect(server.port, "127.0.0.1").end(Buffer.from(hex, "hex")));
  const [gssRequest, sslRequest, startup] = [
    "0000000804d21630",
    "0000000804d2162f",
    "00000010000300007573657200780000",
  ];
  expect(await exchange(gssRequest + startup)).toMatch(/^NE.*28000/s);
  expect(await exchange(sslRequest + startup).catch(() => "S")).not.toContain("SCRAM");
  for (const cut of ["", "0000", sslRequest]) await exchange(cut).catch(() => {});

  await psql(["create table started (n int)"]);
  const sleeping = psql(["insert into started values (1)", "select pg_sleep(600)"]);
  const failure = sleeping.catch(String);
  await expect.poll(async () => (await psql(["select count(*) from started"])).stdout, SOON).toBe("1\n");
  sleeping.child.kill("SIGINT");
  expect(await failure).toContain("canceling statement due to user request");
  expect(await server.stop()).toBe(0);
});

test("with a trusted authority, only its clients are served", async () => {
  const [own, foreign] = [certificate("own"), certificate("foreign")];
  const { psql } = await serve(`--trusted-ca-file=${own.cert}`);
  const select = (env: NodeJS.ProcessEnv) =>
    psql(["select 1"], env).then(
      ({ stdout }) => stdout,
      () => "refused",
    );
  expect(await select({})).toBe("refused");
  expect(await select({ PGSSLCERT: foreign.cert, PGSSLKEY: foreign.key })).toBe("refused");
  expect(await select({ PGSSLCERT: own.cert, PGSSLKEY: own.key })).toBe("1\n");
});
