// Each participant uses one member.
const servers = process.env.SERVERS.split(",");
const server = servers[process.env.HOSTNAME.slice(1) % servers.length];

async function call(method, request) {
  const response = await fetch(`http://${server}:2379/v3/kv/${method}`, {
    method: "POST",
    body: JSON.stringify(request),
  });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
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
