# Sourced by .ci/run: installs the programs that the long tests need, and exports where they are.
# Pages of reports are tested in a browser, junit.xml by a validator, queues with a server, `serve etcd` against etcd,
# `serve sql` against PostgreSQL, `organize` in tmux and against a Markdown parser, and Go with memberlist.
missing=()
command -v chromium >/dev/null || missing+=(chromium)
command -v xmllint >/dev/null || missing+=(libxml2-utils)
command -v redis-server >/dev/null || missing+=(redis-server)
command -v redis-sentinel >/dev/null || missing+=(redis-sentinel)
command -v etcd >/dev/null || missing+=(etcd-server)
command -v etcdctl >/dev/null || missing+=(etcd-client)
command -v mariadb-install-db >/dev/null || missing+=(mariadb-server)
compgen -G "/usr/lib/postgresql/*/bin/initdb" >/dev/null || missing+=(postgresql)
command -v openssl >/dev/null || missing+=(openssl)
[ -x /usr/sbin/ip ] || command -v ip >/dev/null || missing+=(iproute2)
[ -x /usr/sbin/nft ] || command -v nft >/dev/null || missing+=(nftables)
command -v bwrap >/dev/null || missing+=(bubblewrap)
command -v curl >/dev/null || missing+=(curl)
command -v tmux >/dev/null || missing+=(tmux)
[ -d /usr/share/gocode/src/github.com/hashicorp/memberlist ] || missing+=(golang-github-hashicorp-memberlist-dev)
command -v cmark-gfm >/dev/null || missing+=(cmark-gfm)
[ -n "${SEEDBED_GO_BIN:-}" ] || command -v micromamba >/dev/null || command -v go >/dev/null || missing+=(golang-go)
wine=''
if [ -z "${SEEDBED_TEST_WINDOWS_NODE:-}" ] && [ "$(uname -m)" = x86_64 ] && command -v micromamba >/dev/null; then
  wine=${XDG_CACHE_HOME:-$HOME/.cache}/seedbed/wine
  export SEEDBED_TEST_WINDOWS_NODE=$wine/windows-node
  { [ -x /usr/lib/wine/wine64 ] && command -v ld >/dev/null; } || missing+=(wine64 binutils)
fi
if [ ${#missing[@]} -gt 0 ]; then
  as_root=$([ "$(id -u)" = 0 ] || echo sudo)
  # A step cannot ask for the password.
  $as_root true
  step "apt-get update" 5m $as_root apt-get update
  step "apt-get install" 15m $as_root apt-get install --yes --no-install-recommends "${missing[@]}"
fi
# Debian has no MySQL. Without it, the MySQL manager is tested on MariaDB only.
if [ -z "${SEEDBED_TEST_MYSQL:-}" ] && command -v micromamba >/dev/null; then
  mysql=${XDG_CACHE_HOME:-$HOME/.cache}/seedbed/mysql-8
  [ -x "$mysql/bin/mysqld" ] || step "install MySQL" 10m micromamba create --yes --quiet --prefix "$mysql" --channel conda-forge mysql-server=8
  export SEEDBED_TEST_MYSQL=$mysql/bin
fi
# Nor has it MongoDB, whose tests are skipped without it.
if [ -z "${SEEDBED_MONGODB_BIN:-}" ] && ! command -v mongod >/dev/null && command -v micromamba >/dev/null; then
  # Not under the home directory: root runs the server as "nobody".
  mongodb=/var/tmp/seedbed-mongodb-8-$(id -u)
  [ -x "$mongodb/bin/mongod" ] || step "install MongoDB" 10m micromamba create --yes --quiet --prefix "$mongodb" --channel conda-forge mongodb=8
  export SEEDBED_MONGODB_BIN=$mongodb/bin
fi
# The emulator of RabbitMQ is compared with this version. Debian's is older, and would start a service.
if [ -z "${SEEDBED_TEST_RABBITMQ:-}" ] && command -v micromamba >/dev/null; then
  rabbitmq=${XDG_CACHE_HOME:-$HOME/.cache}/seedbed/rabbitmq-4.2
  [ -x "$rabbitmq/bin/rabbitmq-server" ] || step "install RabbitMQ" 10m micromamba create --yes --quiet --prefix "$rabbitmq" --channel conda-forge rabbitmq-server=4.2.5
  export SEEDBED_TEST_RABBITMQ=$rabbitmq
fi
# MinIO is the real server that the S3 of aws() is compared with.
if [ -z "${SEEDBED_TEST_MINIO:-}" ] && command -v micromamba >/dev/null; then
  minio=${XDG_CACHE_HOME:-$HOME/.cache}/seedbed/minio
  [ -x "$minio/bin/minio" ] || step "install MinIO" 10m micromamba create --yes --quiet --prefix "$minio" --channel conda-forge minio-server=2025.01
  export SEEDBED_TEST_MINIO=$minio/bin/minio
fi
# The newest Go. Without micromamba, the tests use the one on PATH or Debian's.
if [ -z "${SEEDBED_GO_BIN:-}" ] && command -v micromamba >/dev/null; then
  go=${XDG_CACHE_HOME:-$HOME/.cache}/seedbed/go-toolchain
  [ -x "$go/bin/go" ] || step "install Go" 10m micromamba create --yes --quiet --prefix "$go" --channel conda-forge go-nocgo=1.26
  export SEEDBED_GO_BIN=$go/bin
fi
[ -z "$wine" ] || [ -x "$wine/windows-node" ] || step "install Node for Windows" 10m .ci/wine "$wine"
[ -n "${SEEDBED_TEST_WINDOWS_NODE:-}" ] || SEEDBED_TEST_MAY_LACK+=" wine"
[ -n "${SEEDBED_TEST_MYSQL:-}" ] || SEEDBED_TEST_MAY_LACK+=" mysql"
[ -n "${SEEDBED_MONGODB_BIN:-}" ] || command -v mongod >/dev/null || SEEDBED_TEST_MAY_LACK+=" mongodb"
[ -n "${SEEDBED_TEST_RABBITMQ:-}" ] || SEEDBED_TEST_MAY_LACK+=" rabbitmq"
[ -n "${SEEDBED_TEST_MINIO:-}" ] || SEEDBED_TEST_MAY_LACK+=" minio"
step "find the programs" 3m node runtime/boot.mjs tests/setup/find-programs.ts
