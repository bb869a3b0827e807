import { once } from "node:events";
import * as http2 from "node:http2";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { make } from "../../../systems/etcd/messages.ts";
import { encodeBytes } from "../../../systems/etcd/protobuf.ts";
import { grpcFrame } from "./grpc-client.ts";
import { GrpcStub } from "./stub.ts";

type Answer = (stream: http2.ServerHttp2Stream) => void;

/** Two members at one address, so that an attempt at either is counted. */
async function serve(answer: Answer, timeoutUs: number = 20_000_000) {
  const paths: unknown[] = [];
  const server = http2.createServer().listen(0, "127.0.0.1");
  server.on("stream", (stream, headers) => {
    paths.push(headers[":path"]);
    answer(stream.on("error", () => undefined).resume());
  });
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const stub = new GrpcStub({ urls: [url, url], home: 0, timeoutUs });
  onTestFinished(() => {
    stub.close();
    server.close();
  });
  return { stub, paths, server };
}

function failing(message: string): Answer {
  return (stream) => stream.respond({ "grpc-status": 14, "grpc-message": message }, { endStream: true });
}

test.each<[string, Answer, string]>([
  ["a lost connection", (stream) => stream.session?.destroy(), "unknown"],
  ["the server's timeout", failing("etcdserver: request timed out"), "unknown"],
  ["a change of leader", failing("etcdserver: leader changed"), "unknown"],
  ["an error that is not listed", failing("etcdserver: server stopped"), "unknown"],
  ["a definite error", failing("etcdserver: requested lease not found"), "refused"],
])("after %s, a call is not sent again", async (_, answer, kind) => {
  const { stub, paths } = await serve(answer);
  expect((await stub.call("kv/put", { key: "k" })).kind).toBe(kind);
  expect(paths).toEqual(["/etcdserverpb.KV/Put"]);
});

test("a call without a response is unknown", async () => {
  const { stub } = await serve(() => undefined, 300_000);
  await expect.poll(() => stub.call("kv/put", { key: "k" }), { timeout: 20_000 }).toEqual({ kind: "unknown" });
});

test("a call that could not be sent is refused", async () => {
  const { stub, server } = await serve(() => undefined);
  await new Promise((resolve) => server.close(resolve));
  expect(await stub.call("kv/put", { key: "k" })).toEqual({ kind: "refused", error: null });
});

test("watch responses are reassembled across chunks", async () => {
  const frames = [1, 2, 3].map((watch_id) =>
    grpcFrame(encodeBytes("WatchResponse", make("WatchResponse", { watch_id }))),
  );
  const bytes = Buffer.concat(frames);
  const { stub } = await serve((stream) => {
    stream.respond();
    stream.write(bytes.subarray(0, 3), () => stream.write(bytes.subarray(3, -1), () => stream.end(bytes.subarray(-1))));
  });
  const seen: number[] = [];
  await stub.watch(
    { key: "k" },
    ({ watch_id }) => seen.push(watch_id),
    () => undefined,
  );
  await expect.poll(() => seen, { timeout: 20_000 }).toEqual([1, 2, 3]);
});
