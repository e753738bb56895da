using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Samples;

/// <summary>Every sample by name, and what they share.</summary>
public static class Samples
{
    public static readonly TopicName Topic = new("news");

    public static IReadOnlyDictionary<string, Func<TextWriter, CancellationToken, Task>> All
    { get; } = new SortedDictionary<string, Func<TextWriter, CancellationToken, Task>>(
        StringComparer.Ordinal)
    {
        ["acknowledge"] = AcknowledgeSample.RunAsync,
        ["actor-system"] = ActorSystemSample.RunAsync,
        ["akka-hosting"] = AkkaHostingSample.RunAsync,
        ["causality"] = CausalitySample.RunAsync,
        ["distributed-pubsub"] = DistributedPubSubSample.RunAsync,
        ["entity-auction"] = EntitySamples.AuctionAsync,
        ["entity-cart"] = EntitySamples.CartAsync,
        ["entity-post"] = EntitySamples.PostAsync,
        ["end-log"] = EndLogSample.RunAsync,
        ["errors"] = ErrorsSample.RunAsync,
        ["events"] = EventsSample.RunAsync,
        ["fleets"] = Manual.FleetsPage.RunAsync,
        ["hosting"] = HostingSample.RunAsync,
        ["latest-values"] = Manual.LatestValuesPage.RunAsync,
        ["manual"] = Manual.ManualSample.RunAsync,
        ["mediator"] = MediatorSample.RunAsync,
        ["messaging"] = Manual.Messaging.MessagingSample.RunAsync,
        ["monitoring"] = MonitoringSample.RunAsync,
        ["named-subscription"] = NamedSubscriptionSample.RunAsync,
        ["owned-topics"] = Manual.OwnedTopicsPage.RunAsync,
        ["peer-source"] = PeerSourceSample.RunAsync,
        ["projection"] = ProjectionSample.RunAsync,
        ["publish"] = PublishSample.RunAsync,
        ["streams"] = StreamsSample.RunAsync,
        ["subscribe"] = SubscribeSample.RunAsync,
        ["sync"] = SyncSample.RunAsync,
        ["three-nodes"] = ThreeNodesSample.RunAsync,
        ["topic-actor"] = TopicActorSample.RunAsync,
        ["topic-actors-page"] = Manual.TopicActors.TopicActorsPage.RunAsync,
        ["topic-feed"] = TopicFeedSample.RunAsync,
        ["trust"] = TrustSample.RunAsync,
        ["typed-actor"] = TypedActorSample.RunAsync,
        ["web"] = WebSample.RunAsync,
    };

    /// <summary>
    /// A node in memory on a free port, connected to others; give it a data directory in earnest.
    /// </summary>
    public static async Task<GossipNode> StartAsync(
        CancellationToken stop, params GossipNode[] bootstrap)
    {
        var node = await GossipNode.StartAsync(
            new GossipOptions
            {
                AllowInMemory = true,
                Listen = "127.0.0.1:0",
                Bootstrap = [.. bootstrap.Select(other => other.Address!)],
            },
            NullLoggerFactory.Instance, TimeProvider.System, stop);
        await node.JoinAsync(Topic, stop);
        return node;
    }

    public static Payload Text(string text) => new(Encoding.UTF8.GetBytes(text));

    public static string TextOf(DeliveredEntry delivered) => string.Join(
        ", ", delivered.Payloads.Select(p => Encoding.UTF8.GetString(p.Data.Span)));
}
