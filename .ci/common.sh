# Sourced by the scripts in this folder. Changes to the root of the repository.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# One language, no banners, and nothing from the caller's shell that would change the build.
export LC_ALL=C.UTF-8 DOTNET_CLI_UI_LANGUAGE=en DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1
export MSBUILDTERMINALLOGGER=off MSBUILDDISABLENODEREUSE=1
export HOME="${HOME:-$PWD/artifacts/home}"
unset LANGUAGE Platform TargetFramework RuntimeIdentifier NUGET_XMLDOC_MODE VSTEST_HOST_DEBUG
unset Configuration Dependencies
mkdir -p "$HOME" artifacts

# The releases whose programs must keep working, and whose nodes must replicate with this build.
releases=(50a6274 b8309c05 e742d7bf)

# Prints the names of the library packages that a commit has.
libraries_of() {
    git ls-tree --name-only "$1:src" | grep -xE 'Gossip\.(Actors|AspNetCore|EntityFrameworkCore|Mqtt|TestKit)'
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

# Runs a command as a named step and records the result. A failure does not end the script.
# A step must be a program, not a function: bash ignores `set -e` in a function called this way.
step_results=()
steps_failed=0
step() {
    local name=$1 started=$SECONDS result=passed
    shift
    echo "== $name"
    "$@" || { result=FAILED; steps_failed=$((steps_failed + 1)); }
    step_results+=("$result in $((SECONDS - started)) s: $name")
}

install_on_ci() {
    if [[ ${CI:-} == true && $(id -u) == 0 ]] && command -v apt-get > /dev/null; then
        step "install programs" .ci/install
    fi
}
