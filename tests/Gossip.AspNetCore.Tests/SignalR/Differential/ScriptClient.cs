using System.Collections.Concurrent;
using Microsoft.AspNetCore.SignalR.Client;

namespace Gossip.AspNetCore.Tests.SignalR.Differential;

/// <summary>A real client of a script, with everything that it has received.</summary>
internal sealed class ScriptClient(HubClient client, ShopHost host, string user)
{
    private readonly ConcurrentQueue<(string Stream, string Message)> _received = new();
    private readonly ConcurrentDictionary<string, TaskCompletionSource> _markers = new();

    public string Id => client.Id;

    public ShopHost Host => host;

    public string User => user;

    public HashSet<string> Groups { get; } = [];

    public HubConnection Connection => client.Connection;

    /// <summary>Redis keeps the order only within a stream: one sender and one audience.</summary>
    public IEnumerable<string> Received => _received
        .OrderBy(each => each.Stream, StringComparer.Ordinal)
        .Select(each => $"{each.Stream}: {each.Message}");

    public static async Task<ScriptClient> ConnectAsync(
        ShopHost host, string user, bool usesMessagePack)
    {
        var connected = await HubClient.ConnectAsync($"{host.Url}?user={user}", usesMessagePack);
        var client = new ScriptClient(connected, host, user);
        client.Connection.On<string, int, string>("Record", (stream, number, text) =>
            client._received.Enqueue((stream, $"#{number}, {text.Length} characters")));
        client.Connection.On<string>("Mark", marker => client.MarkerOf(marker).TrySetResult());
        client.Connection.On("Repeat", (int count) => new string('x', count));
        return client;
    }

    public Task WaitForAsync(string marker) => MarkerOf(marker).Task;

    private TaskCompletionSource MarkerOf(string marker) =>
        _markers.GetOrAdd(marker, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));
}
