#!/usr/bin/env bash
# .NET 10.0.12 (Microsoft.NETCore.App.Runtime for Linux): ProfileOptimization records no method in a
# program that is published as a single file, and says nothing.
#
# Expected was the same profile either way. The file is written, so all looks well, but it has only
# a header: the next start has nothing to compile ahead. Needs two cores.
#
# Seen: one self-contained program writes a profile of several kilobytes when it is published as a
# folder, and one of 64 bytes as a single file.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/source" && cd "$work/source"
cat > start.csproj <<'XML'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net10.0</TargetFramework>
    <RuntimeFrameworkVersion>10.0.12</RuntimeFrameworkVersion>
    <ImplicitUsings>enable</ImplicitUsings>
    <InvariantGlobalization>true</InvariantGlobalization>
  </PropertyGroup>
</Project>
XML
cat > Program.cs <<'CS'
using System.Runtime;

ProfileOptimization.SetProfileRoot(args[0]);
ProfileOptimization.StartProfile("profile");
_ = Enumerable.Range(0, 100).Select(i => (i, Half: i / 2.0)).OrderBy(pair => pair).ToDictionary();
ProfileOptimization.StartProfile(null);
Console.WriteLine(new FileInfo(Path.Combine(args[0], "profile")).Length);
CS
bytes() {
    dotnet publish --use-current-runtime --self-contained -p:PublishSingleFile="$1" \
        -o "$work/$1" --nologo -v quiet >&2
    "$work/$1/start" "$work/$1"
}
folder=$(bytes false)
single=$(bytes true)
echo "bytes of the profile: $folder as a folder, $single as a single file"
((folder > 2000 && single == 64)) || { echo "changed"; exit 1; }
echo "as described"
