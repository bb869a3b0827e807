/**
 * Simulates a buggy peer device. It sends one change that the receiver must reject, in a message with a correct
 * checksum.
 */
import type { Outcome } from "../../run/scenario.ts";
import { type Address, type Host, NetError } from "../../sim/host.ts";
import { streamFrame } from "../../systems/kit/frame.ts";
import { seal } from "../../systems/kit/sealed.ts";
import { encode } from "../../systems/kit/shape.ts";
import { CHANGE, type Edit, FORMAT_VERSION, type TreeEdit } from "../../systems/organizer/change.ts";
import { MESSAGE, type Message } from "../../systems/organizer/link.ts";
import { ROOT } from "../../systems/organizer/outline.ts";

export const FAULTY_ACTOR = "faulty";

const LINGER_US = 20_000;
const NEW = "0000000000";
const UNKNOWN = "1111111111";
const CREATE: TreeEdit = {
  kind: "create",
  note: NEW,
  parent: ROOT,
  position: [1],
  text: "",
  status: "note",
  createdMs: 0,
};
const HELLO: Message = { kind: "hello", have: [] };

export async function sendInvalid(host: Host, to: Address): Promise<Outcome> {
  const bytesOf = (edit: Edit, sequence = 1): Uint8Array =>
    encode(CHANGE, { actor: FAULTY_ACTOR, sequence, time: 1, edits: [CREATE, edit] });
  const batchOf = (bytes: Uint8Array): Message => ({ kind: "batch", changes: [bytes], isLast: true });
  const valid: Edit = { kind: "status", note: NEW, status: "open" };
  const invalid = [
    bytesOf({ ...CREATE, parent: UNKNOWN }),
    bytesOf({ ...CREATE, position: [] }),
    bytesOf({ ...CREATE, note: host.random.pick([ROOT, `${NEW}0`]) }),
    bytesOf({ kind: "move", note: UNKNOWN, parent: ROOT, position: [1] }),
    bytesOf({ ...valid, note: UNKNOWN }),
    bytesOf(valid, 2),
    bytesOf(valid).with(0, FORMAT_VERSION + 1),
  ].map((bytes) => [HELLO, batchOf(bytes)]);
  const messages = host.random.pick([...invalid, [batchOf(bytesOf(valid))], [HELLO, HELLO, batchOf(bytesOf(valid))]]);
  try {
    const connection = await host.net.connect(to, () => ({ onData: () => {} }), { timeoutUs: 5 * LINGER_US });
    for (const message of messages) connection.write(streamFrame(seal(MESSAGE, message)));
    await host.timers.sleep(LINGER_US);
    connection.close();
    return { type: "ok" };
  } catch (error) {
    if (!(error instanceof NetError)) throw error;
    return { type: "fail", error: error.code };
  }
}
