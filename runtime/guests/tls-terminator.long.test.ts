import { expect, test } from "vitest";
import { ANY_NAME, encode } from "./bindings/tls-handshake.ts";
import { redisServer } from "./emulators.ts";
import { guest } from "./guest.ts";
import { simulate } from "./run.fixture.ts";
import { withTls } from "./tls-terminator.ts";

test("Redis accepts TLS under any name or address, and plain text on the same port", async () => {
  const dns = { "cache.example": "redis", "192.168.0.7": "redis" };
  const programs = { redis: guest(redisServer), api: guest("./fixtures/secure-redis.cjs", { dns }) };
  const { lines } = await simulate(programs, (control) => control.run(1_000_000));
  for (const name of [...Object.keys(dns), "plain"])
    expect(lines.filter((line) => line === `${name} "+PONG\\r\\n+OK\\r\\n"`)).toHaveLength(10);
});

const SSL_REQUEST = Buffer.from("0000000804d2162f", "hex");
const STARTUP = Buffer.from("\0\0\0\x10\0\x03\0\0user\0a\0\0");
const hello = (protocols) => encode({ type: "client-hello", servername: false, protocols });
const answer = (protocol) => encode({ type: "server-hello", certificate: ANY_NAME, protocol, wantsCertificate: false });
const FINISHED = encode({ type: "finished", certificate: null });

test.each([
  ["plain text", [], []],
  ["SSLRequest", [SSL_REQUEST, hello([]), FINISHED], [Buffer.from("S"), answer(false)]],
  ["direct TLS", [hello(["postgresql"]), FINISHED], [answer("postgresql")]],
])("Postgres gets only its startup message after %s, wherever the bytes are cut", (_, handshake, answers) => {
  const all = Buffer.concat([...handshake, STARTUP]);
  for (let size = 1; size <= all.length; size++) {
    const [written, served] = [[], []];
    const host = { net: { listen: (_port, accept) => accept({ write: (bytes) => written.push(bytes) }) } };
    const { onData } = withTls(host, "postgres").net.listen(1, () => ({ onData: (bytes) => served.push(bytes) }));
    for (let at = 0; at < all.length; at += size) onData(all.subarray(at, at + size));
    expect([written, Buffer.concat(served)]).toEqual([answers, STARTUP]);
  }
});
