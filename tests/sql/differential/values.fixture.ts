/** The types of generated statements, and input texts for each. */

export type Samples = {
  /** Spellings in a column definition. */
  readonly declared: readonly string[];
  /** These fit every declared form. */
  readonly common: readonly string[];
  readonly edge: readonly string[];
  readonly invalid: readonly string[];
  /** Equal values can print differently, so a group's representative depends on the plan. */
  readonly hasTwins?: true;
};

const SMALL = ["0", "1", "2", "3", "4", "5", "7", "10", "12", "-1", "-3", "42", "100"];
const WORDS = ["", "a", "b", "ab", "abc", "Abc", "B", "a b", "é", "it's", "x%", "a_c", "10", "a,b", "😀", "k"];
const LONG_WORDS = [" pad ", "abc      ", "The quick brown fox", "back\\slash", 'q"uote', "line\nbreak\t", "ÀÉß\uffff"];
const MOMENTS = [
  ...["2024-02-29 12:30:45", "2024-01-31", "2023-12-31 23:59:59.999999", "2000-01-01T00:00:00Z", "1970-01-01 00:00"],
  ...["2024-02-29T14:30:45.5+02:00", "2021-01-03 04:05:06.789-0830", "1999-12-31 23:59:59.5", "2024-03-10 02:30:00+00"],
];
const EDGE_MOMENTS = [
  ...["infinity", "-infinity", "epoch", "0001-01-01 00:00:00", "0044-03-15 12:00:00 BC", "4714-11-24 00:00:00 BC"],
  ...["200000-12-31 23:59:59", "2016-12-31 23:59:60", "2020-02-28 24:00:00", "1969-12-31 23:59:59.9999995", "1900-3-1"],
];
const INVALID_MOMENTS = [
  "",
  "soon",
  "2023-02-29",
  "2024-13-01",
  "2024-01-01 25:00",
  "2024-01-01 10:00+16",
  "0000-01-01",
];
const FLOATS = ["0", "1", "1.5", "-2.5", "0.1", "3.14159", "100", "1e-5", "1234567", "0.5"];
const EDGE_FLOATS = ["NaN", "Infinity", "-inf", "-0", "1e15", "123456789012345678", "3.4e38", "1e23", "1e-40"];
const DOCUMENTS = [
  ...["{}", "[]", "null", "1", "true", '"a"', "[1, 2, 3]", '["a","b",null]', '{"a":1}', '{"a": 2, "b": "x"}'],
  ...['{"k":{"a":[1,{"b":null}]},"ab":false}', '{"b":1.50,"a":[1,2],"aa":"é"}', '[{"a":1},[2]]'],
];
const EDGE_DOCUMENTS = [
  '{"a":1,"a":2}',
  " [1e3, -0, 1E-2, 12345678901234567890.0] ",
  '"\\ud83d\\ude00\\n\\u0001\\/"',
  "1.0",
];
const INVALID_DOCUMENTS = ["", "{", "[1,]", "{a:1}", "01", '"\\x"', "[1] 2", "nul", '"\\u0000"', '"\\ud83d"'];

export const SAMPLES = {
  int2: { declared: ["smallint"], common: SMALL, edge: ["32767", "-32768"], invalid: ["32768", "1.0"] },
  int4: {
    declared: ["integer", "int"],
    common: SMALL,
    edge: ["2147483647", "-2147483648", "65536", " +8 ", "-255"],
    invalid: ["2147483648", "", "1.5", "abc", "1 2"],
  },
  int8: {
    declared: ["bigint"],
    common: SMALL,
    edge: ["9223372036854775807", "-9223372036854775808", "9007199254740993", "2147483648", "-4294967296"],
    invalid: ["9223372036854775808", "1e3", "-"],
  },
  numeric: {
    declared: ["numeric", "numeric", "numeric(10,2)", "decimal(6,3)", "numeric(5)"],
    common: ["0", "1", "1.0", "1.50", "2.5", "-2.5", "0.005", "19.99", "100", "-0.001", "3", "33.333333"],
    edge: [
      "NaN",
      "Infinity",
      "-inf",
      "1e20",
      "1e-20",
      "99999.5",
      "999.9995",
      "-0.0",
      ".5",
      "123456789012345678901.123456",
    ],
    invalid: ["", "1,5", "1e", "1..2"],
    hasTwins: true,
  },
  float4: { declared: ["real"], common: FLOATS, edge: EDGE_FLOATS, invalid: ["1e39", "x"], hasTwins: true },
  float8: {
    declared: ["double precision", "float"],
    common: FLOATS,
    edge: [...EDGE_FLOATS, "1e100", "0.30000000000000004"],
    invalid: ["1e400", "1e-400", ""],
    hasTwins: true,
  },
  bool: {
    declared: ["boolean"],
    common: ["true", "false", "t", "f"],
    edge: ["YES", " off ", "1", "n"],
    invalid: ["o", "2"],
  },
  text: { declared: ["text"], common: WORDS, edge: LONG_WORDS, invalid: [] },
  varchar: {
    declared: ["varchar(5)", "character varying(20)", "varchar"],
    common: WORDS,
    edge: LONG_WORDS,
    invalid: [],
  },
  bpchar: { declared: ["char(5)"], common: WORDS, edge: LONG_WORDS, invalid: [], hasTwins: true },
  bytea: {
    declared: ["bytea"],
    common: ["\\x", "\\x00", "\\x0000", "\\x00ff", "\\x01", "\\xdeadbeef", "abc", "\\xff"],
    edge: ["\\xDE AD", "a\\000\\\\é", "\\377"],
    invalid: ["\\x0", "\\xzz", "\\9"],
  },
  uuid: {
    declared: ["uuid"],
    common: Array.from("0123456789abcdef", (digit) => `${digit}0eebc99-9c0b-4ef8-bb6d-6bb9bd380a1${digit}`),
    edge: ["{A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A1A}", "0".repeat(32), "ffff-ffff-ffff-ffff-ffff-ffff-ffff-ffff"],
    invalid: ["", "a0eebc99", "g0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"],
  },
  date: { declared: ["date"], common: MOMENTS, edge: EDGE_MOMENTS, invalid: INVALID_MOMENTS },
  timestamp: {
    declared: ["timestamp", "timestamp(3)", "timestamp without time zone"],
    common: MOMENTS,
    edge: EDGE_MOMENTS,
    invalid: [...INVALID_MOMENTS, "294277-01-01"],
  },
  timestamptz: {
    declared: ["timestamptz", "timestamp(0) with time zone"],
    common: MOMENTS,
    edge: EDGE_MOMENTS,
    invalid: INVALID_MOMENTS,
  },
  interval: {
    declared: ["interval"],
    common: [
      "1 day",
      "24 hours",
      "1 mon",
      "30 days",
      "90 minutes",
      "1.5 seconds",
      "-2 weeks",
      "1 year 2 mons 03:04:05",
      "0",
    ],
    edge: ["P1Y2M3DT4H5M6.5S", "@ 1 hour ago", "-1 days +02:03", "1.75 months", "0.3 years", "250ms", "1000 years"],
    invalid: ["", "long", "3000000000 days"],
    hasTwins: true,
  },
  jsonb: { declared: ["jsonb"], common: DOCUMENTS, edge: EDGE_DOCUMENTS, invalid: INVALID_DOCUMENTS, hasTwins: true },
  json: { declared: ["json"], common: DOCUMENTS, edge: EDGE_DOCUMENTS, invalid: INVALID_DOCUMENTS.slice(0, -2) },
  _int4: {
    declared: ["integer[]"],
    common: ["{}", "{1}", "{1,2,3}", "{3,1}", "{2,NULL}", "{5,7,10,12}"],
    edge: [' { 1 , "2" } ', "{null}"],
    invalid: ["1", "{1,}", "{a}", "{1"],
  },
  _text: {
    declared: ["text[]"],
    common: ["{}", "{a}", "{a,b}", "{k,a}", "{k,a,1}", "{0}", "{-1}", "{b,ab,abc}"],
    edge: ['{"a b","",NULL,"null"}', '{"q\\"",x\\,y, é }'],
    invalid: ['{"a}', "{a}}"],
  },
} satisfies Record<string, Samples>;

export type Type = keyof typeof SAMPLES;

export const ALL_TYPES = Object.keys(SAMPLES) as Type[];
/** The types that most columns have. */
const MAIN: Type[] = ["int4", "int4", "int8", "numeric", "bool", "text", "text", "varchar", "bytea", "uuid"];
MAIN.push("timestamp", "timestamptz", "jsonb");
/** To draw from: every type, and the main ones more often. */
export const WEIGHTED_TYPES: readonly Type[] = [...ALL_TYPES, ...MAIN, ...MAIN];
export const ORDERED_TYPES: readonly Type[] = WEIGHTED_TYPES.filter((type) => type !== "json");

export function samplesOf(type: Type): Samples {
  return SAMPLES[type];
}
