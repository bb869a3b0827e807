// Each participant uses one member.
import http from "node:http";

const servers = process.env.SERVERS.split(",");
const server = servers[process.env.HOSTNAME.slice(1) % servers.length];
const agent = new http.Agent({ keepAlive: true });

async function call(method, body) {
  const request = http.request({ host: server, port: 2379, path: `/v3/kv/${method}`, method: "POST", agent });
  const response = await new Promise((resolve, reject) =>
    request.on("response", resolve).on("error", reject).end(JSON.stringify(body)),
  );
  let text = "";
  await new Promise((resolve, reject) =>
    response
      .on("data", (chunk) => (text += chunk))
      .on("end", resolve)
      .on("error", reject),
  );
  if (response.statusCode !== 200) throw new Error(text);
  return JSON.parse(text);
}

export async function read(key) {
  const { kvs } = await call("range", { key: btoa(key) });
  return kvs ? atob(kvs[0].value) : null;
}

export async function write(key, value) {
  await call("put", { key: btoa(key), value: btoa(value) });
}

export async function cas(key, from, to) {
  const condition = from == null ? { target: "VERSION", version: 0 } : { target: "VALUE", value: btoa(from) };
  const success = [{ request_put: { key: btoa(key), value: btoa(to) } }];
  return (await call("txn", { compare: [{ key: btoa(key), ...condition }], success })).succeeded === true;
}
