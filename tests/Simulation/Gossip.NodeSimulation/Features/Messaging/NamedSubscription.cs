using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>
/// The named subscription in one store. It acknowledges only some messages, and must continue
/// exactly after the last of those.
/// </summary>
internal sealed class NamedSubscription(TopicFeature topic, Inbox inbox)
{
    private static readonly Situation Redelivered =
        new("messages: a named subscription got an unacknowledged message again");

    private readonly HashSet<string> _acknowledged = [];

    /// <summary>What an earlier loop has read but not acknowledged, and this one has not had.
    /// </summary>
    private readonly List<Message<string>> _owed = [];

    private readonly List<Message<string>> _unacknowledged = [];
    private CancellationTokenSource? _loop;
    private Instance? _reader;

    private World World => topic.World;

    /// <summary>Ends the loop, which the instance then begins again.</summary>
    public void Reopen(Instance instance)
    {
        if (instance == _reader)
        {
            _loop?.Cancel();
        }
    }

    /// <summary>Replaces the former reader, which may not know yet that it has lost its seat.
    /// </summary>
    public void Start(Instance instance)
    {
        _reader = instance;
        if (topic.World.Disks.Any(instance.SharesTablesWith) && topic.IsDurable)
        {
            // Another seat may have acknowledged these.
            _owed.Clear();
            _unacknowledged.Clear();
        }

        instance.KeepReading("named subscription", () => ReadAsync(instance));
    }

    private async Task ReadAsync(Instance instance)
    {
        while (instance.IsServing && instance == _reader)
        {
            _owed.InsertRange(0, _unacknowledged);
            _unacknowledged.Clear();
            _loop = CancellationTokenSource.CreateLinkedTokenSource(instance.Stopping);
            try
            {
                await FollowAsync(instance, _loop.Token);
            }
            catch (OperationCanceledException) when (instance.IsServing)
            {
                instance.Note("reopens its subscription");
            }
        }
    }

    private async Task FollowAsync(Instance instance, CancellationToken stop)
    {
        await foreach (var delivery in instance.Node.SubscribeAsync<string>(
            topic.Topic, new() { Name = "reader" }, stop))
        {
            var missed = delivery.MissedEntries > 0 ? $", missed {delivery.MissedEntries}" : "";
            instance.Note($"read {delivery.Value}{missed}");
            World.Ledger.Count(Redelivered, !inbox.Add(delivery));
            Check(instance, delivery);
            _unacknowledged.Add(delivery);
            if (!topic.Identify(delivery).Step.Has("no-ack"))
            {
                // An acknowledgement can be stored even if its call does not return.
                var covered = _unacknowledged.ConvertAll(message => message.Id);
                _unacknowledged.Clear();
                await delivery.AcknowledgeAsync(instance.Stopping);
                _acknowledged.UnionWith(covered);
            }
        }
    }

    private void Check(Instance instance, Message<string> delivery)
    {
        // An instance reads the restored database until it has noticed that and stopped.
        if (_acknowledged.Contains(delivery.Id) && topic.IsDurable && !delivery.IsLate
            && instance.Store.IsCurrent)
        {
            topic.Fail("acknowledged-again", $"{instance} read {delivery.Value} again.");
        }

        if (delivery.MissedEntries > 0 && World.Accidents.All is [] && _owed is [])
        {
            topic.Fail("gap-without-cause", $"{instance} missed entries before {delivery.Value}.");
        }

        var place = _owed.FindIndex(owed => owed.Id == delivery.Id);
        var passed = place < 0 ? _owed : _owed[..place];
        if (passed.Find(message => message.ExpiresAt is null) is { } skipped && topic.KeepsAll
            && !World.Accidents.Include(FaultKinds.DiskLoss))
        {
            topic.Fail("unacknowledged-skipped", $"{instance} did not repeat {skipped.Value}.");
        }

        _owed.RemoveRange(0, place < 0 ? _owed.Count : place + 1);
    }
}
