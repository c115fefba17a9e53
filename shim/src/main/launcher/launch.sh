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

# read_memory ROOT: sets memory to the MiB of the machine, or to the lowest limit of this process's control group
# and its parents. Only Linux tells them. ROOT is empty, except in tests.
read_memory() {
  memory=2147483647
  if [ -r "$1/proc/meminfo" ] && read -r _ kib _ <"$1/proc/meminfo"; then memory=$((kib >> 10)); fi
  [ -r "$1/proc/self/cgroup" ] || return 0
  while IFS=: read -r _ controllers group; do
    case $controllers in
      '') mount=$1/sys/fs/cgroup file=memory.max ;;
      memory) mount=$1/sys/fs/cgroup/memory file=memory.limit_in_bytes ;;
      *) continue ;;
    esac
    group=$group/
    while [ -n "$group" ]; do
      group=${group%/*}
      if [ -r "$mount$group/$file" ] && read -r bytes <"$mount$group/$file" && [ "$bytes" != max ] &&
        [ $((bytes >> 20)) -lt "$memory" ]; then
        memory=$((bytes >> 20))
      fi
    done
  done <"$1/proc/self/cgroup"
}

# choose_profile: sets profile from ROWAN_PROFILE, or else from memory.
choose_profile() {
  profile=${ROWAN_PROFILE:-}
  case $profile in
    small | default) ;;
    '')
      profile=default
      if [ "$memory" -le 256 ]; then profile=small; fi
      # The JVM refuses to start with two collectors.
      for flag in ${ROWAN_JAVA_OPTS:-}; do
        case $flag in -XX:[+-]Use*GC) profile=default ;; esac
      done
      ;;
    *)
      echo "rowan: ROWAN_PROFILE must be small or default, not \"$profile\"" >&2
      exit 2
      ;;
  esac
}

# launch JAVA OPTIONS JAR NATIVE SQLITE CACHE [argument...]: becomes the server.
# OPTIONS: the file of the JVM's flags. NATIVE, SQLITE: directories of Netty's and SQLite's libraries,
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
  set -- ${ROWAN_JAVA_OPTS:-} "$@"
  read_memory ''
  choose_profile
  if [ "$profile" = small ]; then
    # The heap is half of the memory, unless that leaves less than 96 MiB for the rest of the process. In spite of
    # its name, this flag sets the maximum heap of a small machine.
    percent=$((100 - 96 * 100 / memory))
    percent=$((percent > 50 ? 50 : percent < 25 ? 25 : percent))
    set -- "@${jar%/*}/small.options" -XX:MinRAMPercentage=$percent "$@"
  fi
  exec "$java" "@$options" "$@"
}
