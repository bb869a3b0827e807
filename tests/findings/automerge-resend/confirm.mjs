// The client comes back, and the server believes that it has the edit which the broken connection lost.
import { isFixed, loseAnEdit } from "../automerge.mjs";

await loseAnEdit({ isOffered: isFixed });
