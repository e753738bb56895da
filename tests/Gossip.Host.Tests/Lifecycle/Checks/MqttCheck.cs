using System.Collections.Concurrent;
using Gossip.Host.Tests.Lifecycle.Instances;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Lifecycle.Checks;

/// <summary>
/// The session of a connected client is saved with its last changes, so the successor resumes it
/// and repeats no message that the client has acknowledged.
/// </summary>
internal sealed class MqttCheck(Site site) : FeatureCheck
{
    private readonly ConcurrentQueue<string> _received = new();
    private readonly List<string> _published = [];
    private PlainMqttClient? _client;

    public override Task BeginWorkAsync(Instance instance) => SubscribeAsync();

    public override async Task SendLastAsync(Instance instance)
    {
        if (_client is { } client)
        {
            await ExchangeAsync(client, "news/last");

            // The answer shows that the listener has read the client's acknowledgement before it.
            await client.PublishAsync("elsewhere", []);
        }
    }

    public override Task VerifyEndAsync(Instance ended) => _client?.Closed ?? Task.CompletedTask;

    public override async Task VerifySuccessorAsync(Instance ended, Instance successor)
    {
        var hadSession = _client is not null;
        using var client = _client is null ? await SubscribeAsync() : await ConnectAsync(_client);
        Assert.Equal(hadSession, client.HasResumed);
        await ExchangeAsync(client, "news/next");
        Assert.Equal(_published, _received);
    }

    private async Task<PlainMqttClient> SubscribeAsync()
    {
        _client = new("sensor")
        {
            IsPersistent = true,
            OnNamedMessage = (name, _) => _received.Enqueue(name),
        };
        await ConnectAsync(_client);
        await _client.SubscribeAsync("news/#");
        return _client;
    }

    /// <summary>A listener refuses a persistent client until it has caught up.</summary>
    private async Task<PlainMqttClient> ConnectAsync(PlainMqttClient client)
    {
        var address = new Uri($"mqtt://{site.MqttListen}");
        await Cluster.UntilAsync(
            () => client.TryConnectAsync(address), () => "the listener refuses the client");
        return client;
    }

    private async Task ExchangeAsync(PlainMqttClient client, string name)
    {
        await client.PublishAsync(name, []);
        _published.Add(name);
        await UntilAsync(() => _received.Contains(name));
    }
}
