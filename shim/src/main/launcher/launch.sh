# shellcheck shell=sh
# How a JVM runs Rowan, for ./rowan and for the bin/rowan of a distribution. To be sourced; sets kind
# from the arguments of the script that does.

# A quorum's member has classes of its own; a cache with both would take memory of either.
# The wrong cache only makes the start slower.
kind=alone
case " $* ${ETCD_INITIAL_CLUSTER:+--initial-cluster} " in *" --initial-cluster"*) kind=quorum ;; esac

# A member with data needs no flag that says so.
has_member() (
  name=${ETCD_NAME:-default} data=${ETCD_DATA_DIR:-} before=
  for argument; do
    case $before in --name) name=$argument ;; --data-dir) data=$argument ;; esac
    case $argument in --name=*) name=${argument#*=} ;; --data-dir=*) data=${argument#*=} ;; esac
    before=$argument
  done
  [ -e "${data:-$name.rowan}/raft/member" ]
)
if has_member "$@"; then kind=quorum; fi

# launch JAVA OPTIONS JAR NATIVE SQLITE CACHE [argument...]: becomes the server.
# OPTIONS: the file of the JVM's flags. NATIVE, SQLITE: folders of Netty's and SQLite's libraries,
# unpacked at the build: else, as on macOS, every start unpacks them to the temporary directory.
launch() {
  java=$1 options=$2 jar=$3 native=$4 sqlite=$5 cache=$6
  shift 6
  terminal=false
  if [ -t 2 ]; then terminal=true; fi
  MALLOC_ARENA_MAX=${MALLOC_ARENA_MAX:-2}
  export MALLOC_ARENA_MAX
  # In the locale C, Java can't open files whose names have letters outside ASCII. It also takes C for a
  # locale that this machine doesn't have; then this prints a complaint, which has spaces.
  case $(locale charmap 2>&1) in
    *' '* | ANSI* | US-ASCII)
      LC_ALL=C.UTF-8
      export LC_ALL
      ;;
  esac
  # A script that is renamed to kine, or linked by that name, replaces kine. Without its flags and its
  # default database, an empty store would begin next to kine's.
  if [ "${0##*/}" = kine ]; then set -- kine "$@"; fi
  set -- -Drowan.terminal=$terminal -cp "$jar" dev.rowan.cli.Main "$@"
  if [ -d "$sqlite" ]; then
    set -- -Dorg.sqlite.lib.path="$sqlite" -Djava.library.path="$native" "$@"
  fi
  if [ -e "$cache" ]; then set -- -XX:AOTCache="$cache" "$@"; fi
  # shellcheck disable=SC2086
  exec "$java" "@$options" ${ROWAN_JAVA_OPTS:-} "$@"
}
