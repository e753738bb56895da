namespace Gossip.Actors;

/// <summary>The new state of a key at one site, as a watcher of all sites receives it.</summary>
/// <param name="Site">The name of the site.</param>
/// <param name="Change">The key and its new state.</param>
public sealed record SiteChange<T>(string Site, LatestChange<T> Change)
    where T : notnull;
