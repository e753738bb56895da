# shellcheck shell=bash disable=SC2034 # The scripts use the variables.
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

# The release whose nodes must work together with this build.
last_release=7d59997a

# Built releases and the results of runs are kept outside the clone. The folder may be deleted.
# The variable has no prefix GOSSIP_, because nodes refuse such variables if they are not settings.
export CHECKS_CACHE=${CHECKS_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/gossip-ci}
mkdir -p "$CHECKS_CACHE"

# Options of `dotnet test` that end a project in which no test has started or finished for this long,
# and name the tests that were still running. The longest deadline that a test sets is ten minutes.
on_hang=(--blame-hang-timeout 12min --blame-hang-dump-type none)

# Prints parts of the names of the tests that may be skipped.
allowed_skips() {
    local required='^(#|$)'
    [[ ${REQUIRE_QUIC:-} != true ]] || required+='|\.Quic\.'
    grep -vE "$required" .ci/skips-allowed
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

# Prints the name and the error of each failed test in a log of `dotnet test`, and why a test host ended.
list_failed_tests() {
    awk '/^  Failed / { left = 8 } /running when the crash occurred/ { left = 5 }
        left-- > 0 { print substr($0, 1, 300) }' "$1"
    grep -E -m 1 -A 8 'test run was aborted|inactivity time' "$1" | cut -c 1-300 || true
}

can_install() {
    [[ ${CI:-} == true && $(id -u) == 0 ]] && command -v apt-get > /dev/null
}
