# shellcheck shell=bash
# Times the phases of .ci/run and .ci/long, and prints a report on exit. This file must be sourced.

cd "$(dirname "${BASH_SOURCE[0]}")/.."
. .mvn/jdk.sh
shopt -s nullglob
rm -rf ./*/target/*-reports ./*/*/target/*-reports

phases=()

# phase NAME COMMAND...
phase() {
  local name=$1 began=$SECONDS status=0
  shift
  "$@" || status=$?
  [ $status = 0 ] || name="$name: FAILED"
  phases+=("$(printf '%6d s  %s' $((SECONDS - began)) "$name")")
  return $status
}

# suite NAME OPTION...: runs the selected tests with Maven, whichever suite they are in, and fails if none ran.
suite() {
  ./mvnw -B -ntp verify -Pfull -Dsurefire.reportNameSuffix="$1" "${@:2}" || return
  if ! grep -qs '<testcase' /dev/null ./*/target/*-reports/TEST-*-"$1".xml; then
    echo "no test of the suite $1 ran" >&2
    return 1
  fi
}

report() {
  local reports=(./*/target/*-reports/TEST-*.xml ./*/*/target/*-reports/TEST-*.xml)
  echo "The phases:"
  printf '%s\n' "${phases[@]}"
  printf '%6d s  in all\n' $SECONDS
  [ ${#reports[@]} = 0 ] || "$JAVA_HOME/bin/java" .ci/Report.java "${reports[@]}"
}

# Each background job has its own process group, so the whole group is killed.
trap 'for job in $(jobs -p); do kill -- "-$job" 2>/dev/null || true; done; report' EXIT
