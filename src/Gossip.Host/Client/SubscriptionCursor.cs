using Gossip.Actors;
using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Client;

/// <summary>
/// The reader's side of a named subscription: acknowledges what was taken from the output. What is
/// not acknowledged is delivered again.
/// </summary>
/// <param name="topic">Name of the topic.</param>
/// <param name="name">Name of the subscription.</param>
/// <param name="takesOver">Whether to end another reader of the subscription.</param>
internal sealed class SubscriptionCursor(string topic, string name, bool takesOver)
{
    private static readonly string Reader =
        $"gossip tail, process {Environment.ProcessId} on {Environment.MachineName}";

    private readonly string _path = Path(topic, name);
    private long _acknowledged;

    public MessageSelector? Filter { get; init; }

    /// <summary>Path of the stream, which only one reader can read at a time.</summary>
    public string Stream => FilterQuery.AddTo(
        NodeClient.Path(
            topic,
            $"/stream?name={Uri.EscapeDataString(name)}&reader={Uri.EscapeDataString(Reader)}"),
        Filter);

    /// <summary>The number of items that were taken, and are not acknowledged yet.</summary>
    public long Behind(TailOutput output) => output.TakenCount - _acknowledged;

    /// <summary>
    /// Opens the subscription and moves it to the position, if one is given. A new one begins
    /// before the first entry.
    /// </summary>
    public Task OpenAsync(NodeClient node, ReadPosition? position, CancellationToken stop) =>
        PutAsync(node, _path, new(position, Reader, takesOver), stop);

    /// <summary>Acknowledges what the reader of the output has taken.</summary>
    /// <returns>How many entries are left to read.</returns>
    public async Task<long> AcknowledgeAsync(
        NodeClient node, TailOutput output, CancellationToken stop)
    {
        var count = output.TakenCount;
        var isNews = Behind(output) > 0 && !output.IsInDoubt;
        var now = await PutAsync(node, _path, new(isNews ? output.Taken : null, Reader), stop);
        _acknowledged = isNews ? count : _acknowledged;
        return now.Lag;
    }

    /// <summary>Creates or moves a subscription; without a position, only reads it.</summary>
    public static Task<SubscriptionShape> PutAsync(
        NodeClient node, string path, SubscriptionRequestShape request, CancellationToken stop) =>
        node.SendAsync<SubscriptionShape>(Put(path, request), stop);

    /// <summary>The request of <see cref="PutAsync"/>.</summary>
    public static HttpRequestMessage Put(string path, SubscriptionRequestShape request) =>
        new(HttpMethod.Put, path) { Content = ApiJson.Content(request) };

    public static string Path(string topic, string name) =>
        NodeClient.Path(topic, $"/subscriptions/{NodeClient.EncodeSegment(name)}");
}
