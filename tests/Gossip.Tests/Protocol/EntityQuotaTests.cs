using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;

namespace Gossip.Tests.Protocol;

/// <summary>The node's quota limits what the entities of all topics hold together.</summary>
[Row("D12")]
public sealed class EntityQuotaTests
{
    [Theory]
    [InlineData(40, false)]
    [InlineData(60, true)]
    public void Topics_stop_when_their_sum_exceeds_the_quota(long heldByEach, bool isExceeded)
    {
        var retention = new Retention(new GossipOptions { Retention = new() { BytesMax = 100 } });
        var outbox = new Outbox();
        TopicRef[] topics = [.. Enumerable.Range(1, 3).Select(
            owner => PolicyWriter.Found(new(owner)).Owner.Topic)];
        Array.ForEach(topics, topic => Tell(new Signal.TopicCarried(topic.Id, topic.Name)));

        Tell(new Signal.SweepDue());
        foreach (var (topic, held) in topics.Zip([heldByEach, heldByEach, 0]))
        {
            Tell(new Signal.StorageMeasured(topic.Id, []) { HeldBytes = held });
        }

        var told = outbox.Drain().OfType<Effect.Tell>().Select(tell => tell.Signal)
            .OfType<Signal.QuotaChecked>().ToDictionary(quota => quota.Topic);
        Assert.Equal([isExceeded, isExceeded, false], topics.Select(t => told[t.Id].IsExceeded));

        void Tell(Signal signal) => retention.Handle(signal, default, outbox);
    }
}
