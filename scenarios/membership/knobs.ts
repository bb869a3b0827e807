/** The size constants of membership that the seed lowers, so that a small map takes the paths for a large one. */
import { FIRST_PAGE_KEYS_MAX } from "../../systems/membership/kv/entropy.ts";
import { BURST_BYTES, DATAGRAM_BYTES_MAX } from "../../systems/membership/kv/pages.ts";
import { QUESTION_RANGES_MAX } from "../../systems/membership/kv/range-hashes.ts";
import { INSERTED_MAX } from "../../systems/membership/kv/table.ts";
import { NAMES_MAX } from "../../systems/membership/multicast/repair.ts";
import type { Lowerings } from "../knobs.ts";

export const MEMBERSHIP_KNOBS: Lowerings = {
  firstPageKeysMax: { knob: FIRST_PAGE_KEYS_MAX, to: [1, 2], about: "keys in a page before hashes are compared" },
  questionRangesMax: { knob: QUESTION_RANGES_MAX, to: [1, 2], about: "hashes of ranges in one message" },
  datagramBytesMax: {
    knob: DATAGRAM_BYTES_MAX,
    to: [200, 800],
    oneIn: 3,
    about: "bytes of keys or values in a datagram",
  },
  burstBytes: { knob: BURST_BYTES, to: [100, 800], oneIn: 3, about: "bytes of values in one response" },
  insertedKeysMax: { knob: INSERTED_MAX, to: [0, 1], about: "new keys that are sorted one by one" },
  packetNamesMax: { knob: NAMES_MAX, to: [1, 3], oneIn: 3, about: "names of multicast packets in one message" },
};
