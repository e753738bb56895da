using Akka.Actor;
using Akka.Event;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors;

/// <summary>
/// Sends an ordinary actor each <see cref="DeliveredEntry"/> of a topic, in this node's order of
/// delivery. The next one follows when the actor has answered with <see cref="Ack"/>, so its
/// mailbox holds one entry, however far it is behind. The actor stores its own position, like its
/// state. The feed ends with the actor, and the node. It logs an error and ends if the node refuses
/// the position, as after a restore; watch the feed to notice that.
/// </summary>
public sealed class TopicFeed : ReceiveActor
{
    private readonly CancellationTokenSource _stop = new();
    private readonly IAsyncEnumerator<DeliveredEntry> _entries;
    private readonly IActorRef _reader;

    /// <summary>Called by Akka; use <see cref="Attach"/>.</summary>
    public TopicFeed(GossipNode node, TopicName topic, IActorRef reader, long after)
    {
        _reader = reader;
        _entries = node.SubscribeAsync(topic, after, _stop.Token).GetAsyncEnumerator(_stop.Token);
        Receive<DeliveredEntry>(entry => _reader.Tell(entry, Self));
        Receive<Ack>(_ => Next());
        Receive<Ended>(_ => Context.Stop(Self));
        Receive<Status.Failure>(Fail);
        Receive<Terminated>(_ => Context.Stop(Self));
    }

    /// <summary>Requests the next entry.</summary>
    public sealed class Ack
    {
        public static readonly Ack Instance = new();

        private Ack()
        {
        }
    }

    /// <summary>Starts a feed that begins after a position; 0 is before the first entry.</summary>
    /// <returns>The feed. It sends the entries, and expects the answers.</returns>
    public static IActorRef Attach(
        IActorRefFactory actors, GossipNode node, TopicName topic, IActorRef reader, long after) =>
        actors.ActorOf(Props.Create(() => new TopicFeed(node, topic, reader, after)));

    protected override void PreStart()
    {
        Context.Watch(_reader);
        Next();
    }

    protected override void PostStop()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    /// <summary>Ends the feed where a restart would fail again, at once and without end.</summary>
    private void Fail(Status.Failure failure)
    {
        switch (failure.Cause)
        {
            case GossipException { Code: "position-ahead" } refusal:
                Context.GetLogger().Error("The feed has ended: {0}", refusal.Message);
                break;
            case GossipException { Code: "stopped" }:
                break;
            default:
                throw failure.Cause;
        }

        Context.Stop(Self);
    }

    private void Next() => NextAsync().PipeTo(Self);

    private async Task<object> NextAsync() =>
        await _entries.MoveNextAsync().ConfigureAwait(false)
            ? _entries.Current
            : new Ended();

    private sealed class Ended;
}
