/** The range store in virtual time: how writes scale with the nodes, and what a transaction costs. */
import { headline, row, short } from "./measure.ts";
import { measureScaling, SERVICE_US } from "./ranges/scaling.ts";
import { measureTransactions } from "./ranges/transactions.ts";

const SIZES = [3, 6, 12, 24];

export async function benchRanges(): Promise<void> {
  let base = 0;
  for (const nodes of SIZES) {
    const { writesPerSecond, busyShare, messagesPerWrite, failures } = await measureScaling(nodes);
    base ||= writesPerSecond;
    const ratio = `${(writesPerSecond / base).toFixed(2)} times`;
    const load = `${(100 * busyShare).toFixed(0)}% busy, ${messagesPerWrite.toFixed(1)} messages a write, ${failures} failed`;
    const print = nodes === SIZES[0] || nodes === SIZES.at(-1) ? headline : row;
    print(`${nodes} nodes, ${SERVICE_US} us a message: writes`, `${short(writesPerSecond)}/s`, `${ratio}; ${load}`);
  }
  for (const { name, clientRounds, nodeRounds, entries, syncs } of await measureTransactions()) {
    const note = `${clientRounds.toFixed(1)} with the client; ${entries.toFixed(1)} log entries, ${syncs.toFixed(1)} syncs`;
    row(`${name}: rounds between nodes`, nodeRounds.toFixed(1), note);
  }
}
