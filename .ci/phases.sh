# shellcheck shell=bash
# Times the phases of .ci/run and .ci/long, and prints a report at their end. To be sourced.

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

report() {
  local reports=(./*/target/*-reports/TEST-*.xml ./*/*/target/*-reports/TEST-*.xml)
  echo "The phases:"
  printf '%s\n' "${phases[@]}"
  printf '%6d s  in all\n' $SECONDS
  [ ${#reports[@]} = 0 ] || "$JAVA_HOME/bin/java" .ci/Report.java "${reports[@]}"
}

trap 'jobs -p | xargs -r kill 2>/dev/null || true; report' EXIT
