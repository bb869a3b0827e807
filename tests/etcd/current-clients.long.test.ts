/** What Kubernetes, kubeadm and gRPC's health probes need of `seedbed serve etcd`. */
import { expect, test } from "vitest";
import { FRAME_HEADER_BYTES, type GrpcClient, grpcFrame } from "../../cli/targets/etcd/grpc-client.ts";
import { make, type Message, type MessageName } from "../../systems/etcd/messages.ts";
import { decodeBytes, encodeBytes } from "../../systems/etcd/protobuf.ts";
import { clientOf, serversOf } from "./served.ts";
import { listOf, until } from "./servers.ts";

const frameOf = <N extends MessageName>(name: N, fields: Partial<Message<N>>): Buffer =>
  grpcFrame(encodeBytes(name, make(name, fields)));

function open<T>(client: GrpcClient, path: string, read: (body: Buffer) => T) {
  const responses: T[] = [];
  let rest = Buffer.alloc(0);
  const stream = client.open(path).on("data", (chunk: Buffer) => {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= FRAME_HEADER_BYTES && rest.length >= FRAME_HEADER_BYTES + rest.readUInt32BE(1)) {
      const end = FRAME_HEADER_BYTES + rest.readUInt32BE(1);
      responses.push(read(rest.subarray(FRAME_HEADER_BYTES, end)));
      rest = rest.subarray(end);
    }
  });
  return { stream, responses };
}

test("the health service follows a member from its start to its stop", async () => {
  const servers = serversOf();
  const [member, other] = [await servers.add(), await servers.add()];
  const flags = { "initial-cluster": listOf([member, other]) };
  const client = clientOf(member.start(flags).url);
  const requestOf = (service: string): Buffer => grpcFrame(`\x0a${String.fromCharCode(service.length)}${service}`);
  const check = async (service: string): Promise<string | number> => {
    const { code, body } = await client.send("/grpc.health.v1.Health/Check", requestOf(service));
    return code === 0 ? body.toString("hex", FRAME_HEADER_BYTES) : code;
  };
  const watch = (service: string): (() => string[]) => {
    const { stream, responses } = open(client, "/grpc.health.v1.Health/Watch", (body) => body.toString("hex"));
    stream.end(requestOf(service));
    return () => responses;
  };
  const [SERVING, NOT_SERVING, SERVICE_UNKNOWN, NOT_FOUND] = ["0801", "0802", "0803", 5];
  await until("it responds without a quorum", async () => (await check("")) === NOT_SERVING);
  const [whole, unknown] = [watch(""), watch("other")];
  await until("both watches respond", () => whole().length > 0 && unknown().length > 0);
  other.start(flags);
  await until("it is ready", () => whole().length > 1);
  expect([await check(""), await check("other")]).toEqual([SERVING, NOT_FOUND]);
  expect(await member.kill("SIGTERM")).toBe(0);
  await until("the last response arrives", () => whole().length > 2);
  expect([whole(), unknown()]).toEqual([[NOT_SERVING, SERVING, NOT_SERVING], [SERVICE_UNKNOWN]]);
});

test("the version is one that Kubernetes trusts, and progress never overtakes the events of a slow reader", async () => {
  const [member] = await serversOf().found(1, { "watch-progress-notify-interval": "100ms" });
  const client = clientOf(member!.url);
  expect(await (await fetch(`${member!.url}/version`)).json()).toEqual({ etcdserver: "3.5.24", etcdcluster: "3.5.0" });
  const { code, body } = await client.send("/etcdserverpb.Auth/AuthStatus", grpcFrame(""));
  // Field 1 is the header, and nothing follows it: `enabled` is false.
  expect([code, ...body.subarray(FRAME_HEADER_BYTES, FRAME_HEADER_BYTES + 2)]).toEqual([
    0,
    0x0a,
    body.length - FRAME_HEADER_BYTES - 2,
  ]);

  const { stream, responses } = open(clientOf(member!.url), "/etcdserverpb.Watch/Watch", (bytes) =>
    decodeBytes("WatchResponse", bytes.toString("latin1")),
  );
  const create_request = make("WatchCreateRequest", { key: "k", start_revision: 2, progress_notify: true });
  stream.pause().write(frameOf("WatchRequest", { create_request }));
  // More than the buffers of the stream hold.
  const last = 61;
  for (let revision = 2; revision <= last; revision++) {
    await client.call("kv/put", { key: "k", value: "x".repeat(20_000) });
    stream.write(frameOf("WatchRequest", { progress_request: {} }));
  }
  stream.resume();
  const hasProgress = (id: number): boolean =>
    responses.some(
      ({ watch_id, created, events, header }) =>
        watch_id === id && !created && events.length === 0 && header?.revision === last,
    );
  await until("requested and periodic progress arrive", () => hasProgress(-1) && hasProgress(0));
  let seen = 1;
  for (const { events, header } of responses.slice(1)) {
    for (const { kv } of events) expect(kv?.mod_revision).toBe(++seen);
    if (events.length === 0) expect(header?.revision).toBe(seen);
  }
});
