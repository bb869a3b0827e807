// A connection is reset before its handshake is answered.
import { QuietAdapter } from "../../../scenarios/guests/programs/automerge-workarounds.mjs";
import { isFixed, loseAnEdit } from "../automerge.mjs";

await loseAnEdit({ isReset: true, Adapter: isFixed ? QuietAdapter : undefined });
