using System.Collections.Immutable;

namespace Gossip.Actors.Features.Withdrawals;

/// <summary>Connects the lists of withdrawn messages to the running node.</summary>
internal sealed class WithdrawalHost(
    NodeContext node, NodeFacts facts, MessageIdIndex ids, Publisher publisher,
    SignalRouter router, Func<TopicId, TimeSpan?> keepDeletions) : IWithdrawalHost
{
    public Did Self => node.Self.Did;

    public ClockReading Now => node.Now;

    public bool Counts(TopicName topic, Did author, long time) => ids.Counts(topic, author, time);

    public long FindOldestWrite(TopicId topic)
    {
        var keep = keepDeletions(topic) ?? node.Options.Retention.KeepDeletions;
        return node.Clock.Judge().Now - (long)keep.TotalMilliseconds;
    }

    public Task PublishAsync(
        TopicId topic, ImmutableArray<Payload> messages, CancellationToken stop) =>
        publisher.PublishAsync(topic, messages, PublishOptions.Default, stop);

    public bool IsConnected(TopicId topic, Did peer) =>
        facts.HoldingsOf(topic)?.Copies.Any(copy => copy.Did == peer) == true;

    public bool ActsFor(TopicId topic, Did author) =>
        author == Self || facts.Siblings?.StandsInFor(author, topic) == true;

    public void ReturnToAuthor(TopicId topic, ImmutableArray<Entry> entries) =>
        router.Tell(new Signal.ReturnEntries(topic, entries));
}
