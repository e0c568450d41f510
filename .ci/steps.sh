# What .ci/run and .ci/long share: steps with their times, and the last line "N passed, N failed".
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit 1

# A test that lacks a tool or root fails, instead of skipping itself.
export CI=true

passed=0 failed=0 times=() failures=()
scratch=$(mktemp -d) || exit 1
log=$scratch/log
trap 'rm -rf "$scratch"' EXIT

# The sum of one column of the summaries in the log, such as "Passed!  - Failed:     0, Passed:   646, Skipped:     0, Total:   646".
sum() { grep -oE "$1: +[0-9]+, (Passed|Skipped|Total)" "$log" | awk '{ sum += $2 } END { print sum + 0 }'; }

# step NAME COMMAND...: runs the command, and counts its tests. A step that fails without a failed test counts as one failure.
step() {
  local name=$1 began=$SECONDS code count
  shift
  echo "== $name"
  "$@" 2>&1 | tee "$log"
  code=${PIPESTATUS[0]}
  count=$(sum Failed)
  passed=$((passed + $(sum Passed)))
  if [ "$code" -ne 0 ] || [ "$count" -gt 0 ]; then
    code=1
    failed=$((failed + (count > 0 ? count : 1)))
    failures+=("The step '$name' failed." "$(grep -A 6 -E '^  Failed ' "$log" | cut -c 1-400)")
  fi
  times+=("$(printf '%5d s  %s' $((SECONDS - began)) "$name")")
  return "$code"
}

# The logs of a failed test are long, so the end of the output repeats each name and error.
finish() {
  printf '%s\n' "${failures[@]}" "${times[@]}"
  printf '%5d s  in all\n' "$SECONDS"
  echo "$passed passed, $failed failed"
  exit $((failed > 0))
}

# tests ARGUMENT...: dotnet test. It also fails when no test ran, and when a test was skipped.
tests() {
  dotnet test "$@" 2>&1 | awk '
    { print; fflush() }
    / Passed: +[1-9][0-9]*, Skipped/ { ran = 1 }
    / Skipped: +[1-9][0-9]*, Total/ { skipped = 1 }
    END { if (!ran) print "no test has passed"; if (skipped) print "tests were skipped"; exit !ran || skipped }'
}

# museum ARGUMENT...: each known mistake counts as a test.
museum() {
  dotnet run -c Release --project tests/Museum/Actors.Museum -- "$@" 2>&1 | awk '
    { print; fflush() }
    /^[0-9]+ mistakes caught, [0-9]+ not caught/ { print "Failed: " $4 ", Passed: " $1 ", Total: " $1 + $4 }'
}

# What the tests need besides the .NET SDK: a file of real words, network namespaces, a proxy, a browser, a DNS client,
# the tools in the manual, another signer of URLs, promtool for the alarms, a server of ACME, PostgreSQL, MariaDB,
# and npm for the checks of JavaScript.
install_tools() {
  local needs=() tool
  [ -f /usr/share/dict/american-english ] || needs+=(wamerican)
  for tool in ip:iproute2 nginx:nginx chromium:chromium dig:bind9-dnsutils curl:curl openssl:openssl aws:awscli promtool:prometheus npm:npm \
    pebble:pebble pg_ctlcluster:postgresql mariadb-install-db:mariadb-server-core; do
    command -v "${tool%:*}" >/dev/null || needs+=("${tool#*:}")
  done
  if [ ${#needs[@]} -gt 0 ]; then
    { apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${needs[@]}"; } >/dev/null \
      || { echo "could not install: ${needs[*]}"; return 1; }
  fi

  # The history tells which files are new, and the tests of upgrades build the releases from it.
  [ "$(git rev-parse --is-shallow-repository)" != true ] || git fetch --quiet --unshallow
}

# prepare [ARGUMENT...]: the arguments are those of the build.
prepare() {
  step "install" install_tools && step "build" dotnet build Actors.sln --nologo -v minimal "$@" || finish
}
