#!/usr/bin/env bash
# Akka 1.5.75: when an actor does not end in time, the task of GracefulStop succeeds, with false.
#
# The guess was that it fails: the package's own documentation says so, and names
# TaskCanceledException. Code that awaits it inside try/catch, and drops the result, takes an actor
# that still runs for one that has ended.
#
# Seen: obedient: RanToCompletion, True     deaf: RanToCompletion, False, and it still answers
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat > stop.csproj <<'XML'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net10.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
  <ItemGroup>
    <PackageReference Include="Akka" Version="[1.5.75]" />
  </ItemGroup>
</Project>
XML
cat > Program.cs <<'CS'
using Akka.Actor;

using var system = ActorSystem.Create("stop", "akka.loglevel = OFF");
var obedient = system.ActorOf(Props.Create<Echo>()).GracefulStop(TimeSpan.FromMinutes(1), "stop");
await Task.WhenAny(obedient);
Console.WriteLine($"obedient: {obedient.Status}, {obedient.Result}");

var actor = system.ActorOf(Props.Create<Echo>());
var deaf = actor.GracefulStop(TimeSpan.FromMilliseconds(200), "please");
await Task.WhenAny(deaf);
var answer = await actor.Ask<string>("ping", TimeSpan.FromMinutes(1));
Console.WriteLine($"deaf: {deaf.Status}, {deaf.Result}, and it {answer}");

public sealed class Echo : ReceiveActor
{
    public Echo()
    {
        Receive<string>(_ => Context.Stop(Self), text => text == "stop");
        Receive<string>(_ => Sender.Tell("still answers"), text => text == "ping");
    }
}
CS
seen=$(dotnet run -c Release)
echo "$seen"
[[ $seen == "obedient: RanToCompletion, True
deaf: RanToCompletion, False, and it still answers" ]]
