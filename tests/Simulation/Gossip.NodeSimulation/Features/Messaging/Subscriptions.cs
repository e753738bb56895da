namespace Gossip.NodeSimulation;

/// <summary>On every node, a subscription with a name and one without.</summary>
internal sealed class Subscriptions(TopicFeature topic)
{
    private readonly Dictionary<Disk, Inbox> _named = [];
    private readonly Dictionary<Disk, Inbox> _unnamed = [];
    private readonly Dictionary<StoreId, NamedSubscription> _progress = [];

    /// <summary>The subscriptions in a vacant seat get nothing.</summary>
    private IEnumerable<Instance> Readers =>
        topic.Machines.Select(machine => machine.Serving).OfType<Instance>();

    public void Start(Instance instance)
    {
        _named.TryAdd(
            instance.Store.Disk,
            new(topic, $"The named subscription at {instance}") { Joiner = instance });
        var seats = _named.Where(seat => topic.IsDurable && instance.SharesTablesWith(seat.Key));
        foreach (var (_, other) in seats)
        {
            _named[instance.Store.Disk].Inherit(other);
        }

        _progress.TryAdd(instance.Store, new(topic, _named[instance.Store.Disk]));
        _progress[instance.Store].Start(instance);
        instance.KeepReading("subscription", () => ReadWithoutNameAsync(instance));
    }

    public void Reopen(Instance instance) => _progress[instance.Store].Reopen(instance);

    public IEnumerable<Finding> FindUnmet() =>
        Readers.Select(instance => _named[instance.Store.Disk])
            .Concat(Readers.Where(_ => topic.KeepsAll).Select(at => _unnamed[at.Store.Disk]))
            .SelectMany(inbox => inbox.FindMissing("subscription-skipped"));

    /// <summary>Lists the machines whose running reader lacks a message.</summary>
    public IEnumerable<Machine> FindLacking(SentMessage message) =>
        from instance in Readers
        where !_named[instance.Store.Disk].Contains(message)
        select instance.Machine;

    private async Task ReadWithoutNameAsync(Instance instance)
    {
        var earlier = _unnamed.GetValueOrDefault(instance.Store.Disk)?.Messages ?? [];
        var inbox = new Inbox(topic, $"The subscription at {instance}");
        _unnamed[instance.Store.Disk] = inbox;
        var reached = -1;
        await foreach (var delivery in instance.Node.SubscribeAsync<string>(
            topic.Topic, new(), instance.Stopping))
        {
            var message = topic.Identify(delivery);
            message.ReadFrom.Add(instance.Store);
            topic.Publisher.AddCause(instance, message);
            if (delivery.Headers.ContainsKey("gossip-original")
                && delivery.Author == $"{instance.Node.Did}")
            {
                topic.World.Triggers.Fire(Moment.Republish, instance.Machine);
            }

            if (!inbox.Add(delivery))
            {
                topic.CheckRepeat(message, $"The subscription at {instance}");
                continue;
            }

            var place = earlier.IndexOf(message);
            if (place >= 0 && place < reached && topic.KeepsAll
                && !topic.World.Accidents.Include(FaultKinds.DiskLoss))
            {
                topic.Fail("order-changed", $"{instance} delivered {message} earlier before.");
            }

            reached = Math.Max(reached, place);
        }
    }
}
