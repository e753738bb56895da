using System.CommandLine;
using Gossip.AspNetCore.Contracts;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>Creates an option whose duration is checked here and passed to the node as text.
/// </summary>
internal static class DurationOption
{
    public static Option<string?> Create(string name, string help) =>
        Option<string?>(name, "D", help).Check(text => DurationText.Parse(text!) is null
            ? $"{name} must be {DurationText.Form}, not '{text}'."
            : null);
}
