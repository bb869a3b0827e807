// A connection is reset before its handshake is answered.
//
// Cause: `onError` (`WebSocketClientAdapter.js:101`) rethrows every error except `ECONNREFUSED`, and `connect` leaves
// the previous socket without an error listener.
// Workaround: a subclass that ignores these errors.
// Upstream: no report found. automerge/automerge-repo#627 fixes a different exception in this adapter.
import { QuietAdapter } from "../../../scenarios/guests/programs/automerge-workarounds.mjs";
import { isFixed, loseAnEdit } from "../automerge.mjs";

await loseAnEdit({ isReset: true, Adapter: isFixed ? QuietAdapter : undefined });
