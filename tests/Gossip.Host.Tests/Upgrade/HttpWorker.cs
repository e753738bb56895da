using System.Text.Json.Nodes;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Works for a consumer group through the HTTP API of a node of any build.</summary>
internal sealed class HttpWorker(RunningBuild node)
{
    public const string Group = "billing";

    public const string Acknowledge = "acknowledge", Reject = "reject", Release = "release";

    private const string Path = $"/topics/{RunningBuild.PublicTopic}/groups/{Group}";

    /// <summary>The messages that were acknowledged, in order.</summary>
    public List<string> Handled { get; } = [];

    /// <summary>Gets a message and its attempt, and returns the route that settles it.</summary>
    public Func<string, int, string> Handle { get; init; } = (_, _) => Acknowledge;

    /// <summary>Settles the messages that are waiting for this worker.</summary>
    public async Task WorkAsync()
    {
        var fetched = await node.PostAsync(
            $"{Path}/fetch",
            new() { ["max"] = 100, ["waitSeconds"] = 0.1, ["ackTimeoutSeconds"] = 300 });
        var routes = fetched["messages"]!.AsArray()
            .ToLookup(message => Handle((string)message!["data"]!, (int)message["attempt"]!));
        foreach (var messages in routes)
        {
            JsonArray tokens = [.. messages.Select(message => message!["token"]!.DeepClone())];
            await node.PostAsync($"{Path}/{messages.Key}", new() { ["tokens"] = tokens });
        }

        Handled.AddRange(routes[Acknowledge].Select(message => (string)message!["data"]!));
    }

    public Task LeaveAsync() => node.PostAsync($"{Path}/leave");

    public async Task<long> FigureAsync(string name) => (long)(await node.GetAsync(Path))[name]!;

    public Task ResetAsync() => node.PostAsync($"{Path}/reset", new() { ["position"] = "start" });
}
