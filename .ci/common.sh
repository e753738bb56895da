# Sourced by the scripts in this folder. Changes to the root of the repository.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# One language, no banners, and nothing from the caller's shell that would change the build.
export LC_ALL=C.UTF-8 DOTNET_CLI_UI_LANGUAGE=en DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1
export MSBUILDTERMINALLOGGER=off MSBUILDDISABLENODEREUSE=1
export HOME="${HOME:-$PWD/artifacts/home}"
unset LANGUAGE Platform TargetFramework RuntimeIdentifier NUGET_XMLDOC_MODE VSTEST_HOST_DEBUG
unset Configuration Dependencies Lint Precompile
mkdir -p "$HOME" artifacts

# The releases whose programs must keep working, and whose nodes must replicate with this build.
releases=(50a6274 b8309c05 e742d7bf 56e5b473)

# .ci/run builds only the oldest and the newest, so that it does not grow with each release.
# `.ci/extended middle-releases` builds and runs the others.
outer_releases=("${releases[0]}" "${releases[-1]}")
middle_releases=("${releases[@]:1:${#releases[@]}-2}")

# Options of `dotnet test` that end a project in which no test has started or finished for this long,
# and name the tests that were still running. The longest deadline that a test sets is ten minutes.
on_hang=(--blame-hang-timeout 12min --blame-hang-dump-type none)

# Prints the names of the library packages that a commit has.
libraries_of() {
    git ls-tree --name-only "$1:src" | grep -xE 'Gossip\.(Actors|AspNetCore|EntityFrameworkCore|FusionCache|Mqtt|TestKit)'
}

# Prints parts of the names of the tests that may be skipped.
allowed_skips() {
    sed -E '/^(#|$)/d' .ci/skips-allowed

    # A test that runs a release has its commit as an argument. Result files escape the quotes.
    printf '"%s"\n' "${middle_releases[@]}"
    printf '&quot;%s&quot;\n' "${middle_releases[@]}"
}

# Prints the code block that follows <!-- ci: NAME --> in README.md. Fails if there is none.
readme_block() {
    awk -v mark="<!-- ci: $1 -->" '
        $0 == mark { marked = 1; next }
        marked && /^```/ { if (inside) exit; inside = 1; next }
        inside { print; found = 1 }
        END { if (!found) { print "README.md has no code block after " mark > "/dev/stderr"; exit 1 } }
    ' "${2:-README.md}"
}

# Prints the idle and the total clock ticks of all cores.
cpu_ticks() {
    awk '/^cpu / { print $5 + $6, $2 + $3 + $4 + $5 + $6 + $7 + $8 + $9 }' /proc/stat
}

# Prints the time since a moment, and how idle the whole machine was. The arguments are the value of
# $SECONDS and the output of cpu_ticks at that moment.
describe_time_since() {
    local idle total idle_before total_before
    read -r idle_before total_before <<< "$2"
    read -r idle total < <(cpu_ticks)
    echo "$((SECONDS - $1)) s, $((100 * (idle - idle_before) / (total - total_before + 1)))% idle"
}

# Runs a command as a named step, and writes one line with the result to the file $step_results/NAME.
# A failure does not end the script, and steps can run side by side.
# A step must be a program, not a function: bash ignores `set -e` in a function called this way.
step() {
    local name=$1 started=$SECONDS ticks result=passed
    ticks=$(cpu_ticks)
    shift
    echo "== $name"
    "$@" || result=FAILED
    echo "$result: $name ($(describe_time_since "$started" "$ticks"))" > "$step_results/$name"
}

# Prints the name and the error of each failed test in a log of `dotnet test`, and why a test host ended.
list_failed_tests() {
    awk '/^  Failed / { left = 8 } /running when the crash occurred/ { left = 5 }
        left-- > 0 { print substr($0, 1, 300) }' "$1"
    grep -E -m 1 -A 8 'test run was aborted|inactivity time' "$1" | cut -c 1-300 || true
}

has_passed() {
    grep -qs '^passed' "$step_results/$1"
}

can_install() {
    [[ ${CI:-} == true && $(id -u) == 0 ]] && command -v apt-get > /dev/null
}
