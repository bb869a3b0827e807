/**
 * One member of a Raft group for the benchmarks, with default options, behind a small HTTP/2 server. Its argument is
 * JSON: the folder of a built package, the options of the host and of the group, and the port for clients.
 */
import { createServer } from "node:http2";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { pathToFileURL } from "node:url";

const config = JSON.parse(process.argv[2]);
const load = (file) => import(pathToFileURL(`${config.built}/dist/${file}/index.js`));
const { runProgram } = await load("runtime/real");
const { startReplica } = await load("systems/raft");

/** A command is a key and a value, or a key, a count and a size, which make that many records. */
function apply(state, [key, value, bytes]) {
  if (bytes === undefined) state[key] = value;
  else for (let id = 0; id < value; id++) state[`${key}/${id}`] = { id, text: `${key}/${id}`.padEnd(bytes, "x") };
}

await runProgram(async (host) => {
  const marks = {};
  const mark = (name) => void (marks[name] = (marks[name] ?? 0) + 1);
  const counting = config.measures ? new Proxy(host, { get: (_, key) => (key === "mark" ? mark : host[key]) }) : host;
  const replica = await startReplica(counting, { ...config.group, port: 7000, initial: () => ({}), apply });
  const delay = monitorEventLoopDelay();
  if (config.measures) delay.enable();
  const routes = {
    "/status": () => ({
      ...replica.status(),
      marks,
      pauseMs: delay.max / 1e6,
      peakMb: (process.resourceUsage().maxRSS * 1_024) / 1e6,
    }),
    "/submit": (body) => replica.submit(JSON.parse(body)),
    "/add": (body) => replica.addMember(JSON.parse(body)),
    // The body is etcd's Put in a gRPC frame, with a key of 8 bytes and a value of less than 128.
    "/etcdserverpb.KV/Put": (body) => replica.submit([body.toString("latin1", 7, 15), body.toString("latin1", 17)]),
  };
  const serve = (stream, headers) => {
    const parts = [];
    const reply = (status, value) => {
      stream.respond({ ":status": status });
      stream.end(JSON.stringify(value ?? null));
    };
    stream.on("data", (part) => parts.push(part));
    stream.on("end", async () => {
      try {
        reply(200, await routes[headers[":path"]](Buffer.concat(parts)));
      } catch ({ code, message }) {
        reply(500, { code, message });
      }
    });
  };
  createServer({ maxSessionMemory: 1_000 }).on("stream", serve).listen(config.port, "127.0.0.1");
}, config.host);
