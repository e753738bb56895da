using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>Reads the published messages, and has each publication judged.</summary>
internal sealed class DelayReader(DelaysFeature delays)
{
    private static readonly Situation TakenOver =
        new("delays: a node published the schedule of another");

    private readonly DueTimeCheck _dueTimes = new(delays);
    private readonly CancellationCheck _cancellations = new(delays);
    private readonly RestraintCheck _restraint = new(delays);

    private World World => delays.World;

    public async Task FollowAsync(ScheduleHolder holder)
    {
        var instance = holder.Instance;
        Dictionary<DelayedMessage, DateTimeOffset> received = [];
        await foreach (var delivery in instance.Node.SubscribeAsync<string>(
            DelaysFeature.Topic, new(), instance.Stopping))
        {
            var message = Receive(instance, delivery, received);
            if (message.Publication is null && FindPublishTime(holder, delivery) is { } at)
            {
                holder.History.AddSample();
                message.Publication = new(message, holder, at);
                Judge(message.Publication);
            }
        }
    }

    public async Task<HashSet<DelayedMessage>> ReadAllAsync(Instance instance)
    {
        Dictionary<DelayedMessage, DateTimeOffset> received = [];
        await foreach (var delivery in instance.Node.SubscribeAsync<string>(
            DelaysFeature.Topic, new() { StopAtEnd = true }, instance.Stopping))
        {
            Receive(instance, delivery, received);
        }

        return [.. received.Keys];
    }

    private DelayedMessage Receive(
        Instance instance, Message<string> delivery,
        Dictionary<DelayedMessage, DateTimeOffset> received)
    {
        var message = delays.Caller.Messages[delivery.Value];
        message.ReadAt ??= World.Now;
        var lastCallEnd = message.Attempts.Max(call => call.AcknowledgedAt ?? World.Now);
        delays.CheckLabels(delivery, message.Marker, message.Step.Find("partition"));
        delays.CheckExpiry(delivery, message.Step, message.DueAt, lastCallEnd + message.Delay);
        if (message.Step.Find("id") is { } id && delivery.MessageId != id)
        {
            delays.Fail("id-changed", $"{message} has the id '{delivery.MessageId}'.");
        }

        // A node hides a second copy only if it knows both authors as members, which it can forget.
        var mayLackAuthor = World.Accidents.Include(FaultKinds.DiskLoss)
            || (World.Accidents.Include(FaultKinds.DatabaseClock)
                && World.Accidents.Include(FaultKinds.Clock));
        if (!received.TryAdd(message, delivery.Time) && !mayLackAuthor
            && !World.Clocks.CanSeparate(received[message], delivery.Time))
        {
            delays.Fail("duplicate", $"A reader at {instance} got {message} twice.");
        }

        return message;
    }

    /// <summary>Returns the true time of a publish, if this instance has made it.</summary>
    private TimeSpan? FindPublishTime(ScheduleHolder holder, Message<string> delivery)
    {
        if (delivery.Author != holder.Did || delivery.Headers.ContainsKey("gossip-original"))
        {
            return null;
        }

        // The manual does not say whether the time of a message includes the node's correction.
        var clock = ClockBelief.Read(holder.Instance);
        TimeSpan[] errors = [clock.RawError, clock.Error];
        return errors
            .Select(error => (TimeSpan?)(World.Now + (delivery.Time - error - clock.TrueTime)))
            .FirstOrDefault(at => at >= holder.Instance.CreatedAt && at <= World.Now);
    }

    private void Judge(DelayedPublication publication)
    {
        publication.By.Instance.Note($"published {publication.Message}");
        World.Ledger.Count(TakenOver, !publication.IsOwn);
        World.Triggers.Fire(Moment.Due, publication.By.Machine);
        _dueTimes.Check(publication);
        _cancellations.Check(publication);
        _restraint.Check(publication);
    }
}
