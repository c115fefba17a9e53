#!/bin/sh
# Runs the Maven that .mvn/maven.properties names, on a JDK that is new enough. Downloads it once to
# ~/.m2/wrapper; MVNW_REPOURL names a mirror of Maven Central.
set -eu

root=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
# shellcheck source=.mvn/jdk.sh
. "$root/.mvn/jdk.sh"

property() { sed -n "s/^$1=//p" "$root/.mvn/maven.properties"; }

die() {
  echo "mvnw: $1" >&2
  exit 1
}

checksum() {
  if command -v sha256sum >/dev/null; then sha256sum "$1"; else shasum -a 256 "$1"; fi | cut -d' ' -f1
}

fetch() {
  if command -v curl >/dev/null; then
    curl --fail --silent --show-error --location --retry 3 --output "$2" "$1"
  elif command -v wget >/dev/null; then
    wget --quiet --output-document="$2" "$1"
  else
    die "needs curl or wget to download Maven"
  fi
}

# Unpacks beside the final place and moves it there whole, so that two may run at once.
download() {
  url=${MVNW_REPOURL:-https://repo.maven.apache.org/maven2}
  url=$url/org/apache/maven/apache-maven/$version/apache-maven-$version-bin.tar.gz
  mkdir -p "${maven%/*}"
  temp=$(mktemp -d "${maven%/*}/download.XXXXXX")
  trap 'rm -rf "$temp"' EXIT
  trap 'exit 1' HUP INT TERM
  fetch "$url" "$temp/maven.tar.gz" || die "cannot download $url"
  [ "$(checksum "$temp/maven.tar.gz")" = "$(property sha256)" ] || die "wrong checksum: $url"
  tar -xzf "$temp/maven.tar.gz" -C "$temp"
  mv "$temp/apache-maven-$version" "$maven" 2>/dev/null || [ -x "$maven/bin/mvn" ] \
    || die "cannot write $maven"
  rm -rf "$temp"
  trap - EXIT HUP INT TERM
}

version=$(property version)
maven=${MAVEN_USER_HOME:-$HOME/.m2}/wrapper/rowan/apache-maven-$version
[ -x "$maven/bin/mvn" ] || download
# Maven's own libraries use what newer JDKs warn of; nothing here can be done about it.
MAVEN_OPTS="--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow ${MAVEN_OPTS:-}"
# A build is over before the optimising compiler pays off.
MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m $MAVEN_OPTS"
# The compiler runs in this JVM. The default collector would slow it down.
case "$MAVEN_OPTS ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-}" in
  *GC*) ;;
  *) MAVEN_OPTS="-XX:+UseParallelGC $MAVEN_OPTS" ;;
esac
export MAVEN_OPTS
exec "$maven/bin/mvn" "$@"
