# What lets .ci/run resume: each green step is kept under a hash of its inputs. See "Resuming" in tests/README.md.
cache=artifacts/gate
mkdir -p "$cache/green" || exit 1
# Some tests depend on the date, so a result is kept for one day.
find "$cache/green" -type f -mtime +0 -delete

# for_each_file COMMAND...: calls the command with the files of the checkout, committed or not.
for_each_file() {
  local file
  git ls-files -z --cached --others --exclude-per-directory=.gitignore --exclude='!*.user' | LC_ALL=C sort -zu \
    | while IFS= read -r -d '' file; do [ ! -f "$file" ] || printf '%s\0' "$file"; done | xargs -0 "$@"
}

change_times() { for_each_file stat --dereference --format '%z  %n'; }

describe_machine() {
  id -u
  uname -srm
  dotnet --version
  dotnet --list-runtimes
  dpkg-query --show
  node --version
  env | grep -E '^(ACTORS_|DOTNET_|COMPlus_|ASPNETCORE_|NUGET_|PLUMTREE_|CARTS_|Version|TZ=)' | grep -v '^DOTNET_CLI_' | sort
}

# All hashes of a run come from this one look at the files, which is before the build.
read_inputs() {
  # MSBuild trusts the time of a file's last write. That is too early after mv or cp -p, and after an edit during a build.
  [ ! -f "$cache/built" ] || for_each_file sh -c 'find "$@" -cnewer "$0" -exec touch {} +' "$cache/built"
  touch "$scratch/looked"
  change_times >"$scratch/times" || exit 1
  { for_each_file sha256sum && for_each_file stat --dereference --format '%a  %n'; } >"$scratch/files" || exit 1
  describe_machine >"$scratch/machine" 2>&1
}

# without UNREAD: drops the lines of the files whose path fits the pattern.
without() { grep -vP "  (?:$1)\$"; }

hash_of_inputs() { without "$1" <"$scratch/files" | cat - "$scratch/machine" | sha256sum | cut -c 1-32; }

# cached_step UNREAD NAME COMMAND...: a step, unless it was green with the same inputs.
# Each file is an input unless its path fits the pattern UNREAD. A test that reads such a file fails: see GateInputs.cs.
cached_step() {
  local unread=$1 name=$2 entry unread_files
  shift
  [ -n "$(without "$unread" <"$scratch/files")" ] || { step "$name has no inputs: check .ci/unread" false; return; }
  entry=$cache/green/${name//[^[:alnum:].]/-}-$(hash_of_inputs "$unread")
  if [ "$skips_nothing" != true ] && [ -s "$entry" ]; then
    echo "== $name: green before, with the same inputs"
    record "$name (green before)" 0 "$(<"$entry")" 0
    return 0
  fi

  rm -f "$entry"
  unread_files=$(mktemp -p "$scratch")
  grep -oP "  \K(?:$unread)\$" "$scratch/times" >"$unread_files"
  ACTORS_UNREAD_FILES=$unread_files step "$@" || return
  if cmp -s <(without "$unread" <"$scratch/times") <(change_times | without "$unread"); then
    echo "$step_passed" >"$entry"
  else
    echo "The result of '$name' is not kept, because its inputs have changed during the run."
  fi
}

# Compiles what has changed, or was last compiled without analyzers.
# The version counts commits, so each commit would compile all again. So the commit of the last full build stays.
build_with_analyzers() {
  local rebuild=()
  if [ "$skips_nothing" = true ] || [ ! -f "$cache/built" ] || ! git cat-file -e "$(cat "$cache/commit" 2>&1)" 2>/dev/null; then
    rebuild=(--no-incremental)
    git rev-parse HEAD >"$cache/commit"
  fi

  touch --reference "$scratch/looked" "$cache/built"
  build -p:RunAnalyzers=true -p:SourceRevisionId="$(<"$cache/commit")" "${rebuild[@]}"
}
