// Broadcast by gossip. With the argument "once" it has a deliberate bug: it never repeats a message that was lost.
import { call, node, serve } from "./node.mjs";

const values = new Set();
/** For each neighbour, the values that it has not acknowledged. */
const unsent = new Map();

function learn(news, from) {
  for (const value of news.filter((each) => !values.has(each))) {
    values.add(value);
    for (const [peer, pending] of unsent) if (peer !== from) pending.add(value);
  }
}

async function gossip(pending, peer) {
  const news = [...pending];
  if (news.length === 0) return;
  if (process.argv[2] === "once") pending.clear();
  await call(peer, { type: "gossip", news });
  for (const value of news) pending.delete(value);
}

setInterval(() => unsent.forEach(gossip), 200);

serve({
  topology: ({ topology }) => {
    for (const peer of topology[node.id]) unsent.set(peer, new Set());
    console.error(`neighbours: ${topology[node.id]}`);
  },
  broadcast: ({ message }) => learn([message]),
  gossip: ({ news }, from) => learn(news, from),
  read: () => ({ messages: [...values] }),
});
