using System.CommandLine;
using Gossip.Host.Configuration;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>
/// The option by which a command reads settings as <c>seed</c> or <c>member</c> would.
/// </summary>
internal static class RoleOption
{
    private static readonly NodeRole[] Roles = [NodeRole.Seed, NodeRole.Member];

    public static Option<string> Create() =>
        Option("--role", "seed|member", "The command whose defaults apply.", NodeRole.Seed.Name)
            .AcceptOnly([.. Roles.Select(r => r.Name)]);

    public static NodeRole Read(ParseResult result, Option<string> role) =>
        Roles.Single(r => r.Name == result.GetValue(role));
}
