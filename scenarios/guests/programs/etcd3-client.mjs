// A client that uses etcd3. With RESEND=yes it keeps etcd3's default of retrying a call after a timeout or a lost
// connection.
import { Etcd3 } from "etcd3";

const TIMEOUT_MS = 700;
const once = { execute: (call) => call() };

const members = process.env.MEMBERS.split(",").map(
  (name) =>
    new Etcd3({
      hosts: `http://${name}:2379`,
      faultHandling: { host: () => once, ...(process.env.RESEND === "yes" ? {} : { global: once }) },
      defaultCallOptions: () => ({ deadline: Date.now() + TIMEOUT_MS }),
      grpcOptions: { "grpc.initial_reconnect_backoff_ms": 100, "grpc.max_reconnect_backoff_ms": 500 },
    }),
);

export async function invoke({ f, key, value }) {
  const etcd = members[Math.floor(Math.random() * members.length)];
  if (f === "get") return { type: "ok", value: await etcd.get(key).string() };
  if (f === "put") await etcd.put(key).value(value);
  else if (f === "delete") await etcd.delete().key(key);
  else {
    const [expected, next] = value;
    const { succeeded } = await etcd.if(key, "Value", "==", expected).then(etcd.put(key).value(next)).commit();
    return { type: "ok", result: succeeded };
  }
  return { type: "ok" };
}
