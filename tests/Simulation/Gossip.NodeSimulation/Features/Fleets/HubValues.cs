namespace Gossip.NodeSimulation;

/// <summary>Watches and lists the latest values of all sites on the nodes of the hub.</summary>
internal sealed class HubValues(FleetFeature fleet)
{
    private readonly Dictionary<Instance, Dictionary<string, string>> _watched = [];
    private readonly Dictionary<Machine, List<Finding>> _unmet = [];

    public async Task WatchAsync(Instance hub)
    {
        var values = await FleetFeature.OpenAllValuesAsync(hub);
        var watched = _watched[hub] = [];
        await foreach (var (site, change) in values.WatchAsync("", hub.Stopping))
        {
            watched.Remove(change.Key);
            if (change.Current?.Value is not { } marker)
            {
                continue;
            }

            watched.Add(change.Key, marker);
            if (fleet.Publisher.Messages[marker].Site != site)
            {
                fleet.Fail("wrong-site", $"{hub} attributes {marker} to {site}.");
            }
        }
    }

    /// <summary>Both views have what the node stores, except for the values of removed sites.
    /// </summary>
    public async Task CheckAsync(Instance hub, HashSet<string> stored)
    {
        if (!_watched.TryGetValue(hub, out var watched))
        {
            return;
        }

        var began = fleet.World.Now;
        var listed = await (await FleetFeature.OpenAllValuesAsync(hub)).ListAsync();
        List<string>[] views = [[.. listed.Select(one => one.Current.Value)], [.. watched.Values]];
        var values = stored.Select(marker => fleet.Publisher.Messages[marker])
            .Where(message => message.Channel == FleetChannel.Values).ToList();
        if (values.Find(value => fleet.Operator.IsOutSince(value.Site!, began)
            && views[0].Contains(value.Marker)) is { } kept)
        {
            fleet.Fail("removed-site-listed", $"{hub} lists {kept} of a removed site.");
        }

        _unmet[hub.Machine] =
        [
            .. from value in values
               where !Array.TrueForAll(views, view => view.Contains(value.Marker))
               select fleet.Describe("value-hidden", $"{hub} stores {value}, but omits it."),
        ];
    }

    public IEnumerable<Finding> FindUnmet() => _unmet.Values.SelectMany(unmet => unmet);
}
