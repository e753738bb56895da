namespace Gossip.Tests.Releases;

/// <summary>
/// The features of the library whose data the hub fixtures contain. The release writer compiles
/// this folder against 0.3.0 and later releases, so existing lines must keep their form.
/// </summary>
internal static class HubFeatures
{
    /// <summary>
    /// For each feature, continues to use its data and describes the result. The release writer
    /// runs all of them on one store, so the one that moves the clock is last.
    /// </summary>
    public static OrderedDictionary<string, Func<ReleaseHub, Task<List<string>>>> All { get; } =
        new()
        {
            [ReleaseAges.Feature] = ReleaseAges.ContinueAsync,
            [ReleaseFleet.Feature] = ReleaseFleet.ContinueAsync,
            [ReleaseGroups.Feature] = ReleaseGroups.ContinueAsync,
            [ReleaseLatest.Feature] = ReleaseLatest.ContinueAsync,
            [ReleaseDelayed.Feature] = ReleaseDelayed.ContinueAsync,
        };
}
