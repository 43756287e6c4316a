# shellcheck shell=bash
# A PostgreSQL server in a temporary folder, for the scripts that source this file. They call delete_postgres when they exit.
postgres_password=s3cret-of-the-script # of each role
postgres_folder='' postgres_port=''

postgres_run() ( # PROGRAM ARGUMENT...
  local user=()
  ((EUID)) || user=(setpriv --reuid=nobody --regid=65534 --clear-groups) # the server refuses to run as root
  cd "$postgres_folder" && "${user[@]}" env -i PATH="$PATH" LC_ALL=C PGDATA="$postgres_folder/data" "$QUORATE_TEST_POSTGRES/$1" "${@:2}"
)
postgres_sql() { postgres_run psql -XAtq -c "$1" "postgres://postgres:$postgres_password@127.0.0.1:$postgres_port/${2-postgres}"; }
start_postgres() { postgres_run pg_ctl start --silent --log=log -o "-h 127.0.0.1 -p $postgres_port -k '' -c shared_buffers=32MB"; }
crash_postgres() { postgres_run pg_ctl stop --silent --mode=immediate; }

# create_postgres PORT: starts a server with the database "shop", its owner "owner", and the role "app" without privileges.
create_postgres() {
  : "${QUORATE_TEST_POSTGRES:?see dev/install-postgres --help}"
  postgres_folder=$(mktemp -d) postgres_port=$1
  echo "$postgres_password" > "$postgres_folder/password"
  ((EUID)) || chown -R nobody "$postgres_folder"
  postgres_run initdb --no-sync -EUTF8 -Upostgres -Ascram-sha-256 --pwfile=password > /dev/null
  start_postgres || { cat "$postgres_folder/log" >&2; return 1; }
  postgres_sql "CREATE USER owner PASSWORD '$postgres_password'; CREATE USER app PASSWORD '$postgres_password'"
  postgres_sql 'CREATE DATABASE shop OWNER owner'
}

delete_postgres() {
  [[ $postgres_folder ]] || return 0
  [[ ! -e $postgres_folder/data/postmaster.pid ]] || crash_postgres
  rm -rf -- "$postgres_folder"
  postgres_folder=''
}
