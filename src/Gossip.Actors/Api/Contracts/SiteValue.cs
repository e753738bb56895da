namespace Gossip.Actors;

/// <summary>The current value of a key at one site.</summary>
/// <param name="Site">The name of the site.</param>
/// <param name="Current">The key and its value.</param>
public sealed record SiteValue<T>(string Site, LatestValue<T> Current)
    where T : notnull;
