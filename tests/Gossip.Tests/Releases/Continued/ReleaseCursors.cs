using Gossip.Actors;

namespace Gossip.Tests.Releases;

/// <summary>
/// Resumes readers on a node that was rolled back, and then wrote other messages in the same slots.
/// </summary>
internal static class ReleaseCursors
{
    public const string Topic = "news";

    /// <summary>Each line of this file is the text of a message, a tab and its cursor.</summary>
    public static string FileIn(string folder) => Path.Combine(folder, "cursors.txt");

    public static string DataIn(string folder) => Path.Combine(folder, "data");

    public static async Task<List<string>> ContinueAsync(string folder)
    {
        await using var release = await ReleaseNode.StartAsync(
            ReleaseNode.Options(DataIn(folder)), new ReleaseClock());
        await release.Node.PublishAsync(Topic, "end");
        List<string> lines = [];
        foreach (var line in await File.ReadAllLinesAsync(FileIn(folder)))
        {
            var fields = line.Split('\t');
            var read = await ReadAfterAsync(release.Node, Topic, fields[1], "end");
            lines.Add($"after '{fields[0]}': {read}");
        }

        return lines;
    }

    /// <summary>Lists the texts after a cursor, up to and including a certain one.</summary>
    public static async Task<string> ReadAfterAsync(
        GossipNode node, string topic, string cursor, string last)
    {
        using var deadline = new CancellationTokenSource(ReleaseNode.Patience, TimeProvider.System);
        var options = new SubscribeOptions { Start = StartAt.After(cursor) };
        var texts = await node.SubscribeAsync<string>(topic, options, deadline.Token)
            .Select(message => message.Value).TakeWhile(text => text != last)
            .ToListAsync(deadline.Token);
        return string.Join(", ", texts.Append(last));
    }
}
