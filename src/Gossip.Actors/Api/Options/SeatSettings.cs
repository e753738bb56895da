namespace Gossip.Actors.Api.Options;

/// <summary>Finds the settings that cannot be used with a shared database.</summary>
internal static class SeatSettings
{
    /// <summary>Long enough for the name of any assembly that a file system can store.</summary>
    public const int ApplicationNameBytesMax = 255;

    public static IEnumerable<string> RefusalsOf(GossipOptions options)
    {
        if (options.SharedDatabase is not { } database)
        {
            yield break;
        }

        if ((PostgresConnectionString.RefusalWithPassword(database)
            ?? PostgresTls.OfProcess.RefusalOf(database)) is { } reason)
        {
            yield return $"shared-database: {reason}";
        }

        if (options.Database is not null || options.ActorDatabase is not null)
        {
            yield return "shared-database: cannot be combined with database or actor-database, "
                + "because it contains everything that the node stores";
        }

        if (options.Preset != GossipPreset.None || options.AdmitInvited == true
            || options.JoinOffersFrom.Count > 0)
        {
            yield return "shared-database: cannot be used by a hub or a site, because their owned "
                + "topics depend on the key of one node";
        }
    }
}
