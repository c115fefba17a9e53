# shellcheck shell=sh
# Sets JAVA_HOME to the first JDK that is recent enough. Sourced by ./rowan and ./mvnw.

rowan_java_min=25

# Succeeds if $1 is the home directory of a JDK that is recent enough and includes a compiler.
is_new_jdk() {
  [ -x "$1/bin/javac" ] && [ -r "$1/release" ] || return 1
  jdk_version=$(sed -n 's/^JAVA_VERSION="\([0-9]*\).*/\1/p' "$1/release")
  [ "${jdk_version:-0}" -ge "$rowan_java_min" ]
}

# Prints the home directory of the java on the PATH, if there is one.
path_java_home() {
  path_java=$(command -v java) || return 0
  path_java=$(readlink -f "$path_java" 2>/dev/null) || return 0
  dirname "$(dirname "$path_java")"
}

# Prints the home directory of the JDK that is registered with macOS, if there is one.
macos_java_home() {
  PATH=$PATH:/usr/libexec java_home -v "$rowan_java_min+" 2>/dev/null || true
}

find_jdk() {
  # Homebrew's JDKs aren't registered with macOS, so their directory is searched separately.
  for jdk in "${JAVA_HOME:-}" "$(path_java_home)" "$(macos_java_home)" /usr/lib/jvm/* \
    "${HOMEBREW_PREFIX:-/opt/homebrew}"/opt/openjdk*/libexec/openjdk.jdk/Contents/Home \
    "${HOME:-}"/.sdkman/candidates/java/* "${HOME:-}"/.jdks/*; do
    if [ -n "$jdk" ] && is_new_jdk "$jdk"; then
      JAVA_HOME=$jdk
      export JAVA_HOME
      return
    fi
  done
  echo "${0##*/}: needs a JDK $rowan_java_min or newer; set JAVA_HOME to one (available from https://adoptium.net)" >&2
  exit 1
}

find_jdk
