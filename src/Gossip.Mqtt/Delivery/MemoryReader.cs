using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Delivery;

/// <summary>Follows the memory topic, and offers each message to the connected clients.</summary>
internal sealed class MemoryReader(
    ListenerContext context, MemoryRoute route, LiveReader live, LateArrivals late)
{
    private readonly List<ActiveSession> _toWake = [];
    private bool _hasRun;

    public Task CheckAsync(CancellationToken stop)
    {
        late.Check();
        return route.CheckAsync(stop);
    }

    public async Task RunAsync(CancellationToken stop)
    {
        var first = await route.Opened.WaitAsync(stop).ConfigureAwait(false);

        // After a failure, QoS 0 allows a loss, but no repeat.
        var options = new SubscribeOptions { Start = _hasRun ? StartAt.Now : first };
        _hasRun = true;
        var reader = context.Node.SubscribeAsync<byte[]>(route.Topic, options, stop)
            .GetAsyncEnumerator(stop);
        await using var _ = reader.ConfigureAwait(false);
        for (var count = 0L; ; count++)
        {
            var next = reader.MoveNextAsync();
            if (!next.IsCompleted || count % LiveReader.BatchMax == 0)
            {
                WakeSenders();
            }

            if (!await next.ConfigureAwait(false))
            {
                return;
            }

            if (route.IsUsable)
            {
                Offer(reader.Current);
            }
        }
    }

    private void WakeSenders()
    {
        _toWake.ForEach(session => session.Wake());
        _toWake.Clear();
    }

    private void Offer(Message<byte[]> message)
    {
        late.Note(message);
        if (Publication.OfMemory(message, message.Value) is { } content)
        {
            live.OfferFromMemory(PlacedMessage.OfMemory(content, late.Judge(message)), _toWake);
        }
        else
        {
            context.Reports.ReportNameless(message.Id, message.Subject);
        }
    }
}
