using Gossip.Actors;
using Gossip.Actors.Api.Packages;

namespace Gossip.NodeSimulation;

/// <summary>Publishes at the hub and at the sites, and checks who is refused.</summary>
internal sealed class FleetPublisher(FleetFeature fleet)
{
    /// <summary>The numbers of the messages that each node publishes after the faults.</summary>
    private const int FirstProbe = 1000;

    private static readonly Situation Offline = new("fleet: an offline site published");
    private static readonly Situation Refused = new("fleet: a removed site refused a publish");

    private readonly Dictionary<string, FleetMessage> _messages = [];
    private readonly Dictionary<Machine, FleetMessage> _probes = [];

    public IReadOnlyDictionary<string, FleetMessage> Messages => _messages;

    private World World => fleet.World;

    public Task PublishAsync(Instance instance, Command step)
    {
        var channel = Enum.Parse<FleetChannel>(step.Text("to"), ignoreCase: true);
        return PublishAsync(instance, Add(instance, step.Number("n"), channel, step.Find("site")));
    }

    /// <summary>Publishes a message that shows that a node works again, unless it has done so.
    /// </summary>
    public async Task ProbeAsync(Instance instance)
    {
        var machine = instance.Machine;
        if (_probes.GetValueOrDefault(machine) is not { IsAcknowledged: true })
        {
            var channel = machine.IsSite ? FleetChannel.Site : FleetChannel.Common;
            _probes[machine] = Add(instance, FirstProbe + _messages.Count, channel, site: null);
            await PublishAsync(instance, _probes[machine]);
        }
    }

    public IEnumerable<Finding> FindUnmet() =>
        from probe in _probes.Values
        where !probe.IsAcknowledged
        select fleet.Describe("cannot-publish", $"{probe.Sender} still refuses {probe}.");

    private static async Task<PublishReceipt> SendAsync(Instance instance, FleetMessage message)
    {
        var (node, isSite) = (instance.Node, instance.Machine.IsSite);
        if (message.Channel == FleetChannel.Values)
        {
            var values = isSite
                ? await FleetFeature.OpenOwnValuesAsync(instance)
                : (await FleetFeature.OpenAllValuesAsync(instance)).ForSite(message.Site!);

            // With its own key, a value is never overwritten, and so is owed like a message.
            return await values.PutAsync(message.Marker.Trim('~'), message.Marker);
        }

        var topic = message.Channel switch
        {
            FleetChannel.Site => isSite ? FleetTopics.OwnSite : FleetTopics.Site(message.Site!),
            FleetChannel.Common => FleetTopics.Common,
            _ => FleetFeature.PublicTopic,
        };
        return await node.PublishAsync(topic, message.Marker);
    }

    private FleetMessage Add(Instance instance, int number, FleetChannel channel, string? site)
    {
        var (machine, marker) = (instance.Machine, Markers.Of(fleet.Name, number));
        site = machine.IsSite ? machine.Original.Name : site;
        _messages.Add(marker, new(marker, machine, channel, site, World.Now));
        return _messages[marker];
    }

    private async Task PublishAsync(Instance instance, FleetMessage message)
    {
        var (machine, began) = (instance.Machine, World.Now);
        var hasTopic = _messages.Values.Any(earlier => earlier.IsAcknowledged
            && earlier.Sender == machine
            && (earlier.Channel, earlier.Site) == (message.Channel, message.Site));
        var error = await Calls.TryAsync(async () =>
        {
            var receipt = await SendAsync(instance, message);
            message.IsAcknowledged = true;
            message.IsIllegal = machine.IsSite && fleet.Operator.IsOutSince(message.Site!, began);
            World.Ledger.Count(Offline, machine.IsSite && instance.IsServing
                && instance.Node.ConnectedPeersOf(receipt.Topic).Count == 0);
        });
        instance.Note($"published {message}: {error.Result()}");
        if (error is null && machine.IsSite && message.Channel == FleetChannel.Common)
        {
            fleet.Fail("site-wrote-to-all", $"{instance} accepted {message} for the common topic.");
        }

        // A connected site gets its revocation at once.
        if (message.IsIllegal
            && !World.Accidents.Include(~(FaultKinds.Clock | FaultKinds.SiteRemoval)))
        {
            fleet.Fail("removed-site-wrote", $"{instance} accepted {message} after its removal.");
        }

        if (error is not null && hasTopic && instance.IsServing)
        {
            CheckError(message, error, began);
        }
    }

    /// <summary>A node that has received a topic accepts publishes also when it is alone.</summary>
    private void CheckError(FleetMessage message, GossipException error, TimeSpan began)
    {
        var (machine, accidents) = (message.Sender, World.Accidents);
        var isRemoved = error.Code is GossipErrorCodes.WriteRefused or GossipErrorCodes.SiteUnknown
            && message.Site is { } site
            && accidents.Include(FaultKinds.SiteRemoval, World.GetMachine(site))
            && accidents.Include(FaultKinds.Any, since: began - Accidents.Aftermath);
        World.Ledger.Count(Refused, isRemoved && machine.IsSite);
        if (!isRemoved && !fleet.HasOwnerLostDisk
            && !accidents.Include(FaultKinds.DiskLoss, machine)
            && !accidents.Include(FaultKinds.Hindrance, machine, began - Accidents.Aftermath))
        {
            fleet.Fail($"refused.{error.Code}", $"{machine} refused {message}: {error.Message}");
        }
    }
}
