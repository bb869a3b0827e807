/**
 * Expressions by result type, from the chapter "Functions and Operators" of Postgres's manual. `{type}` is an operand,
 * `{'type}` an untyped literal or parameter, `{a|b}` either type, and `[[x|y]]` either text. `T` is the result's type
 * and `U` any one ordered type. A leading `!` marks a form that fails for some values.
 */
import type { Type } from "./values.fixture.ts";

const COMPARE = "[[=|=|<>|!=|<|<=|>|>=]]";
const INTEGER = "{int2|int4|int8}";
const NUMBER = "{int2|int4|int8|numeric}";
const STRING = "{text|text|varchar|bpchar}";
const MOMENT = "{timestamp|timestamptz}";
const SMALL = "[[-2|-1|0|1|2|3|8]]";
const KEY = "[['a'|'b'|'k'|'ab']]";
const FIELD =
  "[[year|quarter|month|week|day|hour|minute|second|milliseconds|microseconds|epoch|dow|isodow|doy|isoyear]]";
const UNIT = "'[[year|quarter|month|week|day|hour|minute|second|milliseconds]]'";
const ANY =
  "{int4|int8|numeric|float8|bool|text|bytea|uuid|date|timestamp|timestamptz|interval|jsonb|json|_int4|_text}";

export const OF_ANY_TYPE: readonly string[] = [
  "COALESCE({T}, {T})",
  "COALESCE({T}, NULL, {'T})",
  "CASE WHEN {bool} THEN {T} ELSE {T} END",
  "CASE WHEN {bool} THEN {T} WHEN {bool} THEN {'T} END",
  "CASE {U} WHEN {U} THEN {T} WHEN {U} THEN {T} ELSE {'T} END",
];

export const OF_ORDERED_TYPES: readonly string[] = ["NULLIF({T}, {T})", "[[GREATEST|LEAST]]({T}, {T}, {'T})"];

const EXACT = ["!{T} [[+|-|*|/|%]] {T}", "!{T} [[+|-|*]] {'T}", "!- {T}", "+ {T}", "!abs({T})", "!mod({T}, {T})"];
const INTEGERS = [...EXACT, "{T} & {T}", "{T} | {T}", "~ {T}"];
const FLOATS = ["!{T} [[+|-|*|/]] {T}", "- {T}", "abs({T})"];
const MOMENTS = [
  "!{T} [[+|-]] {interval}",
  "!{interval} + {T}",
  `!date_trunc(${UNIT}, {T})`,
  "{date}::T",
  "!{T}::text::T",
];

export const BY_TYPE: { readonly [type in Type]: readonly string[] } = {
  int2: [...INTEGERS, "!{int4|int8|numeric|float8}::smallint"],
  int4: [
    ...INTEGERS,
    "!{int4} [[+|-|*|/]] {int2}",
    "{int4} [[/|%]] [[2|3|10]]",
    "{int4} % 100 [[+|-|*]] [[1|2|7]]",
    "{int2|bool}::int",
    "!{int8|numeric|float4|float8|text|jsonb}::integer",
    "[[length|octet_length]]({text|varchar|bpchar|bytea})",
    `char_length(${STRING})`,
    "position({text} IN {text})",
    "position({bytea} IN {bytea})",
    "strpos({text}, {'text})",
    "!{date} - {date}",
    "!jsonb_array_length({jsonb})",
    "!json_array_length({json})",
    "cardinality({_int4|_text})",
    "array_length({_int4|_text}, [[1|1|2]])",
    "array_position({_int4}, {int4})",
    `({_int4})[${SMALL} ]`,
  ],
  int8: [
    ...INTEGERS,
    `!{int8} [[+|-|*|/]] ${INTEGER}`,
    "{int4}::bigint [[+|-|*]] {int4}",
    "!{numeric|float8|text|jsonb}::bigint",
  ],
  numeric: [
    ...EXACT,
    `{numeric} [[+|-|*]] ${NUMBER}`,
    `!${NUMBER} [[/|%]] {numeric}`,
    "{numeric} / [[3|7.0|0.03|10000]]",
    "[[round|trunc|floor|ceil|ceiling|sign|abs]]({numeric})",
    `[[round|trunc]]({numeric}, ${SMALL})`,
    "{int4|int8|float4|float8}::numeric",
    "!{int4|numeric|text|jsonb}::numeric([[5,2|12,4|3|2,2|4,-1]])",
    `extract(${FIELD} FROM ${MOMENT})`,
    `!extract(${FIELD} FROM {date})`,
    "extract([[epoch|year|month|day|hour|minute|second]] FROM {interval})",
  ],
  float4: [...FLOATS, "!{int4|int8|numeric|float8}::real"],
  float8: [
    ...FLOATS,
    "!{float4|float8} [[+|-|*|/]] {int4|numeric|float8}",
    "[[round|trunc|floor|ceil|sign]]({float8|float4|int4})",
    "power([[2|10|-3]], [[0|1|5|12]])",
    "[[2|3]] ^ [[0|4|40]]",
    "floor(random())",
    "{int4|int8|float4}::float8",
    `date_part('${FIELD}', ${MOMENT})`,
  ],
  bool: [
    ...[`{U} ${COMPARE} {U}`, `{U} ${COMPARE} {'U}`, `{U} ${COMPARE} {'U}`, `${NUMBER} ${COMPARE} ${NUMBER}`],
    ...["{bool} AND {bool}", "{bool} OR {bool}", "{bool} OR {bool} AND NOT {bool}", "NOT {bool}"],
    `{float4|float8} ${COMPARE} {int4|int8|float4|float8}`,
    `{date|timestamp|timestamptz} ${COMPARE} {date|timestamp|timestamptz}`,
    `${STRING} ${COMPARE} ${STRING}`,
    `${ANY} IS [[|NOT ]]NULL`,
    "{bool} IS [[|NOT ]][[TRUE|FALSE|UNKNOWN]]",
    "{U} IS [[|NOT ]]DISTINCT FROM {U}",
    "{U} [[|NOT ]]BETWEEN {U} AND {U}",
    "{U} [[|NOT ]]IN ({'U}, {U}, {'U})",
    `${INTEGER} [[|NOT ]]IN (${NUMBER}, ${NUMBER})`,
    `${INTEGER} ${COMPARE} [[ANY|ALL]] ({_int4})`,
    "{text} [[= ANY|<> ALL]] ({'_text})",
    `${STRING} [[|NOT ]][[LIKE|ILIKE]] '[[a%|%b%|_|%c|A_c|x\\%|%|a\\_c|%_ %|É]]'`,
    "!{text} LIKE {text} ESCAPE '[[a|\\|%||ab]]'",
    "starts_with({text}, {text})",
    "{text|varchar} [[~|!~]] '[[^a|b$|^ab$|a b]]'",
    "{jsonb} [[@>|<@]] {jsonb}",
    `{jsonb} ? ${KEY}`,
    "{jsonb} ?| {_text}",
    "{jsonb} ?& {_text}",
    "{_int4} [[@>|<@|&&]] {_int4}",
    "{_text} [[@>|<@|&&]] {'_text}",
    "{int4}::boolean",
    `({U}, {int4}) ${COMPARE} ({U}, {int4})`,
    `{text}::name ${COMPARE} {text}`,
    `{int4}::oid ${COMPARE} {int4}`,
    "[[now()|CURRENT_TIMESTAMP|CURRENT_DATE|statement_timestamp()|clock_timestamp()]] > '2025-01-01'",
    "gen_random_uuid()::text LIKE '________-____-4___-____-____________'",
    "!{text|jsonb}::boolean",
  ],
  text: [
    `${STRING} || ${STRING}`,
    "{text} || {int4|numeric|bool|uuid|timestamptz}",
    `${ANY}::text`,
    `[[lower|upper|btrim|ltrim|rtrim]](${STRING})`,
    "trim([[BOTH|LEADING|TRAILING]] {text} FROM {text})",
    `substr({text}, ${SMALL})`,
    "!substring({text} FROM {int4} FOR {int4})",
    "[[left|right]]({text}, {int2})",
    `[[lpad|rpad]]({text}, ${SMALL}, {text})`,
    `repeat({text}, ${SMALL})`,
    "replace({text}, {text}, {text})",
    `!split_part({text}, {text}, ${SMALL})`,
    `concat(${ANY}, ${ANY}, 'x')`,
    `concat_ws({text}, ${ANY}, ${ANY})`,
    "encode({bytea}, 'hex')",
    `{jsonb|json} ->> ${KEY}`,
    `{jsonb|json} ->> ${SMALL}`,
    "{jsonb|json} #>> {_text}",
    "jsonb_typeof({jsonb})",
    "[[current_user|current_database()]]::text",
    "json_typeof({json})",
    "array_to_string({_int4|_text}, {text}[[|, '*']])",
  ],
  varchar: [`${ANY}::varchar[[|(3)|(10)]]`, `${STRING}::varchar(2)`],
  bpchar: [`${STRING}::char[[|(3)|(7)]]`],
  bytea: [
    "{bytea} || {bytea}",
    `!substring({bytea} FROM ${SMALL} FOR ${SMALL})`,
    "!decode({text}, 'hex')",
    "!{text}::bytea",
  ],
  uuid: ["{uuid}::text::uuid", "!{text}::uuid"],
  date: ["!{date} [[+|-]] {int4}", `${MOMENT}::date`, `date(${MOMENT})`],
  timestamp: [
    ...MOMENTS,
    "!{date} + {interval}",
    "{timestamptz} AT TIME ZONE 'UTC'",
    `${MOMENT}::timestamp([[0|2|6]])`,
  ],
  timestamptz: [
    ...MOMENTS,
    "!to_timestamp({float8|int4})",
    "{timestamp} AT TIME ZONE 'utc'",
    "{timestamp}::timestamptz",
  ],
  interval: ["!{T} [[+|-]] {T}", "- {T}", "!{T} [[*|/]] {float8|int4}", "!{int2} * {T}", `!${MOMENT} - ${MOMENT}`],
  jsonb: [
    `{jsonb} -> ${KEY}`,
    `{jsonb} -> ${SMALL}`,
    "{jsonb} #> {_text}",
    "{jsonb} || {jsonb}",
    "!{jsonb} - {text|int4|_text}",
    "!{jsonb} #- {_text}",
    "!jsonb_set({jsonb}, {_text}, {jsonb}[[|, false|, true]])",
    `to_jsonb(${ANY})`,
    `jsonb_build_object(${KEY}, ${ANY}, ${KEY}, ${ANY})`,
    `!jsonb_build_object(${ANY}, ${ANY})`,
    `jsonb_build_array(${ANY}, ${ANY})`,
    "!{json|text}::jsonb",
  ],
  json: [
    `{json} -> ${KEY}`,
    `{json} -> ${SMALL}`,
    "{json} #> {_text}",
    `to_json(${ANY})`,
    `json_build_object(${KEY}, ${ANY}, 'n', ${ANY})`,
    `!json_build_object(${ANY}, ${ANY})`,
    `json_build_array(${ANY}, ${ANY})`,
    "{jsonb}::json",
  ],
  _int4: [
    "ARRAY[{int4}, {int4}]",
    "{T} || {T}",
    "{T} || {int4}",
    "[[array_append|array_remove]]({T}, {int4})",
    "array_prepend({int4}, {T})",
    "array_cat({T}, {T})",
  ],
  _text: ["ARRAY[{text}, {'text}]", "{text} || {T}", "string_to_array({text}, {text})", "{_int4}::text[]"],
};
