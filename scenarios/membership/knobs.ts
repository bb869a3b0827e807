/** The size constants of membership that the seed lowers, so that a small map takes the paths for a large one. */
import { FIRST_PAGE_KEYS_MAX } from "../../systems/membership/kv/entropy.ts";
import { BURST_BYTES, DATAGRAM_BYTES_MAX } from "../../systems/membership/kv/pages.ts";
import { QUESTION_RANGES_MAX } from "../../systems/membership/kv/range-hashes.ts";
import { INSERTED_MAX } from "../../systems/membership/kv/table.ts";
import { NAMES_MAX } from "../../systems/membership/multicast/repair.ts";
import { type Lowerings, low } from "../knobs.ts";

export const MEMBERSHIP_KNOBS: Lowerings = {
  firstPageKeysMax: low(FIRST_PAGE_KEYS_MAX, [1, 2], "keys in a page before hashes are compared"),
  questionRangesMax: low(QUESTION_RANGES_MAX, [1, 2], "hashes of ranges in one message"),
  datagramBytesMax: low(DATAGRAM_BYTES_MAX, [200, 800], "bytes of keys or values in a datagram", 3),
  burstBytes: low(BURST_BYTES, [100, 800], "bytes of values in one response", 3),
  insertedKeysMax: low(INSERTED_MAX, [0, 1], "new keys that are sorted one by one"),
  packetNamesMax: low(NAMES_MAX, [1, 3], "names of multicast packets in one message", 3),
};
