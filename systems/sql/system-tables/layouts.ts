/**
 * The names, OIDs and columns of the system relations. A column is written `name:type`. The type defaults to `oid` in
 * pg_catalog, and to `name` in information_schema. A list that ends in "…" has only some of Postgres's columns.
 */
import { type SqlType, typeByName } from "../types/index.ts";

export type Layout = {
  readonly schema: string;
  readonly name: string;
  readonly oid: number;
  readonly hasAllColumns: boolean;
  readonly columns: readonly { readonly name: string; readonly type: SqlType }[];
};

const PG_CATALOG = `
pg_am 2601 oid amname:name amhandler:regproc amtype:char
pg_attrdef 2604 oid adrelid adnum:int2 adbin:pg_node_tree
pg_attribute 1249 attrelid attname:name atttypid attstattarget:int4 attlen:int2 attnum:int2 attndims:int4 attcacheoff:int4
  atttypmod:int4 attbyval:bool attalign:char attstorage:char attcompression:char attnotnull:bool atthasdef:bool
  atthasmissing:bool attidentity:char attgenerated:char attisdropped:bool attislocal:bool attinhcount:int4 attcollation
  attacl:_text attoptions:_text attfdwoptions:_text attmissingval:text
pg_class 1259 oid relname:name relnamespace reltype reloftype relowner relam relfilenode reltablespace relpages:int4
  reltuples:float4 relallvisible:int4 reltoastrelid relhasindex:bool relisshared:bool relpersistence:char relkind:char
  relnatts:int2 relchecks:int2 relhasrules:bool relhastriggers:bool relhassubclass:bool relrowsecurity:bool
  relforcerowsecurity:bool relispopulated:bool relreplident:char relispartition:bool relrewrite relfrozenxid relminmxid
  relacl:_text reloptions:_text relpartbound:pg_node_tree
pg_collation 3456 oid collname:name collnamespace collowner collencoding:int4 …
pg_constraint 2606 oid conname:name connamespace contype:char condeferrable:bool condeferred:bool convalidated:bool conrelid
  contypid conindid conparentid confrelid confupdtype:char confdeltype:char confmatchtype:char conislocal:bool
  coninhcount:int4 connoinherit:bool conkey:_int2 confkey:_int2 confdelsetcols:_int2 conbin:pg_node_tree …
pg_database 1262 oid datname:name datdba encoding:int4 datlocprovider:char datistemplate:bool datallowconn:bool
  datconnlimit:int4 datfrozenxid datminmxid dattablespace datcollate:text datctype:text daticulocale:text
  datcollversion:text datacl:_text
pg_depend 2608 classid objid objsubid:int4 refclassid refobjid refobjsubid:int4 deptype:char
pg_description 2609 objoid classoid objsubid:int4 description:text
pg_enum 3501 oid enumtypid enumsortorder:float4 enumlabel:name
pg_index 2610 indexrelid indrelid indnatts:int2 indnkeyatts:int2 indisunique:bool indnullsnotdistinct:bool indisprimary:bool
  indisexclusion:bool indimmediate:bool indisclustered:bool indisvalid:bool indcheckxmin:bool indisready:bool indislive:bool
  indisreplident:bool indkey:int2vector indoption:int2vector indexprs:pg_node_tree indpred:pg_node_tree …
pg_namespace 2615 oid nspname:name nspowner nspacl:_text
pg_sequence 2224 seqrelid seqtypid seqstart:int8 seqincrement:int8 seqmax:int8 seqmin:int8 seqcache:int8 seqcycle:bool
pg_tablespace 1213 oid spcname:name spcowner spcacl:_text spcoptions:_text
pg_type 1247 oid typname:name typnamespace typowner typlen:int2 typbyval:bool typtype:char typcategory:char
  typispreferred:bool typisdefined:bool typdelim:char typrelid typelem typarray typalign:char typstorage:char
  typnotnull:bool typbasetype typtypmod:int4 typndims:int4 typcollation typdefault:text typacl:_text …
pg_indexes 12043 schemaname:name tablename:name indexname:name tablespace:name indexdef:text
pg_roles 12000 oid rolname:name rolsuper:bool rolcanlogin:bool …
pg_settings 12104 name:text setting:text …
pg_statio_all_tables 12165 relid schemaname:name relname:name …
pg_tables 12033 schemaname:name tablename:name tableowner:name tablespace:name hasindexes:bool hasrules:bool
  hastriggers:bool rowsecurity:bool`;

/**
 * The pg_catalog relations for kinds of object that users cannot create here. They are always empty: even built-in
 * functions, operators and casts are not listed.
 */
const PG_CATALOG_EMPTY = `
pg_amop 2602 oid amopfamily …
pg_amproc 2603 oid amprocfamily …
pg_cast 2605 oid castsource casttarget castfunc castcontext:char castmethod:char
pg_conversion 2607 oid conname:name connamespace conowner …
pg_db_role_setting 2964 setdatabase setrole setconfig:_text
pg_default_acl 826 oid defaclrole defaclnamespace defaclobjtype:char defaclacl:_text
pg_event_trigger 3466 oid evtname:name evtevent:name evtowner evtfoid evtenabled:char evttags:_text
pg_extension 3079 oid extname:name extowner extnamespace extrelocatable:bool extversion:text extconfig:_oid extcondition:_text
pg_foreign_data_wrapper 2328 oid fdwname:name fdwowner fdwhandler fdwvalidator fdwacl:_text fdwoptions:_text
pg_foreign_server 1417 oid srvname:name srvowner srvfdw srvtype:text srvversion:text srvacl:_text srvoptions:_text
pg_foreign_table 3118 ftrelid ftserver ftoptions:_text
pg_inherits 2611 inhrelid inhparent inhseqno:int4 inhdetachpending:bool
pg_init_privs 3394 objoid classoid objsubid:int4 privtype:char initprivs:_text
pg_language 2612 oid lanname:name lanowner lanispl:bool lanpltrusted:bool lanplcallfoid laninline lanvalidator lanacl:_text
pg_largeobject 2613 loid pageno:int4 data:bytea
pg_largeobject_metadata 2995 oid lomowner lomacl:_text
pg_matviews 12038 schemaname:name matviewname:name matviewowner:name definition:text …
pg_opclass 2616 oid opcmethod opcname:name opcnamespace opcowner …
pg_operator 2617 oid oprname:name oprnamespace oprowner oprkind:char oprleft oprright oprcode:regproc …
pg_opfamily 2753 oid opfmethod opfname:name opfnamespace opfowner
pg_partitioned_table 3350 partrelid partclass:oidvector …
pg_policy 3256 oid polname:name polrelid polcmd:char polpermissive:bool polroles:_oid polqual:pg_node_tree
  polwithcheck:pg_node_tree
pg_proc 1255 oid proname:name pronamespace proowner prolang prokind:char pronargs:int2 prorettype proargtypes:oidvector
  proacl:_text …
pg_publication 6104 oid pubname:name pubowner puballtables:bool pubinsert:bool pubupdate:bool pubdelete:bool
  pubtruncate:bool pubviaroot:bool
pg_publication_namespace 6237 oid pnpubid pnnspid
pg_publication_rel 6106 oid prpubid prrelid prqual:pg_node_tree prattrs:int2vector
pg_range 3541 rngtypid rngsubtype rngmultitypid rngcollation rngsubopc rngcanonical:regproc rngsubdiff:regproc
pg_rewrite 2618 oid rulename:name ev_class ev_type:char ev_enabled:char is_instead:bool …
pg_seclabels 12099 objoid classoid objsubid:int4 provider:text label:text …
pg_shseclabel 3592 objoid classoid provider:text label:text
pg_statistic_ext 3381 oid stxrelid stxname:name stxnamespace stxowner stxstattarget:int4 stxkeys:int2vector stxkind:_char …
pg_subscription 6100 oid subdbid subname:name subowner subbinary:bool substream:bool subtwophasestate:char
  subdisableonerr:bool subconninfo:text subslotname:name subsynccommit:text subpublications:_text …
pg_transform 3576 oid trftype trflang trffromsql:regproc trftosql:regproc
pg_trigger 2620 oid tgrelid tgparentid tgname:name tgfoid tgenabled:char tgisinternal:bool …
pg_ts_config 3602 oid cfgname:name cfgnamespace cfgowner cfgparser
pg_ts_dict 3600 oid dictname:name dictnamespace dictowner dicttemplate dictinitoption:text
pg_ts_parser 3601 oid prsname:name prsnamespace prsstart:regproc prstoken:regproc prsend:regproc prsheadline:regproc
  prslextype:regproc
pg_ts_template 3764 oid tmplname:name tmplnamespace tmplinit:regproc tmpllexize:regproc
pg_views 12028 schemaname:name viewname:name viewowner:name definition:text`;

/** The layouts of the information_schema views. `x_*` stands for the three columns x_catalog, x_schema and x_name. */
const INFORMATION_SCHEMA = `
check_constraints 13301 constraint_* check_clause:varchar
columns 13302 table_* column_name ordinal_position:int4 column_default:varchar is_nullable:varchar data_type:varchar
  character_maximum_length:int4 character_octet_length:int4 numeric_precision:int4 numeric_precision_radix:int4
  numeric_scale:int4 datetime_precision:int4 interval_type:varchar interval_precision:int4 character_set_* collation_*
  domain_* udt_* scope_* maximum_cardinality:int4 dtd_identifier is_self_referencing:varchar is_identity:varchar
  identity_generation:varchar identity_start:varchar identity_increment:varchar identity_maximum:varchar
  identity_minimum:varchar identity_cycle:varchar is_generated:varchar generation_expression:varchar is_updatable:varchar
constraint_column_usage 13303 table_* column_name constraint_*
key_column_usage 13304 constraint_* table_* column_name ordinal_position:int4 position_in_unique_constraint:int4
referential_constraints 13305 constraint_* unique_constraint_* match_option:varchar update_rule:varchar delete_rule:varchar
schemata 13306 catalog_name schema_name schema_owner default_character_set_* sql_path:varchar
sequences 13307 sequence_* data_type:varchar numeric_precision:int4 numeric_precision_radix:int4 numeric_scale:int4
  start_value:varchar minimum_value:varchar maximum_value:varchar increment:varchar cycle_option:varchar
table_constraints 13308 constraint_* table_* constraint_type:varchar is_deferrable:varchar initially_deferred:varchar
  enforced:varchar nulls_distinct:varchar
tables 13309 table_* table_type:varchar self_referencing_column_name reference_generation:varchar user_defined_type_*
  is_insertable_into:varchar is_typed:varchar commit_action:varchar
views 13310 table_* view_definition:varchar …`;

function layoutsOf(schema: string, usualType: string, text: string): Layout[] {
  const entries = text.replace(/(\w+)\*/g, "$1catalog $1schema $1name").trim();
  return entries.split(/\n(?! )/).map((entry) => {
    const [name, oid, ...words] = entry.match(/[\w:]+/g)!;
    const columns = words.map((word) => word.split(":"));
    return {
      schema,
      name,
      oid: Number(oid),
      hasAllColumns: !entry.endsWith("…"),
      columns: columns.map(([column, type = usualType]) => ({ name: column!, type: typeByName(type)! })),
    };
  });
}

export const LAYOUTS: readonly Layout[] = [
  ...layoutsOf("pg_catalog", "oid", PG_CATALOG + PG_CATALOG_EMPTY),
  ...layoutsOf("information_schema", "name", INFORMATION_SCHEMA),
];

/**
 * Returns the OID of a pg_catalog table. pg_depend and pg_description use this OID to identify the kind of an object.
 */
export function classOid(name: string): number {
  return LAYOUTS.find((layout) => layout.name === name)!.oid;
}
