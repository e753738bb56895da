using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Storage;
using Gossip.Tests.Nodes;
using Gossip.Tests.Releases;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Compatibility.Formats;

/// <summary>The clients topic on a new node, without a listener that would write to it.</summary>
internal sealed class ClientsTopicRig(
    Cluster cluster, ListenerContext context, ILatestValues<ReadOnlyMemory<byte>> values)
    : IAsyncDisposable
{
    public ListenerContext Context => context;

    public ListenerTopic Topic =>
        field ??= new(context, values, new(context, new(context, context.Options.ClientsTopic)));

    public static async Task<ClientsTopicRig> StartAsync()
    {
        var cluster = new Cluster(new(), onDisk: false);
        var node = await cluster.StartAsync("node", null);
        var time = TimeProvider.System;
        var context = new ListenerContext(node, new(), time, new(NullLogger.Instance, time));
        return new(cluster, context, await node.OpenLatestAsync(context.Options.ClientsTopic));
    }

    /// <summary>Starts a node whose topic has a message of a release.</summary>
    public static async Task<ClientsTopicRig> StartWithAsync(RecordedMessage recorded)
    {
        var rig = await StartAsync();
        var message = OutgoingMessage.Of(recorded.GetData()) with { Headers = recorded.Headers };
        var write = recorded.Key is { } key
            ? LatestWrite.Put(key, message)
            : LatestWrite.WithoutKey(message);
        await rig.Topic.Values.WriteAsync([write]);
        return rig;
    }

    /// <summary>Leaves out the headers, whose version and expiry depend on the time.</summary>
    public async Task<RecordedMessage> ReadSingleValueAsync()
    {
        var only = Assert.Single(await values.ListAsync());
        return RecordedMessage.Of(only.Value.Span) with { Topic = values.Topic, Key = only.Key };
    }

    public async Task<RecordedMessage> ReadFirstMessageAsync(CancellationToken stop)
    {
        var messages = context.Node.SubscribeAsync<byte[]>(values.Topic, null, stop);
        var first = await messages.FirstAsync(stop);
        return RecordedMessage.Of(first.Value) with
        {
            Topic = first.Topic,
            Headers = new(first.Headers),
        };
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();
}
