using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Storage;
using Gossip.Tests.Storage;

namespace Gossip.Tests.Seats;

/// <summary>Counts its own events, and answers each request with the new count.</summary>
internal sealed class Counter : TopicActor
{
    private int _count;

    public Counter()
    {
        State(() => _count, count => _count = count);
        ReceiveAsync<EventWriter.Written>(async written =>
        {
            var sender = Sender;
            await PersistAsync(written);
            sender.Tell(_count, ActorRefs.NoSender);
        });
    }

    public static Task<int> AddAsync(IActorRef actor) =>
        actor.Ask<int>(new EventWriter.Written(1), TimeSpan.FromMinutes(2));

    protected override void OnEvent(object happened) => _count++;

    protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop) =>
        Task.CompletedTask;
}
