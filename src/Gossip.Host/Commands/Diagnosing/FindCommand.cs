using System.CommandLine;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip find</c>: tells the story of a key, or searches for a text.</summary>
internal static class FindCommand
{
    private const int LimitMax = 1000;

    public static Command Create(TimeProvider time)
    {
        var key = OptionalArgument(
            "KEY", "A partition key, a message id, or the id of a message or an entry.");
        var text = Option<string?>("--text", "TEXT",
            "Scan the messages for this text instead, the newest first. Case is ignored.");
        var topic = Option<string?>("--topic", "TOPIC", "Look only here. Default: all topics.");
        var limit = Option("--limit", "N", $"The most messages to show, up to {LimitMax}.", 100)
            .Check(n => n is < 1 or > LimitMax ? $"--limit must be from 1 to {LimitMax}." : null);
        return new Command("find", CommandHelp.Of(
            "Shows what happened to a key.",
            "Prints the key's messages in all topics, the oldest first, what each consumer group "
            + "has done with them, and the key's delayed messages. A group has finished a message "
            + "if it has handled it or passed over it. Exits with 1 if nothing is found. Ctrl+C "
            + "cancels a search.",
            "gossip find order-123"))
        {
            key, text, topic, limit,
        }.WithWide().Asks(async call =>
        {
            var (result, most) = (call.Result, call.Result.GetValue(limit));
            var where = Parameter("topic", result.GetValue(topic));
            var isFound = (result.GetValue(key), result.GetValue(text)) switch
            {
                ([_, ..] query, null) => await FindAsync(call, query, where, most),
                (null, [_, ..] part) =>
                    await SearchAsync(call, part, where, most, new(call.Terminal, time)),
                _ => throw CommandException.Usage(
                    "Specify either a KEY or --text. It cannot be empty."),
            };
            return isFound ? ExitCode.Done : ExitCode.Failed;
        });
    }

    private static string Parameter(string name, string? value) =>
        value is null ? "" : $"&{name}={Uri.EscapeDataString(value)}";

    private static async Task<bool> FindAsync(
        ClientCall call, string query, string where, int limit)
    {
        var story = await call.ShowAsync<StoryShape>(
            new(HttpMethod.Get, $"/find?q={Uri.EscapeDataString(query)}&limit={limit}{where}"),
            new StoryText(call).Print);
        return story.MatchedBy != "none";
    }

    private static async Task<bool> SearchAsync(
        ClientCall call, string text, string where, int limit, Progress progress)
    {
        var (path, terminal) = ($"/search?text={Uri.EscapeDataString(text)}{where}", call.Terminal);
        var (page, found, output) = (new SearchShape([], 0, 0), 0, new StoryText(call));
        try
        {
            do
            {
                page = await call.Node.GetAsync(
                    path + Parameter("cursor", page.Next), ApiJson.Shared.SearchShape, call.Stop);
                progress.End();
                foreach (var message in page.Messages.Take(limit - found))
                {
                    output.Print(message);
                }

                found += page.Messages.Length;
                progress.Report($"searched {page.Scanned} of about {Plural.Entries(page.Total)}");
            }
            while (page.Next is not null && found < limit);
        }
        finally
        {
            progress.End();
        }

        terminal.Note(found > limit || page.Next is not null
            ? $"stopped after {Plural.Messages(limit)}; to see more, raise --limit or search for a "
                + "longer text"
            : $"{(found == 0 ? "no message contains the text" : $"found {Plural.Messages(found)}")}"
                + $"; searched {Plural.Entries(page.Scanned)} on this node");
        return found > 0;
    }
}
