/** `seedbed serve etcd` as its operator and its clients meet it. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as https from "node:https";
import * as net from "node:net";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Etcd3 } from "etcd3";
import { expect, onTestFinished, test, vi } from "vitest";
import { sealChecksum } from "../../systems/kit/checksum.ts";
import { make } from "../../systems/etcd/messages.ts";
import { WATCH_PATH } from "../../systems/etcd/node/paths.ts";
import { decodeBytes, encodeBytes } from "../../systems/etcd/protobuf.ts";
import { grpcFrame, replyOf } from "../../cli/targets/etcd/grpc-client.ts";
import { statusOf } from "../http-status.ts";
import { CALM, clientOf, etcdctl, serversOf } from "./served.ts";
import { type Flags, listOf, type Member, until } from "./servers.ts";
import { stablePort } from "../ports.ts";

const RANGE = "/etcdserverpb.KV/Range";
const rangeOf = (key: string): Buffer => grpcFrame(encodeBytes("RangeRequest", make("RangeRequest", { key })));
const metricsOf = async (url: string): Promise<string> => (await fetch(`${url}/metrics`)).text();

/** The leader comes first. */
async function byRole(members: readonly Member[]): Promise<[Member, Member, Member]> {
  const texts = await Promise.all(members.map(({ url }) => metricsOf(url)));
  const leader = members[texts.findIndex((text) => text.includes("\netcd_server_is_leader 1\n"))]!;
  return [leader, ...members.filter((member) => member !== leader)] as [Member, Member, Member];
}

function filesOf(folder: string): object {
  const names = fs.readdirSync(folder, { recursive: true, encoding: "utf8" }).map((name) => path.join(folder, name));
  const describe = (name: string): unknown[] => [
    // A running member touches its lock.
    path.basename(name).startsWith("lock.") || fs.statSync(name).mtimeMs,
    fs.statSync(name).isFile() && fs.readFileSync(name, "base64"),
  ];
  return Object.fromEntries(names.map((name) => [name, describe(name)]));
}

test("etcd3 and the Lock and Election services work at a follower, also when the leader stops", async () => {
  const [leader, follower, other] = await byRole(await serversOf().found(3, CALM));
  const client = new Etcd3({ hosts: follower.url });
  onTestFinished(() => client.close());
  const seen: string[] = [];
  (await client.watch().key("k").create()).on("put", ({ value }) => seen.push(String(value)));
  await client.put("k").value("1");
  expect((await client.if("k", "Value", "==", "1").then(client.put("k").value("2")).commit()).succeeded).toBe(true);
  await client.stm().transact(async (tx) => tx.put("k").value((await tx.get("k").number())! + 1));
  expect(await client.lock("mutex").do(() => client.get("k").string())).toBe("3");
  await client.put("large").value(Buffer.alloc(1_048_576, 7));
  expect((await client.get("large").buffer())!.equals(Buffer.alloc(1_048_576, 7))).toBe(true);

  const [raw, second] = [clientOf(follower.url), clientOf(other.url)];
  const { key } = await raw.call("lock/lock", { name: "m" });
  const waiting = second.call("lock/lock", { name: "m" });
  expect(await Promise.race([waiting, sleep(300, "waits")])).toBe("waits");
  await raw.call("lock/unlock", { key });
  expect((await waiting).key).not.toBe(key);
  const { leader: post } = await raw.call("election/campaign", { name: "e", value: "one" });
  await raw.call("election/proclaim", { leader: post, value: "two" });
  const observer = second
    .open("/v3electionpb.Election/Observe")
    .end(grpcFrame(encodeBytes("LeaderRequest", { name: "e" })));
  const [observed] = await once(observer, "data");
  expect(decodeBytes("LeaderResponse", observed.toString("latin1", 5)).kv?.value).toBe("two");
  observer.close();
  await raw.call("election/resign", { leader: post });
  await expect(second.call("election/leader", { name: "e" })).rejects.toThrow("election: no leader");

  // The first lease outlasts the test, so a late renewal cannot lose it.
  const [renewed, released] = [client.lease(600), client.lease(6)];
  const lost: Error[] = [];
  renewed.on("lost", (error) => lost.push(error));
  await renewed.put("renewed").value("x");
  await released.put("released").value("x");
  released.release();
  const [ID, renewals] = [await renewed.grant(), await client.leaseClient.leaseKeepAlive()];
  const renew = () => {
    renewals.write({ ID });
    return once(renewals, "data");
  };
  await renew();
  expect(await leader.kill("SIGTERM")).toBe(0);
  // It has handed over: without that, the next election would be 2 s away.
  expect((await metricsOf(follower.url)) + (await metricsOf(other.url))).toContain("\netcd_server_is_leader 1\n");
  await until("the released lease expires", async () => (await client.get("released")) === null);
  const secondsLeft = async (): Promise<number> => Number((await client.leaseClient.leaseTimeToLive({ ID })).TTL);
  await until("a renewal on the same stream extends the lease", async () => {
    const before = await secondsLeft();
    if (before > 597) return false;
    await renew();
    return (await secondsLeft()) > before;
  });
  expect([await client.get("renewed").string(), lost]).toEqual(["x", []]);
  renewals.end();
  await renewed.revoke();
  expect([await client.get("renewed"), seen]).toEqual([null, ["1", "2", "3"]]);

  // A founder that has lost its files must not vote again.
  fs.rmSync(leader.directory, { recursive: true });
  expect(await leader.start().exited).toBe(1);
  expect(leader.log).toContain("has run with another data directory");

  const watch = raw.open(WATCH_PATH, { hasleader: "true" });
  const ended = replyOf(watch);
  await other.kill();
  await until("it is unhealthy", async () => (await fetch(`${follower.url}/health`)).status === 503);
  const probes = ["health?serializable=true", "livez", "readyz", "readyz?exclude=linearizable_read", "livez/other"];
  const statuses = probes.map((page) => statusOf(`${follower.url}/${page}`));
  expect(await Promise.all(statuses)).toEqual([200, 200, 503, 200, 404]);
  await once(watch, "response");
  watch.end();
  expect(await ended).toMatchObject({ code: 14, message: "etcdserver: no leader" });
  expect(await raw.send(RANGE, rangeOf("k"), { hasleader: "true" })).toMatchObject({ code: 14 });
});

test("a start that fails gives one message, and changes nothing on disk", async () => {
  const servers = serversOf();
  const [member] = (await servers.found(1)) as [Member];
  await clientOf(member.url).call("kv/put", { key: "k", value: "acknowledged" });
  const next = await servers.add();
  const refuses = async (flags: Flags, code: number, message: RegExp): Promise<void> => {
    const before = filesOf(servers.folder);
    expect(await next.start(flags).exited, next.log).toBe(code);
    expect(next.log.trimEnd().split("\n")).toEqual([expect.stringMatching(message)]);
    expect(filesOf(servers.folder)).toEqual(before);
  };
  const inUse = /Cannot listen on TCP port \d+ of 127.0.0.1: it is already in use/;
  await refuses({ "listen-client-urls": member.url }, 69, inUse);
  await refuses({ "listen-peer-urls": member.peerUrl }, 69, inUse);
  await refuses(
    { "initial-cluster": `n1=${member.peerUrl},n2` },
    64,
    /--initial-cluster: expected name=URL, found "n2"/,
  );
  const same = { name: "n1", "data-dir": member.directory };
  await refuses(same, 69, new RegExp(`is in use by process ${member.pid}`));

  await member.kill();
  const edited = async (name: string, edit: (bytes: Buffer) => unknown, message: RegExp): Promise<void> => {
    const file = path.join(member.directory, "data", name);
    const [bytes, intact] = [fs.readFileSync(file), fs.readFileSync(file)];
    edit(bytes);
    fs.writeFileSync(file, bytes);
    await refuses(same, 69, message);
    fs.writeFileSync(file, intact);
  };
  await edited("raft/wal-0000000001", (bytes) => bytes.write("X", bytes.indexOf("acknowledged")), /is damaged: wal-/);
  await edited("etcd/identity", (bytes) => sealChecksum(bytes.fill(3, 4, 5)), /written by a newer version/);
  await member.start().healthy();
  expect((await clientOf(member.url).call("kv/range", { key: "k" })).kvs[0]?.value).toBe("acknowledged");

  const joining = { "initial-cluster": listOf([member, next]), "initial-cluster-state": "existing" };
  expect(await next.start(joining).exited).toBe(1);
  expect(next.log).toContain(`The cluster has no member with the peer URL ${next.peerUrl}`);
});

test("bad requests are refused and slow clients are cut off, while another client is served", async () => {
  const servers = serversOf();
  const metricsUrl = `http://127.0.0.1:${await stablePort()}`;
  const [member] = (await servers.found(1, { "grpc-keepalive-timeout": "3s", "listen-metrics-urls": metricsUrl })) as [
    Member,
  ];
  const [good, bad] = [clientOf(member.url), clientOf(member.url)];
  await good.call("kv/put", { key: "large", value: "x".repeat(1_000_000) });
  const { session } = good;
  const idle = good.open(WATCH_PATH);

  await expect(bad.call("kv/put", { key: "k", value: "x".repeat(1_600_000) })).rejects.toThrow("request is too large");
  const oversized = bad.open(RANGE);
  oversized.write(Buffer.from([0, 0x7f, 0, 0, 0]));
  expect((await once(oversized, "response"))[0]).toMatchObject({ "grpc-status": "8" });
  expect(await bad.send(RANGE, grpcFrame("\x0a\x7fshort"))).toMatchObject({ code: 13 });
  expect(await bad.send("/etcdserverpb.KV/Missing", rangeOf("k"))).toMatchObject({ code: 12 });
  expect(await etcdctl(member.url, ["user", "list"]).done).toContain("this server has no user accounts");

  const sending = (port: number, text: string): Promise<unknown> => {
    const socket = net.connect(port, "127.0.0.1").on("error", String).resume();
    socket.write(text);
    return new Promise((resolve) => socket.on("close", resolve));
  };
  const unfinished = clientOf(member.url);
  unfinished.open(RANGE).write(rangeOf("large").subarray(0, 7));
  const deaf = clientOf(member.url);
  deaf.open(RANGE).end(rangeOf("large"));
  const watching = clientOf(member.url);
  const create_request = make("WatchCreateRequest", { key: "large", start_revision: 1 });
  watching.open(WATCH_PATH).write(grpcFrame(encodeBytes("WatchRequest", make("WatchRequest", { create_request }))));
  const starts = ["", "PR", "GET /health HTTP/1.1\r\n", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "\x16\x03\x01 no request"];
  await Promise.all([
    ...starts.map((text) => sending(member.port, text)),
    ...["GET / HTTP/1.1\r\n\r\n", "\0\0\0\x02\x0a\x7f"].map((text) => sending(member.peerPort, text)),
    until("three clients are cut off", async () => {
      await good.call("kv/put", { key: "k", value: "served" });
      return (await metricsOf(metricsUrl)).includes("\nseedbed_clients_cut_off_total 3\n");
    }),
  ]);
  expect([good.session === session, idle.closed]).toEqual([true, false]);
  expect((await good.call("kv/range", { key: "k" })).kvs[0]?.value).toBe("served");
  const labels = 'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"';
  const metrics = await until("only the good client watches", async () => {
    const text = await metricsOf(member.url);
    return text.includes("\nseedbed_watch_streams 1\n") && text;
  });
  expect(metrics).toContain(`grpc_server_handled_total{grpc_code="InvalidArgument",${labels}} 1\n`);
  expect(metrics).toMatch(new RegExp(`grpc_server_handling_seconds_bucket\\{${labels},le="10"\\} [1-9]`));
  await expect(clientOf(metricsUrl).call("maintenance/status")).rejects.toThrow();
});

test("TLS admits only clients with a certificate from the trusted authority", async () => {
  const servers = serversOf();
  const file = (name: string): string => path.join(servers.folder, name);
  const issue = (name: string, by?: string): void => {
    const signer = by === undefined ? "" : ` -CA ${by}.crt -CAkey ${by}.key -addext basicConstraints=CA:FALSE`;
    const words = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=${name} -keyout ${name}.key -out ${name}.crt -addext subjectAltName=IP:127.0.0.1${signer}`;
    execFileSync("openssl", words.split(" "), { cwd: servers.folder, stdio: "pipe" });
  };
  for (const [name, by] of [["ca"], ["server", "ca"], ["client", "ca"], ["foreign"]]) issue(name!, by);
  const member = await servers.add();
  const url = member.url.replace("http", "https");
  const tls = { "cert-file": file("server.crt"), "key-file": file("server.key") };
  vi.stubEnv("ETCD_TRUSTED_CA_FILE", file("ca.crt"));
  member.start({ ...tls, "listen-client-urls": url, "advertise-client-urls": url });
  vi.unstubAllEnvs();
  await until("it is ready", () => member.log.includes("ready to serve"));

  const own = ["--cacert", file("ca.crt"), "--cert", file("client.crt"), "--key", file("client.key")];
  expect(await etcdctl(url, [...own, "put", "k", "secret"]).done).toBe("OK\n");
  expect(await etcdctl(url, [...own, "endpoint", "status"]).done).toContain(`${url}, 1, 3.5.24`);
  const ca = fs.readFileSync(file("ca.crt"));
  const as = (name: string) => ({
    ca,
    cert: fs.readFileSync(file(`${name}.crt`)),
    key: fs.readFileSync(file(`${name}.key`)),
  });
  expect((await clientOf(url, as("client")).call("kv/range", { key: "k" })).kvs[0]?.value).toBe("secret");
  for (const client of [clientOf(url, { ca }), clientOf(url, as("foreign")), clientOf(member.url)])
    expect((await client.send(RANGE, rangeOf("k"))).code).toBe(-1);
  const health = (options: object): Promise<unknown> =>
    new Promise((resolve) =>
      https
        .get(`${url}/health`, options, (page) => resolve(page.resume().statusCode))
        .on("error", () => resolve("refused")),
    );
  expect([await health(as("client")), await health({ ca })]).toEqual([200, "refused"]);
});

test("a full store raises an alarm, history is compacted, and a snapshot starts a new cluster", async () => {
  const servers = serversOf();
  const [member] = (await servers.found(1, { "quota-backend-bytes": 100_000, "auto-compaction-retention": "1s" })) as [
    Member,
  ];
  const client = clientOf(member.url);
  const { ID } = await client.call("lease/grant", { TTL: 600 });
  await client.call("kv/put", { key: "k", value: "old" });
  await client.call("kv/put", { key: "k", value: "x".repeat(60_000), lease: ID });
  await expect(client.call("kv/put", { key: "more", value: "x".repeat(60_000) })).rejects.toThrow("space exceeded");
  expect((await fetch(`${member.url}/health`)).status).toBe(503);
  for (const page of ["health?exclude=NOSPACE&serializable=true", "health?exclude=NOSPACE", "livez", "readyz"])
    await until(`${page} passes`, async () => (await statusOf(`${member.url}/${page}`)) === 200);
  expect(await statusOf(`${member.url}/metrics`, { host: "page.test" })).toBe(403);
  await until("history is compacted", () => member.log.includes('"revision":3'));
  await expect(client.call("kv/range", { key: "k", revision: 2 })).rejects.toThrow("has been compacted");

  const saved = path.join(servers.folder, "saved.db");
  expect(await etcdctl(member.url, ["snapshot", "save", saved]).done).toBe(`Snapshot saved at ${saved}\n`);
  const restored = clientOf((await servers.found(2, { "restore-from": saved }))[0]!.url);
  const { kvs } = await restored.call("kv/range", { key: "k" });
  expect(kvs).toMatchObject([{ mod_revision: 3, lease: ID, value: "x".repeat(60_000) }]);
  expect((await restored.call("cluster/member/list")).members.map(({ name }) => name)).toEqual(["n2", "n3"]);
  fs.truncateSync(saved, 1_056);
  const last = (await servers.add()).start({ "restore-from": saved });
  expect([await last.exited, fs.existsSync(last.directory)]).toEqual([64, false]);
  expect(last.log).toContain("is incomplete, damaged or not a snapshot");
});
