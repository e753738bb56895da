using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Storage;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Storage;

/// <summary>Persists an event for each request, and replies with the outcome.</summary>
internal sealed class EventWriter : TopicActor
{
    public EventWriter() => ReceiveAsync<Written>(async written =>
    {
        var sender = Sender;
        var failure = await Record.ExceptionAsync(() => PersistAsync(written));
        sender.Tell(failure?.Message ?? "stored", ActorRefs.NoSender);
    });

    public static Task<IActorRef> AttachAsync(Cluster cluster, GossipNode node)
    {
        cluster.Messages.Add<Written>("written");
        return node.AttachAsync(Cluster.Topic, "writer", () => new EventWriter(), default);
    }

    public static Task<string> WriteAsync(IActorRef actor) =>
        actor.Ask<string>(new Written(1), TimeSpan.FromMinutes(2));

    protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop) =>
        Task.CompletedTask;

    public sealed record Written(int Number);
}
