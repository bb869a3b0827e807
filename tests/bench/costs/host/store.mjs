// A key-value store on three nodes, without a leader (multi-writer ABD). Any node coordinates a call:
// it asks a majority for their newest version, and stores a version at a majority before it answers.
import { jsonCodec, openJournal, rpc } from "seedbed/host";

export const NODES = ["n1", "n2", "n3"];
export const api = rpc(7000, ["read", "write"], { timeoutUs: 1_800_000 });

const PEER_PORT = 7001;
const MAJORITY = 2;
const RESEND_US = 100_000;
const GIVE_UP_US = 1_500_000;
const JOURNAL_BYTES_MAX = 1_024;
const ABSENT = { count: 0, writer: "", value: null };

/** Versions are ordered by their count, and then by their writer, which no two writes share. */
function compare(a, b) {
  if (a.count !== b.count) return a.count - b.count;
  return a.writer < b.writer ? -1 : a.writer > b.writer ? 1 : 0;
}

function newest(versions) {
  return versions.reduce((best, version) => (compare(version, best) > 0 ? version : best));
}

/** The durable copy of one node. */
async function openCopy(host) {
  const versions = new Map();
  const get = (key) => versions.get(key) ?? ABSENT;
  const journal = await openJournal(host, {
    bytesMax: JOURNAL_BYTES_MAX,
    apply: ({ key, version }) => {
      if (compare(version, get(key)) > 0) versions.set(key, version);
    },
    snapshot: () => [...versions].map(([key, version]) => ({ key, version })),
  });
  const put = async (key, version) => {
    if (compare(version, get(key)) > 0) await journal.append({ key, version });
  };
  return { get, put };
}

/** Answers the other nodes, and returns a function that puts a question to a majority. */
function openPeers(host, copy) {
  const others = NODES.filter((node) => node !== host.name);
  const rounds = new Map();
  let roundCount = 0;

  const answer = async ({ type, key, version }) => {
    if (type === "query") return copy.get(key);
    await copy.put(key, version);
    return null;
  };

  const socket = host.net.open({
    port: PEER_PORT,
    codec: jsonCodec(),
    onMessage: async (message, from) => {
      if (message.type === "reply") rounds.get(message.id)?.(from.host, message.result);
      else socket.send(from, { type: "reply", id: message.id, result: await answer(message) });
    },
  });

  return (question) =>
    new Promise((resolve, reject) => {
      const id = `${host.boot.incarnation}.${++roundCount}`;
      const deadlineUs = host.clock.monotonicUs() + GIVE_UP_US;
      const results = new Map();
      let timer;
      const take = (node, result) => {
        results.set(node, result);
        if (results.size < MAJORITY) return;
        rounds.delete(id);
        timer.cancel();
        resolve([...results.values()]);
      };
      const send = () => {
        if (host.clock.monotonicUs() >= deadlineUs) {
          rounds.delete(id);
          reject(new Error("timed out: no majority"));
          return;
        }
        for (const node of others) {
          if (!results.has(node)) socket.send({ host: node, port: PEER_PORT }, { ...question, id });
        }
        timer = host.timers.after(RESEND_US + host.random.below(RESEND_US / 5), send);
      };
      rounds.set(id, take);
      send();
      host.spawn("own answer", async () => take(host.name, await answer(question)));
    });
}

export async function server(host) {
  const copy = await openCopy(host);
  const ask = openPeers(host, copy);
  let writeCount = 0;

  api.serve(host, {
    async read(key) {
      const versions = await ask({ type: "query", key });
      const version = newest(versions);
      // What a majority has already need not be written back.
      if (versions.some((other) => compare(other, version) !== 0)) await ask({ type: "store", key, version });
      return version.value;
    },
    async write(key, value) {
      const writer = `${host.name}.${host.boot.incarnation}.${++writeCount}`;
      const { count } = newest(await ask({ type: "query", key }));
      await ask({ type: "store", key, version: { count: count + 1, writer, value } });
    },
  });
}

/** Each client uses the node with its own number. */
export function client(host) {
  return api.client(host, NODES[(Number(host.name.slice(1)) - 1) % NODES.length]);
}
