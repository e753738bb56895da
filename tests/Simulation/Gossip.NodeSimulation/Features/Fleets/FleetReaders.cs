using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>
/// The hub's group for all sites, the subscriptions of each site, and new readers on all nodes.
/// </summary>
internal sealed class FleetReaders(FleetFeature fleet)
{
    private static readonly Situation Recovered =
        new("fleet: the hub handled a republished message of a removed site");

    private readonly HashSet<string> _handled = [];
    private readonly HashSet<(Machine Site, string Marker)> _received = [];
    private readonly Dictionary<Machine, HashSet<string>> _stored = [];
    private readonly HashSet<string> _heldByOwner = [];

    private World World => fleet.World;

    public void Start(Instance instance)
    {
        if (instance.Machine.IsSite)
        {
            instance.KeepRunning("site reader", () => FollowAsync(instance, FleetTopics.OwnSite));
            instance.KeepRunning("common reader", () => FollowAsync(instance, FleetTopics.Common));
            return;
        }

        instance.KeepRunning("hub worker", () => instance.Node.Groups.JoinAsync<string>(
            FleetTopics.AllSites, "ledger", async (delivery, _) => Handle(instance, delivery),
            new(), instance.Stopping));
    }

    public async Task AuditAsync(Instance instance) =>
        _stored[instance.Machine] = await ReadAllAsync(instance);

    /// <summary>Records what the hub has received from a site, which a removal must keep.
    /// </summary>
    public async Task RecordHeldAsync(Instance owner, string site) => _heldByOwner.UnionWith(
        (await ReadAllAsync(owner)).Where(held => fleet.Publisher.Messages[held].Site == site));

    /// <summary>Reads every topic of the fleet that a node has, also one that it must not have.
    /// </summary>
    public async Task<HashSet<string>> ReadAllAsync(Instance instance)
    {
        List<string> held = instance.Machine == fleet.Owner ? [.. _heldByOwner] : [];
        HashSet<string> stored = [];
        foreach (var topic in await instance.Node.TopicsAsync())
        {
            stored.UnionWith(await ReadAsync(instance, topic.Name.Value));
        }

        foreach (var marker in stored)
        {
            CheckReader(instance, marker);
        }

        if (held.Except(stored).FirstOrDefault() is { } gone && !fleet.HasOwnerLostDisk
            && !World.Accidents.Include(FaultKinds.Fork))
        {
            fleet.Fail("held-withdrawn", $"{instance} no longer has {gone}.");
        }

        await fleet.Values.CheckAsync(instance, stored);
        return stored;
    }

    public IEnumerable<Finding> FindUnmet() =>
        fleet.Publisher.Messages.Values.SelectMany(FindUnmet);

    private static async Task<IEnumerable<string>> ReadAsync(Instance instance, string topic)
    {
        switch (FleetFeature.ChannelOf(topic))
        {
            case null:
                return [];
            case FleetChannel.Values:
                var values = await instance.Node.OpenLatestAsync<string>(topic);
                return (await values.ListAsync()).Select(current => current.Value);
            default:
                return await instance.Node
                    .SubscribeAsync<string>(topic, new() { StopAtEnd = true }, instance.Stopping)
                    .Select(delivery => delivery.Value)
                    .ToListAsync();
        }
    }

    private IEnumerable<Finding> FindUnmet(FleetMessage message)
    {
        var readers = _stored.Keys.Where(message.IsFor).Where(m => !MayMiss(m, message)).ToList();
        var lacking = readers.FindAll(machine => !_stored[machine].Contains(message.Marker)
            && !(fleet.SitesDelete && _received.Contains((machine, message.Marker)))
            && !(fleet.HubDeletes && !machine.IsSite));
        if (fleet.HubDeletes && World.Now - message.SentAt > TimeSpan.FromDays(1)
            && readers.Find(m => !m.IsSite && _stored[m].Contains(message.Marker)) is { } hub)
        {
            return [fleet.Describe("outlived", $"{hub} still has {message}.")];
        }

        if (lacking.Count == 0)
        {
            return FindSkipped(message, readers);
        }

        var text = $"{message} of {message.Sender} is missing at {string.Join(", ", lacking)}.";
        if (message.IsAcknowledged && !World.Copies.WasDestroyed(message.Marker))
        {
            var check = IsFromRemovedSite(message) ? "removed-site.lost" : "lost";
            return [fleet.Describe(check, text)];
        }

        return lacking.Count < readers.Count ? [fleet.Describe("diverged", text)] : [];
    }

    /// <summary>Consumers are owed what all nodes store, so that a loss is reported once.</summary>
    private IEnumerable<Finding> FindSkipped(FleetMessage message, List<Machine> readers)
    {
        if (message.Channel == FleetChannel.Site && !_handled.Contains(message.Marker))
        {
            yield return fleet.Describe("group-skipped", $"The hub never handled {message}.");
        }

        if (message.Channel != FleetChannel.Values
            && readers.Find(m => m.IsSite && !_received.Contains((m, message.Marker))) is { } site)
        {
            yield return fleet.Describe("subscription-skipped", $"{site} never got {message}.");
        }
    }

    /// <summary>The retention of a site does not wait for a reader that a fault holds up.</summary>
    private bool MayMiss(Machine reader, FleetMessage message) =>
        reader.IsSite && fleet.SitesDelete && message.Channel != FleetChannel.Values
        && World.Accidents.Include(
            ~(FaultKinds.Partition | FaultKinds.Delay | FaultKinds.SiteRemoval), reader);

    private bool IsFromRemovedSite(FleetMessage message) =>
        World.Accidents.Include(FaultKinds.SiteRemoval, message.Sender.Original);

    private async Task FollowAsync(Instance instance, string topic)
    {
        await foreach (var delivery in instance.Node.SubscribeAsync<string>(
            topic, new() { Name = "reader" }, instance.Stopping))
        {
            instance.Note($"read {delivery.Value}");
            CheckReader(instance, delivery.Value);
            _received.Add((instance.Machine, delivery.Value));
            await delivery.AcknowledgeAsync(instance.Stopping);
        }
    }

    private void Handle(Instance instance, Message<string> delivery)
    {
        var message = fleet.Publisher.Messages[delivery.Value];
        instance.Note($"handled {message}");
        var isCopy = delivery.Headers.ContainsKey("gossip-original");
        World.Ledger.Count(Recovered, isCopy && IsFromRemovedSite(message));
        if (FleetTopics.SiteOf(delivery.Topic) != message.Site)
        {
            fleet.Fail("wrong-site", $"{instance} got {message} in {delivery.Topic}.");
        }

        if (message.IsIllegal && !isCopy && !World.Accidents.Include(FaultKinds.DiskLoss))
        {
            fleet.Fail("removed-site-heard", $"{instance} got {message} of a removed site.");
        }

        var isRepeated = !_handled.Add(message.Marker);
        if (isRepeated && !World.Accidents.Include(~(FaultKinds.Clock | FaultKinds.SiteRemoval)))
        {
            fleet.Fail("group-repeated", $"{instance} handles {message} a second time.");
        }
    }

    private void CheckReader(Instance instance, string marker)
    {
        var (message, site) = (fleet.Publisher.Messages[marker], instance.Machine.Original);
        if (!message.IsFor(instance.Machine))
        {
            fleet.Fail("leaked", $"The site {instance} can read {marker}.");
        }

        if (message.Sender.Original != site && fleet.Operator.IsOutSince(site.Name, message.SentAt))
        {
            fleet.Fail("removed-site-read", $"{instance} got {marker} after its removal.");
        }
    }
}
