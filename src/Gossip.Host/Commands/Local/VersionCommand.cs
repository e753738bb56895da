using System.CommandLine;
using System.Reflection;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;

namespace Gossip.Host.Commands;

/// <summary><c>gossip version</c>: the version of this program. It needs no node.</summary>
internal static class VersionCommand
{
    public static Command Create() => new Command("version", CommandHelp.Of(
        "Prints the version of this program.",
        "With --json, it also prints the versions of the protocol and of .NET.",
        "gossip version"))
        .Does((_, terminal, _) =>
        {
            terminal.Print(terminal.IsJson
                ? ApiJson.Text(NodeRoutes.Version)
                : typeof(VersionCommand).Assembly
                    .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
                    .InformationalVersion);
            return Task.FromResult(ExitCode.Done);
        });
}
