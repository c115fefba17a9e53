# shellcheck shell=sh
# Starts Rowan in a JVM. Sourced by ./rowan and by the distribution's bin/rowan. Sets $kind, which selects the class
# cache, from the calling script's arguments.

# Quorum members and standalone servers load different classes, so a combined cache would waste memory in both.
# Choosing the wrong cache only slows down startup.
kind=alone
case " $* ${ETCD_INITIAL_CLUSTER:+--initial-cluster} " in *" --initial-cluster"*) kind=quorum ;; esac

# A member that already has data can start without --initial-cluster, so its data directory is checked too.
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

# read_memory ROOT: sets $memory to the host's memory in MiB or, if lower, to the lowest limit of this process's
# cgroup and its ancestors. These values are available only on Linux. ROOT is empty except in tests.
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

# choose_profile: sets $profile from ROWAN_PROFILE or, if that is unset, from $memory. Sets $outside to the MiB that
# the small profile needs outside the heap. A member needs more, for Raft's classes, threads and buffers.
choose_profile() {
  small=256 outside=93
  if [ $kind = quorum ]; then small=383 outside=141; fi
  profile=${ROWAN_PROFILE:-}
  case $profile in
    small | default) ;;
    '')
      profile=default
      if [ "$memory" -le $small ]; then profile=small; fi
      # The small profile's flags are tuned for the serial collector.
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

# launch JAVA OPTIONS JAR NATIVE SQLITE CACHE [argument...]: replaces this shell with the server.
# OPTIONS is the file of JVM flags. NATIVE and SQLITE are the directories of Netty's and SQLite's native libraries,
# which are unpacked at build time. Without them, as on macOS, the libraries are unpacked to the temporary directory
# at every startup.
launch() {
  java=$1 options=$2 jar=$3 native=$4 sqlite=$5 cache=$6
  shift 6
  terminal=false
  if [ -t 2 ]; then terminal=true; fi
  MALLOC_ARENA_MAX=${MALLOC_ARENA_MAX:-2}
  export MALLOC_ARENA_MAX
  # In the C locale, Java can't open files with non-ASCII names. Java also falls back to C if the configured locale
  # isn't installed. In that case, `locale` prints a warning, which is recognised here by its spaces.
  case $(locale charmap 2>&1) in
    *' '* | ANSI* | US-ASCII)
      LC_ALL=C.UTF-8
      export LC_ALL
      ;;
  esac
  # Java reports some system errors, such as a refused connection or an exceeded disk quota, only by the C library's
  # message, so Rowan can recognise them only in English. For messages, this variable overrides even LC_ALL.
  export LANGUAGE=C
  # If this script is renamed or linked to "kine", it acts as a drop-in replacement for kine. Without kine's flags and
  # default database, Rowan would create an empty store next to kine's.
  if [ "${0##*/}" = kine ]; then set -- kine "$@"; fi
  set -- -Drowan.terminal=$terminal -cp "$jar" dev.rowan.cli.Main "$@"
  if [ -d "$sqlite" ]; then
    set -- -Dorg.sqlite.lib.path="$sqlite" -Djava.library.path="$native" "$@"
  fi
  if [ -e "$cache" ]; then set -- -XX:AOTCache="$cache" "$@"; fi
  # shellcheck disable=SC2086
  set -- ${ROWAN_JAVA_OPTS:-} "$@"
  # Snapshots and drills need as much temporary space as the store, and many systems keep /tmp in memory.
  if [ -n "${TMPDIR:-}" ] || [ -w /var/tmp ]; then set -- -Djava.io.tmpdir="${TMPDIR:-/var/tmp}" "$@"; fi
  # Each profile selects a garbage collector, and the JVM refuses to start if two collectors are selected.
  case ${ROWAN_JAVA_OPTS:-} in *-XX:+Use*GC*) set -- -XX:-UseG1GC -XX:-UseSerialGC "$@" ;; esac
  # With these two collectors, the young generation of jvm.options would leave no room for the class cache's objects.
  case ${ROWAN_JAVA_OPTS:-} in *-XX:+UseSerialGC* | *-XX:+UseParallelGC*) set -- -XX:NewSize=4m "$@" ;; esac
  read_memory ''
  choose_profile
  if [ "$profile" = small ]; then
    # The heap gets half of the memory, unless that leaves too little for the rest of the process. Despite its
    # name, MinRAMPercentage sets the maximum heap size on hosts with little memory.
    percent=$((100 - outside * 100 / memory))
    percent=$((percent > 50 ? 50 : percent < 25 ? 25 : percent))
    set -- "@${jar%/*}/small.options" -XX:MinRAMPercentage=$percent "$@"
  fi
  # Libraries create some of the files that contain values, such as Raft's log.
  umask 077
  exec "$java" "@$options" "$@"
}
