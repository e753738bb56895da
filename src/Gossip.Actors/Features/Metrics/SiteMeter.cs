using System.Diagnostics.Metrics;
using Gossip.Actors.Features.Fleets;

namespace Gossip.Actors.Features.Metrics;

/// <summary>The metrics of a hub's sites, read only when they are collected.</summary>
internal static class SiteMeter
{
    public static void AddTo(Meter meter, SiteRoster roster, SeriesLimit series, TimeProvider time)
    {
        var sites = new SharedLook<SiteStatus[]>(ReadSites, time);
        AddGauge("connected", "Whether a node of the site is connected: 1 or 0.",
            site => site.State == SiteState.Connected ? 1 : 0);
        AddGauge("offline.seconds", "The time since the site was last connected.", SecondsOffline);

        // Two topics can have one site's name until the hub has merged them.
        SiteStatus[] ReadSites() => series.Keep(
            "site",
            roster.List().Where(site => site.State != SiteState.Removed)
                .OrderByDescending(site => site.LastConnected).DistinctBy(site => site.Name),
            site => (site.State != SiteState.Connected, SecondsOffline(site)));

        long? SecondsOffline(SiteStatus site) => site switch
        {
            { State: SiteState.Connected } => 0,
            { LastConnected: { } at } => Math.Max(0, (long)(time.GetUtcNow() - at).TotalSeconds),
            _ => null,
        };

        void AddGauge(string name, string help, Func<SiteStatus, long?> measure)
        {
            var read = sites.Reader();
            meter.CreateObservableGauge($"gossip.site.{name}", Observe, null, help);

            IEnumerable<Measurement<long>> Observe() =>
                from site in read()
                let value = measure(site)
                where value.HasValue
                select new Measurement<long>(
                    value.Value, new KeyValuePair<string, object?>("site", site.Name));
        }
    }
}
