using System.CommandLine;
using Gossip.Actors;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>Options --subject and --header, which select the messages that a command reads.
/// </summary>
internal sealed class FilterOptions
{
    public Option<string[]> Subject { get; } = Option<string[]>("--subject", "PATTERN",
        "Select the messages whose subject matches, as in 'orders.*.placed' or 'orders.eu.>'. The "
        + "token * matches one token, and a final > matches the rest. Can be repeated, to select "
        + "the messages that match any of the patterns.");

    public Option<string[]> Headers { get; } = Option<string[]>("--header", "NAME=VALUE",
        "Select the messages that have this header. Can be repeated.");

    /// <summary>Returns null if neither option is given.</summary>
    /// <exception cref="CommandException">usage.</exception>
    public MessageSelector? Of(ParseResult result)
    {
        try
        {
            return FilterQuery.Parse(
                result.GetValue(Subject) ?? [], result.GetValue(Headers) ?? []);
        }
        catch (ApiException e)
        {
            throw CommandException.Usage(e.Message);
        }
    }
}
