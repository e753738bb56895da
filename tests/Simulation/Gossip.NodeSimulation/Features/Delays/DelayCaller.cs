using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>Schedules and cancels messages, and knows which of these calls win over which.
/// </summary>
internal sealed class DelayCaller(DelaysFeature delays)
{
    private readonly List<DelayCall> _calls = [];

    public Dictionary<string, DelayedMessage> Messages { get; } = [];

    private World World => delays.World;

    public async Task ScheduleAsync(ScheduleHolder holder, Command step)
    {
        var marker = Markers.Of(delays.Name, step.Number("n"));
        var call = new DelayCall(holder, step.Find("key") ?? step.Find("id") ?? marker);
        Messages.TryAdd(marker, new(marker, step));
        Messages[marker].Attempts.Add(call);

        var peers = Math.Min(step.Number("acks"), World.Story.Members.Count - 1);
        var options = DeferredLabels.Create(marker, step) with
        {
            DelayKey = step.Find("key"),
            MessageId = step.Find("id"),
            Acks = peers == 0 ? Acks.Local : Acks.Peers(peers),
        };
        await CallAsync(call, $"scheduled {marker}", async node =>
        {
            var receipt = await node.PublishAsync(DelaysFeature.Topic, marker, options);
            if (receipt.Holders.Distinct().Count() < peers)
            {
                delays.Fail("too-few-holders", $"{marker} has {receipt.Holders.Count} holders.");
            }

            // The receipt of a retry can be for a message that has been published or canceled.
            if (Messages[marker].Attempts is [_])
            {
                delays.CheckReceipt(holder.Instance, marker, peers);
            }
        });
    }

    public Task CancelAsync(ScheduleHolder holder, Command step)
    {
        var name = step.Find("key") ?? step.Text("id");
        var call = new DelayCall(holder, name);
        return CallAsync(call, $"canceled {name}", async node =>
        {
            var wasWaiting = await node.CancelDelayedAsync(DelaysFeature.Topic, name);
            if (wasWaiting ? HadEnded(call) : WasWaiting(call))
            {
                delays.Fail("wrong-cancel-result", $"The node answered {call} with {wasWaiting}.");
            }

            World.Triggers.Fire(Moment.Cancel, holder.Machine);
        });
    }

    /// <summary>Lists the calls that have certainly canceled or replaced a message.</summary>
    public List<DelayCall> FindCancellations(DelayedMessage message) =>
    [
        .. from call in FindRivals(message)
           where call.AcknowledgedAt is not null
           where (call.Seen == message && message.Attempts is [_])
               || message.Attempts.TrueForAll(attempt => WinsOver(call, attempt))
           select call,
    ];

    /// <summary>Lists the calls that may have canceled or replaced a message.</summary>
    public IEnumerable<DelayCall> FindRivals(DelayedMessage message) =>
        from call in _calls.Except(message.Attempts)
        where call.Name == message.Name
        where !message.Attempts.TrueForAll(attempt => WinsOver(attempt, call))
        select call;

    /// <summary>
    /// Between nodes with disks, the clocks decide, and a wrong one also raises later versions.
    /// </summary>
    private bool WinsOver(DelayCall later, DelayCall earlier) => earlier.AcknowledgedAt < later.At
        && (later.Holder.SharesDiskWith(earlier.Holder)
            || World.CatchUps.Applies
            || _calls.Where(call => call.Name == later.Name).All(HadRightClock));

    private bool WasWaiting(DelayCall call) => call.Seen is { } message
        && World.Now < message.DueAt && FindRivals(message).All(rival => rival == call)
        && !World.Accidents.Include(FaultKinds.Clock | FaultKinds.DiskLoss);

    private bool HadEnded(DelayCall call) => !World.Accidents.Include(FaultKinds.DiskLoss)
        && Messages.Values.Where(one => one.Name == call.Name).All(one => one.Attempts is [_]
            && one.Removals.Exists(end => end.Holder == call.Holder && end.At < call.At));

    private bool HadRightClock(DelayCall call) => call.Holder.History.Since(call.At)
        .TakeWhile(sample => sample.At <= (call.AcknowledgedAt ?? World.Now))
        .All(sample => sample.Clock.RawError == TimeSpan.Zero && !sample.Clock.IsCorrected);

    private async Task CallAsync(DelayCall call, string action, Func<GossipNode, Task> invoke)
    {
        var instance = call.Holder.Instance;
        _calls.Add(call);
        var error = await Calls.TryAsync(() => invoke(instance.Node));
        instance.Note($"{action}: {error.Result()}");
        call.Holder.History.AddSample();
        if (error is null)
        {
            call.AcknowledgedAt = World.Now;
        }
        else if (instance.IsServing && !HasCause(call, error))
        {
            delays.Fail($"refused.{error.Code}", $"The node refused {call}: {error.Message}");
        }
    }

    private bool HasCause(DelayCall call, GossipException error)
    {
        var since = call.At - Accidents.Aftermath;
        return error is AcknowledgementException
            ? World.Accidents.Include(~FaultKinds.Clock, since: since)
                || World.Accidents.Include(FaultKinds.DiskLoss)
            : World.Accidents.Include(FaultKinds.Hindrance, call.Holder.Machine, since);
    }
}
