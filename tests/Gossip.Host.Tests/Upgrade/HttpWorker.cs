using System.Text.Json.Nodes;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Works for a consumer group through the HTTP API of a node of any build.</summary>
internal sealed class HttpWorker(RunningBuild node)
{
    public const string Group = "billing";

    private const string Path = $"/topics/{RunningBuild.PublicTopic}/groups/{Group}";

    /// <summary>The messages that were acknowledged, in order.</summary>
    public List<string> Handled { get; } = [];

    /// <summary>Acknowledges the messages that are waiting for this worker.</summary>
    public async Task WorkAsync()
    {
        var fetched = await node.PostAsync(
            $"{Path}/fetch",
            new() { ["max"] = 100, ["waitSeconds"] = 0.1, ["ackTimeoutSeconds"] = 300 });
        var messages = fetched["messages"]!.AsArray();
        JsonArray tokens = [.. messages.Select(message => message!["token"]!.DeepClone())];
        await node.PostAsync($"{Path}/acknowledge", new() { ["tokens"] = tokens });
        Handled.AddRange(messages.Select(message => (string)message!["data"]!));
    }

    public async Task<long> FigureAsync(string name) => (long)(await node.GetAsync(Path))[name]!;

    public Task ResetAsync() => node.PostAsync($"{Path}/reset", new() { ["position"] = "start" });
}
